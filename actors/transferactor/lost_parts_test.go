package transferactor_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer/request"
)

// TestPartsAreListedBeforeTheyAreSynced checks that a node that takes over a download lists the
// stored parts before it syncs them to disk. After a sync the store trusts all parts that were
// reported to it, although a power loss may have destroyed some.
func TestPartsAreListedBeforeTheyAreSynced(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 16, func(b *systemtest.Bubble) {
		var mu sync.Mutex
		var calls []storagetest.Op
		b.Hook = func(c storagetest.Call) storagetest.Fault {
			faulttest.Hit(t)
			mu.Lock()
			defer mu.Unlock()
			calls = append(calls, c.Op)
			return storagetest.Fault{}
		}
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: systemtest.PartSize} }
		first := b.Node()
		b.Create(first, b.Spec("a", func(s *request.Spec) { s.Connections = 1 }), true)
		systemtest.Settle(5 * time.Second)
		first.Abandon()
		mu.Lock()
		calls = nil
		mu.Unlock()
		second := b.Node()
		systemtest.Settle(5 * time.Second)
		mu.Lock()
		listed := slices.Index(calls, storagetest.OpListParts)
		synced := slices.Index(calls, storagetest.OpSync)
		mu.Unlock()
		if listed < 0 || synced < listed {
			b.Errorf("parts were listed by call %d, and synced by call %d", listed, synced)
		}
		b.Completed(second, "a")
	})
}
