package syncactor

import (
	"context"
	"errors"
	"sync/atomic"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/batch"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

func (w *worker) pollBatches(ctx context.Context, c *syncs.PollBatches) syncs.BatchesPolled {
	reports := make([]syncs.BatchReport, len(c.Requests))
	panics.ForEach(ctx, entity.ParallelRequests, c.Requests, func(i int, r syncs.BatchRequest) {
		status, err := w.pollBatch(ctx, &c.Pass, &r)
		reports[i] = syncs.BatchReport{ID: r.ID, Status: status, Err: err}
	})
	w.destination.Observe() // a batch may have created it
	return syncs.BatchesPolled{Reports: reports}
}

func (w *worker) pollBatch(
	ctx context.Context, pass *syncs.Pass, r *syncs.BatchRequest,
) (*syncs.BatchStatus, *errcode.Error) {
	switch r.Op {
	case syncs.GetBatch:
		return w.cfg.askBatch(ctx, r.ID, message.OpGet, &recordpb.Batch{})
	case syncs.CancelBatch:
		return w.cfg.askBatch(ctx, r.ID, message.OpCancel, &recordpb.Batch{})
	}
	spec, failure := w.batchSpec(ctx, pass, r.Plan)
	if failure != nil {
		return nil, record.Quarantined(batchAt(r.ID), failure)
	}
	spec.Template.Traceparent = w.spans.Traceparent(&pass.Run) // for the transfers of large files
	sealed, err := record.SealSync(&spec, batchAt(r.ID).Key(), w.cfg.Records.Sealer)
	if err != nil {
		return nil, record.Quarantined(batchAt(r.ID), err)
	}
	return w.cfg.askBatch(ctx, r.ID, message.OpCreate, &recordpb.Batch{
		Sync:    w.name,
		Run:     pass.Run.Number,
		Started: record.Timestamp(pass.Run.Started),
		Sealed:  sealed,
		Pages:   w.prefix,
		Plan:    pages.RefProto(r.Plan),
		Deletes: pass.Run.Step == plan.StepDelete,
	})
}

func batchAt(id string) record.Address { return record.Address{Kind: record.KindBatch, ID: id} }

// askBatch sends one request to a batch. It returns nil and no error if the batch does not exist.
func (c *Config) askBatch(
	ctx context.Context, id, op string, req *recordpb.Batch,
) (*syncs.BatchStatus, *errcode.Error) {
	ctx, cancel := context.WithTimeout(ctx, entity.AskTimeout)
	defer cancel()
	res := &recordpb.BatchStatus{}
	if err := entity.Ask(ctx, c.Cluster, batchAt(id), op, req, res); err != nil {
		if failure := backend.AsError(err); failure.Code != batch.NotFound {
			return nil, failure
		}
		return nil, nil
	}
	status := &syncs.BatchStatus{
		Counts:      pages.CountsOf(res.GetCounts()),
		InFlight:    res.GetInFlight(),
		Current:     res.GetCurrent(),
		Reason:      res.GetReason(),
		Paused:      res.GetPaused(),
		Failing:     res.GetFailing(),
		Delayed:     res.GetWaited(),
		Transferred: res.GetTransferred(),
		Err:         record.DecodeError(res.GetError()),
	}
	if res.GetResult() != nil {
		status.Result = new(pages.RefOf(res.GetResult()))
	}
	return status, nil
}

// maxTells limits how many times a sync tries to tell a batch to pause or delete itself. Giving up is safe, because the
// batch later asks its sync whether it is still needed.
const maxTells = 6

// tellBatches sends a request to the given batches, retrying while any of them is unreachable.
func (c *Config) tellBatches(ctx context.Context, ids []string, op string) {
	_ = retry.Do(ctx, retry.Soon(maxTells-1, nil, c.Random), func() error {
		var unreached atomic.Bool
		panics.ForEach(ctx, entity.ParallelRequests, ids, func(_ int, id string) {
			_, err := c.askBatch(ctx, id, op, &recordpb.Batch{})
			switch {
			case record.IsUnreadable(err) && op == message.OpDelete:
				c.discardIfDamaged(ctx, batchAt(id))
			case err != nil && !record.IsUnreadable(err):
				unreached.Store(true)
			}
		})
		if unreached.Load() {
			return errors.New("failed to reach a batch of transfers")
		}
		return nil
	})
}

// discardIfDamaged deletes an obsolete batch whose record is corrupt. A batch with an unknown encryption key or a newer
// format is kept, and removes itself once it is readable. If the deletion fails, fsck finds the batch.
func (c *Config) discardIfDamaged(ctx context.Context, at record.Address) {
	if _, err := c.Records.ReadEntity(ctx, at); record.IsUnreadable(err) && record.ReasonOf(err) == record.Damaged {
		_ = entity.Discard(ctx, c.Cluster, c.Records, at)
	}
}
