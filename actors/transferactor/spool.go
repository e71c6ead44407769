package transferactor

import (
	"context"
	"log/slog"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// spoolRemover returns a function that removes the spooled source, or nil if there is none.
func (t *transferActor) spoolRemover() func(context.Context) error {
	spec := &t.state.Spec
	if spooled := t.cfg.Spool.CopyOf(&t.state); spooled != nil {
		return spooled.Remove
	}
	if !t.cfg.Spool.Owns(spec) {
		return nil
	}
	store := t.cfg.Stores.SourceStore(spec)
	at := backend.At(spec.Source.URL())
	if store == nil {
		return nil
	}
	return func(ctx context.Context) error { return store.Remove(ctx, at) }
}

// dropSource returns a function to call after writing the record. The function removes the spooled source file if the
// transfer has completed or was canceled. A failed transfer keeps its source, since it may be retried. If the removal
// fails, it is retried when the transfer is deleted.
func (t *transferActor) dropSource() func(context.Context) {
	phase := t.state.Phase
	final := phase == transfer.PhaseCompleted || phase == transfer.PhaseCanceled
	if !final || phase == t.stored.phase {
		return func(context.Context) {}
	}
	remove := t.spoolRemover()
	return func(c context.Context) {
		if remove == nil {
			return
		}
		c, cancel := context.WithTimeout(c, t.cfg.CallTimeout)
		defer cancel()
		if err := remove(c); err != nil {
			t.cfg.Logger.WarnContext(c, "failed to remove spool file, will retry", slog.String("transfer", t.ID), slog.Any("error", err))
		}
	}
}

// removeSpooled calls a spoolRemover for a transfer that is being deleted. It retries temporary
// errors until the actor stops, and ignores permanent ones.
func (t *transferActor) removeSpooled(ctx context.Context, remove func(context.Context) error) error {
	if remove == nil {
		return nil
	}
	transient := func(err error) bool { return backend.StoreError(err).Code.Class() == errcode.Transient }
	err := retry.Do(ctx, retry.Soon(retry.Forever, transient, t.cfg.Random), func() error { return remove(ctx) })
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	t.cfg.Logger.WarnContext(ctx, "failed to remove spool file", slog.String("transfer", t.ID), slog.Any("error", err))
	return nil
}
