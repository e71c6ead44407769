package intake

import (
	"context"

	"godwit/actors/internal/copying/spool"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// An upload or move is compared with the earlier transfer that has the same ID. It cannot be looked up by destination,
// because several transfers may share one.

// findRepeated implements [Intake.FindResult] for an upload or a move.
func (in *Intake) findRepeated(ctx context.Context, spec *request.Spec) (Result, error) {
	last, err := in.Router.Get(ctx, spec.ID)
	if errcode.Has(err, errcode.NotFound) {
		return Result{}, nil
	} else if err != nil {
		return Result{}, err
	}
	if last.State.Phase != transfer.PhaseCompleted {
		return Result{SourceChanged: in.sourceChanged(ctx, spec, last)}, nil
	}
	isCurrent := in.isUploaded
	if spec.RemoveSource {
		isCurrent = in.isMoved
	}
	if unchanged, err := isCurrent(ctx, spec, last); err != nil || !unchanged {
		return Result{}, err
	}
	return Result{Current: last}, nil
}

// unfinishedDownload returns the stored spec of an unfinished download that has the same ID as spec, or nil if there is
// none. It applies only to IDs that were derived from the request rather than chosen by the user.
func (in *Intake) unfinishedDownload(ctx context.Context, spec *request.Spec) *request.Spec {
	if spec.Direction == request.Upload || !spec.HasDerivedID() {
		return nil
	}
	if view, err := in.Router.Get(ctx, spec.ID); err != nil || view.State.Phase.Terminal() {
		return nil
	}
	rec, err := in.Records.Read(ctx, spec.ID) // URLs from other nodes have no query string
	if err != nil {
		return nil
	}
	return &rec.State().Spec
}

// sourceChanged reports whether an unfinished upload was created for a different version of its source. If the source
// cannot be examined, it returns false and lets the upload handle the error.
func (in *Intake) sourceChanged(ctx context.Context, spec *request.Spec, last *record.View) bool {
	if spec.Direction != request.Upload || !spool.TakePins(spec, &last.State.Spec) {
		return false
	}
	if in.Spool.RenewPins(ctx, spec) != nil {
		return false
	}
	// If only the source's ctime changed, as after a chmod, the content is probably the same. Keep a transfer with a
	// user-chosen ID if possible, since it cannot be replaced. A transfer whose ID was derived from the request simply
	// starts over as a new one.
	repins := !spec.HasDerivedID() && last.State.CanRepin() && spool.OnlyStatusDiffers(&last.State.Spec, spec)
	return !repins && last.State.SendsOtherVersion(spec)
}

// isUploaded reports whether a completed upload has sent what spec would send, and its result is intact.
func (in *Intake) isUploaded(ctx context.Context, spec *request.Spec, last *record.View) (bool, error) {
	sent := &last.State
	if sent.HasContentWarning() || !spool.TakePins(spec, &sent.Spec) || !isRepetition(spec, &sent.Spec) {
		return false, nil
	}
	strictness := sent.StrictnessFor(spec)
	if spec.IfExists == request.IfExistsSkip && !sent.Skipped && strictness != current.Lenient {
		return false, nil // a new upload keeps the file without reading it
	}
	skipsAgain := spec.IfExists == request.IfExistsSkip && !sent.Spec.ComparesExisting()
	if sent.Skipped && !skipsAgain && strictness != current.Lenient {
		return false, nil // that upload did not write the file, so spec's policy applies
	}
	e := in.Spool.RenewPins(ctx, spec)
	missing := e != nil && e.Code == errcode.SourceMissing
	if e != nil && !missing {
		return false, e
	}
	unchanged, err := in.Inspector.CompareUpload(ctx, spec, sent, missing, strictness)
	if err != nil && strictness == current.ByVersion {
		return false, nil // a new upload waits for the server, or reports the error
	} else if err != nil {
		return false, backend.AsError(err)
	}
	return unchanged, nil
}

// isRepetition reports whether spec asks for the same upload as earlier, to the same server, ignoring the options that
// a repeated request is allowed to change.
func isRepetition(spec, earlier *request.Spec) bool {
	same := earlier.WithOptionsOf(spec)
	if !spec.HasDerivedID() {
		same = same.RenewedBy(spec)
	}
	return !place.IsOtherSite(earlier.Site, spec.Site) && record.SameSpec(spec, &same)
}

// isMoved reports whether a completed move already satisfies spec. If a file exists at the source, it is treated as a
// new file, even if it looks identical to the one that was moved.
func (in *Intake) isMoved(ctx context.Context, spec *request.Spec, last *record.View) (bool, error) {
	moved := &last.State
	sameEnds := moved.Spec.Source.Place == spec.Source.Place && moved.Spec.Destination.Place == spec.Destination.Place
	removedSource := moved.Spec.RemoveSource && !moved.Skipped
	sameMove := removedSource && sameEnds
	if !sameMove || !in.Inspector.SourceMissing(ctx, spec) {
		return false, nil
	}
	if spec.Direction == request.Upload {
		return in.Inspector.CompareUpload(ctx, spec, moved, true, current.Lenient)
	}
	there, exists := in.Inspector.Destination(ctx, spec)
	if !exists {
		return false, nil
	}
	c, err := in.Inspector.CompareWith(ctx, spec, there, moved.Remembered(), current.Policy{Strictness: current.Lenient})
	return c.Unchanged, err
}
