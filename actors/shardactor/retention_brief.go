package shardactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/sharding/router"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/request"
)

// A shard deletes expired records no earlier than a second after it is loaded. Most commands exit before then, so a
// short-lived node deletes some expired records at shutdown.

// enoughExpired is the number of expired transfers that a node deletes at shutdown, if that many exist. It is more than
// most commands create, but small enough to cause no noticeable delay.
const enoughExpired = 64

// largeDownload is the size in bytes from which a command's download is remembered for as long as its file exists.
const largeDownload = 64 << 20

// deleteTimeout limits how long DeleteExpired waits for a slow store.
const deleteTimeout = time.Second

// FindExpired requests the IDs of expired transfers. The response is a []string with at least AtLeast IDs, if that many
// exist. The IDs come from as few shards as needed, so that few summaries have to be rewritten.
type FindExpired struct{ AtLeast int }

func (r *registry) onFindExpired(ctx actor.Context, msg *FindExpired) {
	ids := []string{}
	ended := time.Now().Add(-r.shardConfig.Entities.Retention.Period)
	for n := range r.shards {
		ids = append(ids, r.index.EndedBefore(n, ended)...)
		if len(ids) >= msg.AtLeast {
			break
		}
	}
	ctx.Respond(ids)
}

// DeleteExpired deletes some of a registry's transfers that finished more than retention ago.
func DeleteExpired(ctx context.Context, registry message.Asker, rt *router.Router, stores ends.Stores, retention time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, deleteTimeout)
	defer cancel()
	ended := time.Now().Add(-retention)
	found, _ := registry.Ask(ctx, &FindExpired{AtLeast: enoughExpired})
	ids, _ := found.([]string)
	var all errgroup.Group
	for _, id := range ids {
		all.Go(panics.Func(ctx, func() error {
			view, err := rt.Get(ctx, id)
			if err != nil || isCompared(ctx, stores, &view.State) ||
				groups.IsHeld(ctx, rt, view.State.Spec.CompletionGroup, id, view.State.Finished) {
				return nil
			}
			// Errors are not reported, because the next command retries.
			_, _ = rt.Command(ctx, id, transfer.Purge{EndedBefore: ended}, "")
			return nil
		}))
	}
	_ = all.Wait()
}

// isCompared reports whether the record of an expired transfer must be kept so that a repeated command can tell whether
// the source has changed: only the record holds the downloaded version, so without it the file would be fetched again.
// This applies to downloads that are evidently repeated, and to large files. Destinations in S3 are not checked, because
// the current command may not involve S3.
func isCompared(ctx context.Context, stores ends.Stores, t *transfer.State) bool {
	toFile := t.Spec.Direction == request.Download && t.Spec.Destination.Scheme().IsLocal()
	isRepeated := t.Spec.IfExists == request.IfExistsOverwrite || t.Spec.Refreshes()
	isCostly := t.Spec.HasDerivedID() && t.Spec.Source.Scheme().OverNetwork() && t.Done() >= largeDownload
	isWorthKeeping := isRepeated || isCostly
	completedFile := toFile && t.Phase == transfer.PhaseCompleted
	if !completedFile || !isWorthKeeping {
		return false
	}
	there, err := stores.DestinationStore(&t.Spec).Stat(ctx, backend.At(t.Spec.Destination.URL()))
	if err != nil {
		return false
	}
	return there.Token == t.Gen.Token || there.ETag == t.Gen.Stored
}
