package syncio

import (
	"context"
	"io"

	"godwit/storage/filecopy"
	"godwit/storage/filetree"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
	"godwit/transfer/syncs"
)

// mover executes the steps in which a move differs from a sync: it compares by content, and renames.
type mover struct {
	*entry
	preparer  *preparer
	reader    *reader
	verifier  *verifier
	recovery  *recovery
	stability *stability
}

// verifyMove executes the action Verify for a move.
func (m *mover) verifyMove(ctx context.Context) error {
	if m.Destination != nil && m.Destination.Kind == content.Regular { // its recipient may have taken it
		now, err := m.destination.Stat(ctx, m.Path)
		if err != nil {
			return err
		}
		m.Destination = now
	}
	if m.rules.Delivered(&m.Entry) && m.Synced.HasCRC64 {
		if err := m.compareWithDelivered(ctx); err != nil || m.Action != syncs.Verify {
			return err
		}
	}
	m.Outcome = syncs.Adopted
	switch {
	case m.Destination == nil && m.copyMayLookListed():
		m.Action = syncs.NoAction // until a plan has recorded that the name is free
		m.Outcome = syncs.Unstable
	case m.Destination == nil:
		m.Action = syncs.Copy
		m.Outcome = syncs.New
	case m.Destination.Kind != content.Regular:
		m.rules.Differs(&m.Entry)
	case m.rules.Compare == syncs.CompareChecksum, m.spec.Checksums[m.Path].Algorithm != "":
		return m.verifier.compare(ctx, m.verifier.newComparison(evidence.Bytes))
	default:
		return m.verifier.compare(ctx, m.verifier.newComparison(evidence.Proof))
	}
	return nil
}

// copyMayLookListed reports whether a copy could get the size and the time of the file that the plan has
// found at the destination. After an interruption, nobody would notice that the copy has arrived.
func (m *mover) copyMayLookListed() bool {
	listed := m.listedDestination
	if listed == nil || listed.Size != m.Source.Size || m.destination.Scheme.HasBuckets() {
		return false
	}
	return listed.SameTime(m.Source) || m.rules.Now().Sub(listed.ModTime).Abs() <= listed.Precision
}

// compareWithDelivered ends the entry if the source has the content that has arrived before, and chooses
// the action Copy if the source was only appended to.
func (m *mover) compareWithDelivered(ctx context.Context) error {
	was := *m.Synced
	f, err := m.reader.openSource(ctx)
	if err != nil {
		return m.reader.sourceFailed(ctx, err)
	}
	unplanned := m.isUnplanned(f.Version)
	start := filecopy.NewReader(io.LimitReader(f, was.Destination.Size), content.UnknownSize)
	if !unplanned {
		_, err = io.Copy(io.Discard, start)
	}
	f.Close()
	switch {
	case unplanned:
		return m.stability.leaveUnstable(ctx, f.Version)
	case err != nil:
		return m.reader.sourceFailed(ctx, err)
	case start.Len() != was.Destination.Size || start.CRC64() != was.CRC64:
	case m.Source.Size == was.Destination.Size:
		was.Source = filetree.Recorded(m.Source, f.Version)
		was.Superseded = false
		m.Succeed(syncs.Unchanged, &was)
	case m.MayHaveGrown():
		m.Action = syncs.Copy
		m.Outcome = syncs.Changed
	}
	return nil
}
