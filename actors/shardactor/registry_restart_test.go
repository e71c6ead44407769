package shardactor

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	"godwit/internal/retry"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/request"
)

// slowReads takes a second for each record of a transfer.
type slowReads struct{ storage.RecordStore }

func (r slowReads) Get(ctx context.Context, key string) (storage.Record, error) {
	if record.AddressOf(key).Kind == record.KindTransfer {
		_ = retry.Sleep(ctx, time.Second) // Get reports the end of ctx
	}
	return r.RecordStore.Get(ctx, key)
}

// TestLoadedFromAnEarlierActor has shard actors from before the loss of the lease report that they
// are loaded, while the new actors wait for their permits to load.
func TestLoadedFromAnEarlierActor(t *testing.T) {
	inRegistryWith(t, false, func(w *testFixture) {
		const transfers = 300
		for i := range transfers {
			w.store(request.Spec{ID: fmt.Sprint("t", i)}, transfer.PhaseCompleted)
		}
		w.records.Records = slowReads{w.records.Records}
		w.system.Root.Send(w.registry, &ownership.LeaseLost{})
		w.system.Root.Send(w.registry, &ownership.LeaseRegained{Incarnation: "3"})
		go w.begin()
		<-time.After(time.Millisecond)
		earlier := w.system.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
		for n := range record.Shards {
			w.system.Root.RequestWithCustomSender(w.registry, &Loaded{Shard: n}, earlier)
			w.system.Root.RequestWithCustomSender(w.registry, &empty{Shard: n}, earlier)
		}
		<-time.After(time.Hour)
		got := w.ask(&List{Query: index.Query{Limit: 2 * transfers}}).(*Listed)
		if len(got.Entries) != transfers {
			t.Errorf("%d of %d transfers are loaded", len(got.Entries), transfers)
		}
	})
}
