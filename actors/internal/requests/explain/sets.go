package explain

import (
	"context"
	"slices"
	"strings"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/internal/panics"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/syncid"
	"godwit/transfer/warm"
)

// The files of a sync or warm set are held back by the same few limits, so a sample is enough. Responses that take
// longer than sampleTimeout are ignored.
const (
	sampleSize    = 8
	sampleTimeout = 3 * time.Second
)

// SyncLimits returns the quotas and limits that hold back the files of a sync.
func (e *Explainer) SyncLimits(ctx context.Context, name string) []string {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	limits := collect(ctx, e.openBatches(ctx, name), e.limitsOfBatch)
	return distinct(slices.Concat(limits, collect(ctx, e.largeFiles(ctx, name), e.limitsOfTransfer), e.troubles(name)))
}

// WarmLimits returns the quotas and limits that hold back the downloads of a warm set.
func (e *Explainer) WarmLimits(ctx context.Context, set *warm.State) []string {
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	var ids []string
	for i := range set.Items {
		if item := &set.Items[i]; item.Outcome == "" && item.Transfer != "" {
			ids = append(ids, item.Transfer)
		}
	}
	if len(ids) > sampleSize { // the first are probably running and the last waiting
		ids = slices.Delete(ids, sampleSize/2, len(ids)-sampleSize/2)
	}
	return distinct(collect(ctx, ids, e.limitsOfTransfer))
}

// openBatches returns the IDs of a sync's first few unfinished batches.
func (e *Explainer) openBatches(ctx context.Context, name string) (ids []string) {
	var sync recordpb.Sync
	at := record.Address{Kind: record.KindSync, ID: name}
	if entity.Ask(ctx, e.Router, at, message.OpGet, &recordpb.SyncCall{}, &sync) != nil {
		return nil
	}
	for _, b := range sync.GetWork().GetOpen() {
		if b.GetResult() == nil && len(ids) < sampleSize {
			ids = append(ids, b.GetId())
		}
	}
	return ids
}

// largeFiles returns the IDs of a few of the queued, paused and running transfers that copy a sync's large files.
func (e *Explainer) largeFiles(ctx context.Context, name string) (ids []string) {
	prefix := syncid.Prefix(name)
	for _, phase := range []transfer.Phase{transfer.PhaseQueued, transfer.PhasePaused, transfer.PhaseRunning} {
		page, _ := e.Lister.List(ctx, index.Query{ // the page is empty after an error
			Namespace: namespace.Of(prefix),
			Search:    namespace.Plain(prefix),
			Statuses:  []string{phase.Status()},
			Brief:     true,
			Limit:     sampleSize / 2,
		})
		for _, view := range page.Transfers {
			if id := view.State.Spec.ID; strings.HasPrefix(id, prefix) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

func (e *Explainer) limitsOfBatch(ctx context.Context, id string) []string {
	var status recordpb.BatchStatus
	at := record.Address{Kind: record.KindBatch, ID: id}
	if entity.Ask(ctx, e.Router, at, message.OpExplain, &recordpb.Batch{}, &status) != nil {
		return nil
	}
	return status.GetLimits()
}

func (e *Explainer) limitsOfTransfer(ctx context.Context, id string) []string {
	view, reasons, err := e.Explain(ctx, id)
	if err != nil || len(reasons) == 0 {
		return nil
	}
	if phase := view.State.Phase; phase == transfer.PhaseQueued || phase == transfer.PhasePaused {
		return reasons[:1]
	}
	return slices.DeleteFunc(reasons, func(reason string) bool { return !strings.HasPrefix(reason, limitedBy) })
}

// collect calls limitsOf for each ID in parallel and concatenates the results in order.
func collect(ctx context.Context, ids []string, limitsOf func(context.Context, string) []string) []string {
	found := make([][]string, len(ids))
	panics.ForEach(ctx, entity.ParallelRequests, ids, func(i int, id string) { found[i] = limitsOf(ctx, id) })
	return slices.Concat(found...)
}

// distinct returns the sentences that describe a limit, without duplicates.
func distinct(sentences []string) (limits []string) {
	for _, s := range sentences {
		if s != "" && s != admission.AboutToRun && !slices.Contains(limits, s) {
			limits = append(limits, s)
		}
	}
	return limits
}
