package syncio

import (
	"context"
	"io"

	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// arrivalVerifier compares the files of a move or feed by content.
type arrivalVerifier struct {
	*page
	attempt   *attempt
	reader    *reader
	verifier  *verifier
	stability *stability
}

// verify executes the Verify action.
func (v *arrivalVerifier) verify(ctx context.Context, e *plan.Entry) error {
	// The recipient may have collected the file since the listing, so look up the destination again.
	if e.Destination != nil && e.Destination.Kind == content.Regular {
		now, err := v.destination.Stat(ctx, e.Path)
		if err != nil {
			return err
		}
		e.Destination = now
	}
	if v.rules.Delivered(e) && e.Synced.HasCRC64 {
		if err := v.compareWithDelivered(ctx, e); err != nil || e.Action != plan.Verify {
			return err
		}
	}
	e.Outcome = plan.Adopted
	switch {
	// The recipient removed the destination file after it was listed, and a new copy could end up with the same size
	// and modification time. If this run were interrupted after writing it, the next run would mistake the copy for the
	// old file and never report it in an event. Leave the file to the next run, whose plan will record that the name is
	// unused.
	case e.Destination == nil && v.copyMayLookListed(e):
		e.Action = plan.NoAction
		e.Outcome = plan.Unstable
	case e.Destination == nil:
		e.Action = plan.Copy
		e.Outcome = plan.New
	case e.Destination.Kind != content.Regular:
		v.rules.Differs(e)
	default:
		return v.adopt(ctx, e)
	}
	return nil
}

// adopt finishes the entry if the destination file is a copy of the source, and otherwise chooses its next action.
func (v *arrivalVerifier) adopt(ctx context.Context, e *plan.Entry) error {
	switch err := filemove.CheckAdoptable(v.source.movable(e.Path), v.destination.movable(e.Path)); {
	case err != nil && v.rules.MayReplace():
		v.rules.Differs(e)
		return nil
	case err != nil:
		return err
	case v.rules.Compare == plan.CompareChecksum, v.spec.Checksums[e.Path].Algorithm != "":
		return v.verifier.compare(ctx, e, v.verifier.newComparison(e, evidence.Bytes))
	}
	return v.verifier.compare(ctx, e, v.verifier.newComparison(e, evidence.Proof))
}

// copyMayLookListed reports whether a new copy could be mistaken for the destination file that was listed during
// planning, because it would have the same size and modification time.
func (v *arrivalVerifier) copyMayLookListed(e *plan.Entry) bool {
	listed := v.attempt.listedDestination
	if listed == nil || listed.Size != e.Source.Size || v.destination.Scheme.HasBuckets() {
		return false
	}
	return listed.SameTime(e.Source) || v.rules.Now().Sub(listed.ModTime).Abs() <= listed.Precision
}

// compareWithDelivered finishes the entry if the source still has the content that was delivered earlier. If data was
// only appended to the source and replacing the copy is allowed, it chooses the Copy action.
func (v *arrivalVerifier) compareWithDelivered(ctx context.Context, e *plan.Entry) error {
	was := *e.Synced
	f, err := v.reader.openSource(ctx, e)
	if err != nil {
		return v.reader.sourceFailed(ctx, e, err)
	}
	unplanned := v.isUnplanned(e, f.Version)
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
		return v.stability.leaveUnstable(ctx, e, f.Version)
	case err != nil:
		return v.reader.sourceFailed(ctx, e, err)
	case start.Len() != was.Size() || start.CRC64() != was.CRC64:
	case !longer:
		confirmed := v.rules.InSync(filetree.Recorded(e.Source, f.Version), was.Destination)
		was.Source = confirmed.Source
		was.Recent = confirmed.Recent
		was.Superseded = false
		e.Succeed(plan.Unchanged, &was)
	case v.policy.mayExtend(e):
		e.Action = plan.Copy
		e.Outcome = plan.Changed
	}
	return nil
}
