package transferactor_test

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestRefusedRetryFreesDestination retries a canceled download while its parts cannot be removed.
// The retry is refused, and must leave the destination free for other transfers.
func TestRefusedRetryFreesDestination(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 8, func(b *systemtest.Bubble) {
		b.Hook = storagetest.FailOps(storagetest.Refused(), storagetest.OpAbort)
		sys := b.Node()
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: systemtest.PartSize} }
		b.Create(sys, b.Spec("a", systemtest.OneConnection), true)
		systemtest.Settle(2 * time.Second)
		go func() { _, _ = sys.Command(b.Context(), "a", transfer.Cancel{}, "") }()
		systemtest.Settle(time.Second)
		_, err := sys.Command(b.Context(), "a", transfer.Retry{}, "")
		b.Code(err, errcode.State)
		b.Create(sys, b.Spec("b", func(s *request.Spec) { s.Destination.Place = place.Of(systemtest.Dest("a")) }), false)
	})
}
