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
	// The recipient collected the destination file after it was listed, and the new copy could get the same size and
	// time. If the run were interrupted after the write, the next run would mistake the copy for the listed file, and
	// no event would announce it. Leave the source to the next run, whose plan records that the name is free.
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

// copyMayLookListed reports whether a new copy could get the same size and time as the destination file in the plan's
// listing.
func (v *arrivalVerifier) copyMayLookListed(e *plan.Entry) bool {
	listed := v.attempt.listedDestination
	if listed == nil || listed.Size != e.Source.Size || v.destination.Scheme.HasBuckets() {
		return false
	}
	return listed.SameTime(e.Source) || v.rules.Now().Sub(listed.ModTime).Abs() <= listed.Precision
}

// compareWithDelivered finishes the entry if the source has the content that was already delivered. It chooses the Copy
// action if the source was only appended to and may replace its copy.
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
