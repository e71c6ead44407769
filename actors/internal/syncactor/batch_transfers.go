package syncactor

import (
	"context"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/admission"
	"godwit/actors/internal/entity"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// commandTimeout bounds the attempts to pause or remove one transfer.
const commandTimeout = 30 * time.Second

// Batches has the dependencies that the batches of a node share.
type Batches struct {
	// Admission is the actor that grants slots.
	Admission *actor.PID
	Links     *admission.Links
	Memory    *admission.Memory
	// Restriction returns why files of a sync with this template must not be copied now, "" if they may.
	Restriction func(template *request.Spec) string
	Transfers   Transfers
	Meter       TrafficMeter
	Logger      *slog.Logger
	Random      func() float64
}

// TrafficMeter counts the bytes and failures of small files, as for transfers.
type TrafficMeter interface {
	Received(namespace, host string, n int64)
	Sent(namespace, host string, n int64)
	HostFailed(host string, wait time.Duration)
}

// Transfers gives access to the transfers of large files on all nodes.
type Transfers interface {
	// Put creates and starts a transfer. An existing download that is not running gets the new
	// spec.
	Put(ctx context.Context, spec request.Spec) (snap *record.Snapshot, created bool, err error)
	Get(ctx context.Context, id string) (*record.Snapshot, error)
	Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.Snapshot, error)
	// Follow calls changed with each state of a transfer, and returns after the terminal state.
	Follow(ctx context.Context, id string, changed func(*record.Snapshot)) error
	// WithPrefix returns the ids that begin with a prefix.
	WithPrefix(ctx context.Context, prefix string) ([]string, error)
}

// startTransfer creates a transfer, or resumes the existing transfer with the same id. begun means
// that this batch may already have started the transfer. Without begun, a completed or canceled
// transfer is left over from an earlier batch and proves nothing about the destination, so it is
// replaced.
func (b *Batches) startTransfer(ctx context.Context, spec *request.Spec, begun bool) error {
	snap, created, err := b.Transfers.Put(ctx, *spec)
	if created {
		return err
	}
	conflict := errcode.Has(err, errcode.IDConflict) || errcode.Has(err, errcode.State)
	if conflict {
		snap, err = b.Transfers.Get(ctx, spec.ID)
	}
	if err != nil {
		return err
	}
	s := &snap.State
	switch final := s.Phase == transfer.PhaseCompleted || s.Phase == transfer.PhaseCanceled; {
	case final && begun && !s.Purging:
	case final, s.Purging, conflict, s.Phase == transfer.PhaseFailed && s.Spec.Direction == request.Upload && sourceChanged(s.Err):
		if err = b.removeTransfer(ctx, spec.ID, false); err == nil {
			_, _, err = b.Transfers.Put(ctx, *spec)
		}
	case s.Phase == transfer.PhaseFailed:
		_, err = b.Transfers.Command(ctx, spec.ID, transfer.Retry{}, "")
	case s.Phase == transfer.PhasePaused:
		_, err = b.Transfers.Command(ctx, spec.ID, transfer.Resume{}, "")
	}
	return err
}

// sourceChanged reports whether an upload has failed because it is bound to a different version of
// the source.
func sourceChanged(err *errcode.Error) bool {
	return err != nil && (err.Code == errcode.SourceChanged || err.Code == errcode.SourceMissing)
}

// pauseTransfers pauses the transfers that can be paused.
func (b *Batches) pauseTransfers(ctx context.Context, ids []string) {
	b.commandAll(ctx, ids, "pause", func(ctx context.Context, id string) error {
		_, err := b.Transfers.Command(ctx, id, transfer.Pause{}, "")
		if errcode.Has(err, errcode.State) {
			return nil
		}
		return err
	})
}

// RemoveTransfers removes the transfers of a sync that batches have kept for resuming. The sync must
// have no batches.
func (b *Batches) RemoveTransfers(ctx context.Context, name string) {
	ids, err := b.Transfers.WithPrefix(ctx, syncs.TransferPrefix(name))
	if err != nil && ctx.Err() == nil {
		b.Logger.WarnContext(ctx, "the transfers of a sync were not listed", slog.String("sync", name), slog.Any("error", err))
	}
	b.removeTransfers(ctx, ids, false)
}

func (b *Batches) removeTransfers(ctx context.Context, ids []string, keepPartial bool) {
	b.commandAll(ctx, ids, "remove", func(ctx context.Context, id string) error {
		return b.removeTransfer(ctx, id, keepPartial)
	})
}

// removeTransfer cancels and deletes a transfer. With keepPartial, a transfer with partial content stays.
func (b *Batches) removeTransfer(ctx context.Context, id string, keepPartial bool) error {
	snap, err := b.Transfers.Get(ctx, id)
	if err != nil {
		return err
	}
	s := &snap.State
	// Also keep a transfer that is still active, because another batch has resumed it.
	if stopped := s.Phase == transfer.PhasePaused || s.Phase == transfer.PhaseFailed; keepPartial && (stopped && s.Done() > 0 || !stopped && !s.Phase.Terminal()) {
		return nil
	}
	if !s.Phase.Terminal() {
		if _, err := b.Transfers.Command(ctx, id, transfer.Cancel{Reason: "its sync no longer needs it"}, ""); err != nil {
			return err
		}
		if err := b.Transfers.Follow(ctx, id, func(*record.Snapshot) {}); err != nil {
			return err
		}
	}
	_, err = b.Transfers.Command(ctx, id, transfer.Purge{}, "")
	return err
}

// commandAll calls do for transfers in parallel, and retries after transient errors. A missing
// transfer is not an error.
func (b *Batches) commandAll(ctx context.Context, ids []string, op string, do func(context.Context, string) error) {
	panics.ForEach(ctx, entity.ParallelRequests, ids, func(_ int, id string) {
		c, cancel := context.WithTimeout(ctx, commandTimeout)
		defer cancel()
		err := do(c, id)
		for n := 1; err != nil && record.AsError(err).Code.Retryable() && retry.Wait(c, n, b.Random) == nil; n++ {
			err = do(c, id)
		}
		if err != nil && !errcode.Has(err, errcode.NotFound) && ctx.Err() == nil {
			b.Logger.WarnContext(ctx, "a request to the transfer of a sync failed", slog.String("op", op), slog.String("id", id), slog.Any("error", err))
		}
	})
}
