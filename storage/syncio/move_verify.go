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
	// The recipient may have taken the file since the listing, so the destination is looked up again.
	if e.Destination != nil && e.Destination.Kind == content.Regular {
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
	// The plan has listed a file at the destination, and the recipient has taken it since. The new copy could
	// get the same size and time as that file. If the run were interrupted after the write, the next run
	// would take the copy for the listed file, and no event would announce it. So the source waits for the
	// next run, whose plan records that the name is free.
	case e.Destination == nil && m.copyMayLookListed(e):
		e.Action = syncs.NoAction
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

// copyMayLookListed reports whether a new copy could get the size and the time of the file that the plan has
// listed at the destination.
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
