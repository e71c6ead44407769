package systemtest

import (
	"context"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	"godwit/internal/faulttest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// slowMessages makes actors take 0.1 s for each message of some types.
type slowMessages struct {
	slog.Handler
	types []string
	hits  *faulttest.Counter
}

// slowDown makes actors slow for messages of the named types; see [typeName]. Each type must occur in the test.
func slowDown(b *Bubble, types ...string) {
	h := slowMessages{Handler: b.log, types: types, hits: faulttest.For(b.T)}
	for _, name := range types {
		h.hits.Expect(name)
	}
	b.Config = func(c *actors.Config) { c.Logger = slog.New(h) }
}

// typeName returns the name under which actors log messages of a type.
func typeName[T any]() string { return reflect.TypeFor[T]().String() }

func (slowMessages) Enabled(context.Context, slog.Level) bool { return true }
func (h slowMessages) WithAttrs([]slog.Attr) slog.Handler     { return h }

func (h slowMessages) Handle(ctx context.Context, r slog.Record) error {
	if r.Level != owner.CrashMessage {
		return h.Handler.Handle(ctx, r)
	}
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "type" && slices.Contains(h.types, a.Value.String()) {
			h.hits.Count(a.Value.String(), true)
			Pass(100 * time.Millisecond)
		}
		return true
	})
	return nil
}

// TestListsShowAnsweredCommands lists transfers by status right after a command has returned, while
// the shard lags behind the reports of its transfers.
func TestListsShowAnsweredCommands(t *testing.T) {
	t.Parallel()
	InBubble(t, 4, func(b *Bubble) {
		slowDown(b, typeName[*transferactor.Changed](), typeName[*transferactor.Purged]())
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Delay: time.Minute} }
		sys := b.Node()
		b.Create(sys, b.Spec("a"), true)
		Settle(time.Second)
		for _, step := range []struct {
			event transfer.Event
			want  []string
		}{
			{transfer.Pause{}, []string{"PAUSED"}},
			{transfer.Resume{}, []string{"QUEUED", "RUNNING"}},
			{transfer.Cancel{}, []string{"CANCELED"}},
			{transfer.Purge{}, nil},
		} {
			b.Command(sys, "a", step.event)
			page, err := sys.List(b.Context(), actors.Query{Limit: 10, Brief: true})
			if err != nil {
				b.Fatal(err)
			}
			var listed []string
			for _, view := range page.Transfers {
				listed = append(listed, view.State.Phase.Status())
			}
			if len(listed) != min(len(step.want), 1) || (len(listed) == 1 && !slices.Contains(step.want, listed[0])) {
				b.Errorf("%T was answered, and the list shows %v", step.event, listed)
			}
		}
	})
}

// TestDestinationFreeAfterRead gets a transfer that is not running yet, and delays the read of its
// record until the transfer has ended. The client thus sees the end before the shard does, and must
// still be able to reuse the destination.
func TestDestinationFreeAfterRead(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		same := func(s *request.Spec) {
			s.Destination.Place = place.Of(Dest("shared"))
			s.IfExists = request.IfExistsOverwrite
		}
		ended := make(chan struct{})
		var first atomic.Bool
		b.Hook = func(call storagetest.Call) storagetest.Fault {
			if call.Op == storagetest.OpGet && strings.HasSuffix(call.Name, "/t/a") && first.CompareAndSwap(true, false) {
				return storagetest.Fault{Until: ended}
			}
			return storagetest.Fault{}
		}
		slowDown(b, typeName[*admission.Request](), "*owner.workResult") // the second type is not exported
		sys := b.Node()
		b.Create(sys, b.Spec("a", same), false)
		b.Command(sys, "a", transfer.Start{})
		Settle(time.Millisecond) // it waits without an actor
		first.Store(true)
		go func() {
			defer close(ended)
			for phase := ""; phase != string(transfer.PhaseCompleted); Pass(time.Millisecond) {
				rec, err := b.Records.Get(b.Context(), record.TransferKey("a"))
				if err != nil {
					b.Error(err)
					return
				}
				envelope(func(_ *recordpb.Envelope, body *recordpb.Transfer) { phase = body.Phase })(rec.Body)
			}
		}()
		b.Want(sys, "a", transfer.PhaseCompleted)
		b.Create(sys, b.Spec("b", same), true)
	})
}
