package children

import (
	"context"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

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
// The argument begun means that the parent may already have started the transfer. Without begun, a
// completed or canceled transfer is left over from another parent and proves nothing about the
// destination, so it is replaced.
func (t *Transfers) Run(
	ctx context.Context, spec *request.Spec, begun bool, changed func(*record.Snapshot),
) (*transfer.State, error) {
	run := func() (*transfer.State, error) {
		if err := t.start(ctx, spec, begun); err != nil {
			return nil, err
		}
		return t.awaitEnd(ctx, spec.ID, changed)
	}
	end, err := run()
	if errcode.Has(err, errcode.NotFound) { // a user or another parent has deleted the transfer
		return run()
	}
	return end, err
}

func (t *Transfers) start(ctx context.Context, spec *request.Spec, begun bool) error {
	snap, created, err := t.Engine.Start(ctx, *spec, true)
	if created {
		return err
	}
	conflict := errcode.Has(err, errcode.IDConflict) || errcode.Has(err, errcode.State)
	if conflict {
		snap, err = t.Engine.Get(ctx, spec.ID)
	}
	if err != nil {
		return err
	}
	s := &snap.State
	final := s.Phase == transfer.PhaseCompleted || s.Phase == transfer.PhaseCanceled
	switch {
	case final && begun && !s.Purging:
	case final, s.Purging, conflict, hasLostSource(s):
		if err := t.remove(ctx, spec.ID, false); err != nil {
			return err
		}
		_, _, err = t.Engine.Start(ctx, *spec, true)
	case s.Phase == transfer.PhaseFailed:
		_, err = t.Engine.Command(ctx, spec.ID, transfer.Retry{}, "")
	case s.Phase == transfer.PhasePaused:
		_, err = t.Engine.Command(ctx, spec.ID, transfer.Resume{}, "")
	}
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
