package syncio

import (
	"context"
	"io"

	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/storage/filetree"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
	"godwit/transfer/syncs"
)

// mover executes the steps in which a move differs from a sync: it compares by content, and renames.
type mover struct {
	*page
	attempt   *attempt
	preparer  *preparer
	reader    *reader
	verifier  *verifier
	recovery  *recovery
	stability *stability
}

// verifyMove executes the action Verify for a move.
func (m *mover) verifyMove(ctx context.Context, e *syncs.Entry) error {
	if e.Destination != nil && e.Destination.Kind == content.Regular { // its recipient may have taken it
		now, err := m.destination.Stat(ctx, e.Path)
		if err != nil {
			return err
		}
		e.Destination = now
	}
	if m.rules.Delivered(e) && e.Synced.HasCRC64 {
		if err := m.compareWithDelivered(ctx, e); err != nil || e.Action != syncs.Verify {
			return err
		}
	}
	e.Outcome = syncs.Adopted
	switch {
	case e.Destination == nil && m.copyMayLookListed(e):
		e.Action = syncs.NoAction // until a plan has recorded that the name is free
		e.Outcome = syncs.Unstable
	case e.Destination == nil:
		e.Action = syncs.Copy
		e.Outcome = syncs.New
	case e.Destination.Kind != content.Regular:
		m.rules.Differs(e)
	default:
		return m.adopt(ctx, e)
	}
	return nil
}

// adopt ends the entry if the file at its destination is a copy, and otherwise chooses its next action.
func (m *mover) adopt(ctx context.Context, e *syncs.Entry) error {
	switch err := filemove.CheckAdoptable(m.source.movable(e.Path), m.destination.movable(e.Path)); {
	case err != nil && m.rules.MayReplace():
		m.rules.Differs(e)
		return nil
	case err != nil:
		return err
	case m.rules.Compare == syncs.CompareChecksum, m.spec.Checksums[e.Path].Algorithm != "":
		return m.verifier.compare(ctx, e, m.verifier.newComparison(e, evidence.Bytes))
	}
	return m.verifier.compare(ctx, e, m.verifier.newComparison(e, evidence.Proof))
}

// copyMayLookListed reports whether a copy could get the size and the time of the file that the plan has
// found at the destination. After an interruption, nobody would notice that the copy has arrived.
func (m *mover) copyMayLookListed(e *syncs.Entry) bool {
	listed := m.attempt.listedDestination
	if listed == nil || listed.Size != e.Source.Size || m.destination.Scheme.HasBuckets() {
		return false
	}
	return listed.SameTime(e.Source) || m.rules.Now().Sub(listed.ModTime).Abs() <= listed.Precision
}

// compareWithDelivered ends the entry if the source has the content that has arrived before, and chooses
// the action Copy if the source was only appended to and may replace its copy.
func (m *mover) compareWithDelivered(ctx context.Context, e *syncs.Entry) error {
	was := *e.Synced
	f, err := m.reader.openSource(ctx, e)
	if err != nil {
		return m.reader.sourceFailed(ctx, e, err)
	}
	unplanned := m.isUnplanned(e, f.Version)
	longer := e.Source.Size > was.Size()
	var body io.Reader = f
	if longer {
		body = io.LimitReader(f, was.Size())
	}
	start := filecopy.NewReader(body, content.UnknownSize)
	if !unplanned {
		_, err = io.Copy(io.Discard, start)
	}
	f.Close()
	switch {
	case unplanned:
		return m.stability.leaveUnstable(ctx, e, f.Version)
	case err != nil:
		return m.reader.sourceFailed(ctx, e, err)
	case start.Len() != was.Size() || start.CRC64() != was.CRC64:
	case !longer:
		confirmed := m.rules.InSync(filetree.Recorded(e.Source, f.Version), was.Destination)
		was.Source = confirmed.Source
		was.Recent = confirmed.Recent
		was.Superseded = false
		e.Succeed(syncs.Unchanged, &was)
	case m.policy.mayExtend(e):
		e.Action = syncs.Copy
		e.Outcome = syncs.Changed
	}
	return nil
}
