package children

import (
	"context"
	"time"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// stopTimeout is how long Run waits for an in-flight request after being told to stop.
const stopTimeout = 10 * time.Second

// Create creates transfers with new IDs and returns the errors for the rejected ones, keyed by ID. The other transfers
// are not guaranteed to exist; [Transfers.Follow] reports any that are missing.
//
// Create stops sending requests when the wanted context is done. It never abandons an in-flight request, because that
// transfer might then appear after the parent has canceled its children.
func (t *Transfers) Create(ctx, wanted context.Context, specs []request.Spec) (refused map[string]*errcode.Error) {
	errs := make([]error, len(specs))
	panics.ForEach(ctx, parallel, specs, func(i int, spec request.Spec) {
		if i >= parallel && wanted.Err() != nil {
			return
		}
		errs[i] = t.Repeat(wanted, func() error {
			_, _, err := t.Engine.Start(ctx, spec, false)
			return err
		})
	})
	refused = map[string]*errcode.Error{}
	for i, err := range errs {
		if err != nil && !isTransient(err) && !errcode.Has(err, errcode.IDConflict) {
			refused[specs[i].ID] = backend.AsError(err)
		}
	}
	return refused
}

// Run runs a transfer whose ID may have been used before, calls changed on each state change, and returns the final
// state. An existing transfer is resumed if possible and replaced otherwise.
//
// If the parent may already have started the transfer, since is the parent's creation time; otherwise it is zero. A
// transfer that was completed or canceled before the parent could have started it proves nothing about the destination,
// so it is replaced.
//
// Run stops when the wanted context is done. An in-flight request gets a grace period, because the transfer might
// otherwise start after the parent has paused or removed its children.
func (t *Transfers) Run(
	ctx, wanted context.Context, spec *request.Spec, since time.Time, changed func(*record.View),
) (*transfer.State, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	panics.Go(ctx, func() {
		defer cancel()
		select {
		case <-wanted.Done():
			_ = retry.Sleep(ctx, stopTimeout) // ends early when Run returns
		case <-ctx.Done():
		}
	})
	run := func() (*transfer.State, error) {
		if wanted.Err() != nil {
			return nil, context.Cause(wanted)
		}
		if err := t.start(ctx, spec, since); err != nil {
			return nil, err
		}
		return t.awaitEnd(wanted, spec.ID, changed)
	}
	unserved := func(err error) bool { return err != nil && record.IsUnserved(backend.AsError(err)) }
	end, err := retry.Get(wanted, retry.Soon(retry.Forever, unserved, t.Random), run)
	if unserved(err) {
		return nil, context.Cause(wanted)
	}
	if errcode.Has(err, errcode.NotFound) { // deleted by a user or another parent
		return run()
	}
	return end, err
}

func (t *Transfers) start(ctx context.Context, spec *request.Spec, since time.Time) error {
	view, created, err := t.Engine.Start(ctx, *spec, true)
	if created {
		return err
	}
	conflict := errcode.Has(err, errcode.IDConflict) || errcode.Has(err, errcode.State)
	if conflict {
		view, err = t.Engine.Get(ctx, spec.ID)
	}
	if err != nil {
		return err
	}
	s := &view.State
	final := s.Phase == transfer.PhaseCompleted || s.Phase == transfer.PhaseCanceled
	own := !since.IsZero() && !s.Finished.Before(since)
	isTruncated := spec.IgnoreSize && spec.ListedSize < s.Spec.ListedSize // since an earlier run listed it
	switch {
	case final && own && !s.Purging:
	case final, s.Purging, conflict, hasLostSource(s), isTruncated:
		return t.replace(ctx, spec)
	case s.Phase == transfer.PhaseFailed:
		_, err = t.Engine.Command(ctx, spec.ID, transfer.Retry{}, "")
		if errcode.Has(err, errcode.State) { // it is now being deleted
			return t.replace(ctx, spec)
		}
	case s.Phase == transfer.PhasePaused:
		_, err = t.Engine.Command(ctx, spec.ID, transfer.Resume{}, "")
	}
	return err
}

// replace deletes a transfer and starts a new one with the same ID.
func (t *Transfers) replace(ctx context.Context, spec *request.Spec) error {
	if err := t.remove(ctx, spec.ID, false); err != nil {
		return err
	}
	_, _, err := t.Engine.Start(ctx, *spec, true)
	return err
}

// hasLostSource reports whether an upload failed because its source changed or disappeared.
func hasLostSource(s *transfer.State) bool {
	if s.Phase != transfer.PhaseFailed || s.Spec.Direction != request.Upload || s.Err == nil {
		return false
	}
	return s.Err.Code == errcode.SourceChanged || s.Err.Code == errcode.SourceMissing
}
