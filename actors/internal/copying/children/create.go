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

// stopTimeout is how long Run waits for a request in progress after it was told to stop.
const stopTimeout = 10 * time.Second

// Create creates transfers with new ids, and returns the errors of those that were refused, by id.
// The others may exist; [Transfers.Follow] reports those that do not.
//
// Create stops sending requests when the context wanted ends. It never abandons a request in
// progress, because that transfer might then appear after its parent has canceled its transfers.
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

// Run runs a transfer whose id may have been used before, calls changed with each of its states, and
// returns the last. An existing transfer is resumed if that is possible, and otherwise replaced.
//
// If the parent may already have started the transfer, since is when the parent was created, and
// otherwise zero. A transfer that was completed or canceled before the parent could have started it
// proves nothing about the destination, so it is replaced.
//
// Run stops when the context wanted ends. A request in progress gets some time to finish, because the
// transfer might otherwise start after its parent has paused or removed its transfers.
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
	if errcode.Has(err, errcode.NotFound) { // a user or another parent has deleted the transfer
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
	switch {
	case final && own && !s.Purging:
	case final, s.Purging, conflict, hasLostSource(s):
		return t.replace(ctx, spec)
	case s.Phase == transfer.PhaseFailed:
		_, err = t.Engine.Command(ctx, spec.ID, transfer.Retry{}, "")
		if errcode.Has(err, errcode.State) { // its deletion has begun meanwhile
			return t.replace(ctx, spec)
		}
	case s.Phase == transfer.PhasePaused:
		_, err = t.Engine.Command(ctx, spec.ID, transfer.Resume{}, "")
	}
	return err
}

// replace deletes a transfer, and starts a new one with its id.
func (t *Transfers) replace(ctx context.Context, spec *request.Spec) error {
	if err := t.remove(ctx, spec.ID, false); err != nil {
		return err
	}
	_, _, err := t.Engine.Start(ctx, *spec, true)
	return err
}

// hasLostSource reports whether an upload has failed because it is bound to a different version of
// the source.
func hasLostSource(s *transfer.State) bool {
	if s.Phase != transfer.PhaseFailed || s.Spec.Direction != request.Upload || s.Err == nil {
		return false
	}
	return s.Err.Code == errcode.SourceChanged || s.Err.Code == errcode.SourceMissing
}
