package children

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

const (
	// cancelTimeout is how long Cancel waits for a transfer to finish.
	cancelTimeout = 10 * time.Second
	// commandTimeout bounds the attempts to pause or remove one transfer.
	commandTimeout = 30 * time.Second
)

// Cancel cancels transfers and returns the final states of those that exist. A transfer that is being published may
// still complete. If Cancel returns an error, some transfers may still be active.
func (t *Transfers) Cancel(ctx context.Context, ids []string, why transfer.Cancel) ([]*transfer.State, error) {
	ends := make([]*transfer.State, len(ids))
	errs := make([]error, len(ids))
	panics.ForEach(ctx, parallel, ids, func(i int, id string) {
		ends[i], errs[i] = t.cancel(ctx, id, why)
		if ends[i] != nil || errs[i] != nil {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, cancelTimeout)
		defer cancel()
		ends[i], errs[i] = t.awaitEnd(ctx, id, func(*record.View) {})
		if ends[i] == nil && ctx.Err() != nil {
			errs[i] = errcode.Errorf(errcode.Overloaded, "download %s is still being finalized; try again", id)
		}
	})
	if i := slices.IndexFunc(errs, isTransient); i >= 0 {
		return nil, errs[i]
	}
	return slices.DeleteFunc(ends, func(s *transfer.State) bool { return s == nil }), nil
}

// cancel cancels a transfer. It returns nil, nil if the caller must wait for the transfer to finish.
func (t *Transfers) cancel(ctx context.Context, id string, why transfer.Cancel) (*transfer.State, error) {
	view, err := t.Engine.Command(ctx, id, why, "")
	switch {
	case errcode.Has(err, errcode.State): // already finished, or being published
		return nil, nil
	case err != nil || !view.State.Phase.Terminal():
		return nil, err
	}
	return &view.State, nil
}

// Pause pauses the transfers that can be paused. It logs errors.
func (t *Transfers) Pause(ctx context.Context, ids []string) {
	t.commandAll(ctx, ids, "pause", func(ctx context.Context, id string) error {
		_, err := t.Engine.Command(ctx, id, transfer.Pause{}, "")
		if errcode.Has(err, errcode.State) {
			return nil
		}
		return err
	})
}

// Remove cancels and deletes transfers, logging any errors. If keepPartial is set, it keeps transfers that another
// parent job can resume or has already resumed.
func (t *Transfers) Remove(ctx context.Context, ids []string, keepPartial bool) {
	t.commandAll(ctx, ids, "remove", func(ctx context.Context, id string) error {
		return t.remove(ctx, id, keepPartial)
	})
}

// RemoveAll cancels and deletes the transfers whose ids begin with a prefix. It logs errors.
func (t *Transfers) RemoveAll(ctx context.Context, prefix string) {
	ids, err := t.Engine.WithPrefix(ctx, prefix)
	if err != nil && ctx.Err() == nil {
		t.Logger.WarnContext(ctx, "failed to list sync transfers",
			slog.String("prefix", prefix), slog.Any("error", err))
	}
	t.Remove(ctx, ids, false)
}

func (t *Transfers) remove(ctx context.Context, id string, keepPartial bool) error {
	view, err := t.Engine.Get(ctx, id)
	if err != nil {
		return err
	}
	if keepPartial && isWorthKeeping(&view.State) {
		return nil
	}
	if !view.State.Phase.Terminal() {
		end, err := t.cancel(ctx, id, transfer.Cancel{Reason: "no longer needed by the sync"})
		if end == nil && err == nil {
			_, err = t.awaitEnd(ctx, id, func(*record.View) {})
		}
		if err != nil {
			return err
		}
	}
	_, err = t.Engine.Command(ctx, id, transfer.Purge{}, "")
	return err
}

// isWorthKeeping reports whether a child transfer should be kept when its parent job is cleaned up. That is the case if
// it has partial content that a later job can resume, or if another job has already resumed it. A paused transfer that
// may have started an upload to its destination store is also kept, because removing it would have to wait for the
// store and would block the next job.
func isWorthKeeping(s *transfer.State) bool {
	if s.Phase == transfer.PhasePaused || s.Phase == transfer.PhaseFailed {
		mayHaveUpload := s.Phase == transfer.PhasePaused && s.MaybeBegun
		return s.Done() > 0 || mayHaveUpload
	}
	return !s.Phase.Terminal()
}

// commandAll calls do for transfers in parallel, and retries after transient errors. A missing
// transfer is not an error.
func (t *Transfers) commandAll(ctx context.Context, ids []string, op string, do func(context.Context, string) error) {
	panics.ForEach(ctx, parallel, ids, func(_ int, id string) {
		limited, cancel := context.WithTimeout(ctx, commandTimeout)
		defer cancel()
		err := t.Repeat(limited, func() error { return do(limited, id) })
		if err != nil && !errcode.Has(err, errcode.NotFound) && ctx.Err() == nil {
			t.Logger.WarnContext(ctx, "failed to send a request to one of the sync's transfers",
				slog.String("op", op), slog.String("id", id), slog.Any("error", err))
		}
	})
}
