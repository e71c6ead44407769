package systemtest

import (
	"testing"
	"time"

	"godwit/actors/actorstest"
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
	inBubble(t, 8, func(b *bubble) {
		b.hook = storagetest.FailOps(storagetest.Refused(), storagetest.OpAbort)
		sys := b.node()
		b.source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: partSize} }
		b.create(sys, b.spec("a", oneConnection), true)
		settle(2 * time.Second)
		go func() { _, _ = sys.Command(b.Context(), "a", transfer.Cancel{}, "") }()
		settle(time.Second)
		_, err := sys.Command(b.Context(), "a", transfer.Retry{}, "")
		b.code(err, errcode.State)
		b.create(sys, b.spec("b", func(s *request.Spec) { s.Destination.Place = place.Of(dest("a")) }), false)
	})
}
