package systemtest

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// forgetfulStore loses the first record whose key has a part, like a rollback that undoes only that write.
type forgetfulStore struct {
	storage.RecordStore
	part string
	once *sync.Once
}

func (s forgetfulStore) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	version, err := s.RecordStore.Create(ctx, key, body)
	if err == nil && strings.Contains(key, s.part) {
		s.once.Do(func() { err = s.Delete(ctx, key, version) })
	}
	return version, err
}

// forgetfulNode starts a node with a forgetfulStore and the completion group "g". The first delivery fails.
func (b *Bubble) forgetfulNode(part string) (*actors.System, *Receiver) {
	r := &Receiver{Answer: func(n int) (webhook.Answer, error) {
		if n == 1 {
			return webhook.Answer{}, &errcode.Error{Code: errcode.WebhookStatus, Status: http.StatusServiceUnavailable}
		}
		return webhook.Answer{Status: http.StatusOK}, nil
	}}
	once := &sync.Once{}
	b.Config = func(cfg *actors.Config) {
		cfg.TaskActions = r.Outlets()
		cfg.StoreOverNetwork = true
		cfg.Records = forgetfulStore{cfg.Records, part, once}
	}
	sys := b.Node()
	if _, _, err := sys.CreateCompletion(b.Context(), completion.Spec{ID: "g", Policy: completion.AllFinished, Task: HookTask()}); err != nil {
		b.Fatal(err)
	}
	return sys, r
}

func TestRollbackLosesNoTaskOfATransfer(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys, r := b.forgetfulNode("/k/")
		b.Create(sys, b.Spec("a", Notified), true)
		Settle(time.Minute)
		if got := r.IDs(); len(got) != 2 {
			t.Errorf("the deliveries are %q, want two", got)
		}
	})
}

func TestRollbackLosesNoTaskOfAGroup(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys, r := b.forgetfulNode("/k/")
		b.Create(sys, b.Spec("a", InGroup("g")), true)
		if _, err := sys.EnableCompletion(b.Context(), "g"); err != nil {
			t.Fatal(err)
		}
		Settle(time.Minute)
		if got := r.IDs(); len(got) != 2 {
			t.Errorf("the deliveries are %q, want two", got)
		}
	})
}

func TestRollbackLosesNoPageOfMembers(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		const members = 1005
		sys, _ := b.forgetfulNode(record.MemberPrefix)
		for i := range members {
			if err := groups.Join(b.Context(), sys.Internals().Router, "g", fmt.Sprint("m", i)); err != nil {
				t.Fatal(err)
			}
		}
		if got, err := b.Records.List(b.Context(), record.MemberPrefix, "", members); err != nil || len(got) != 1 {
			t.Errorf("the pages are %q, want one in place of the lost one: %v", got, err)
		}
	})
}

func TestTaskWaitsForALostCancellation(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		sys, r := b.forgetfulNode("no key")
		r.Answer = nil
		b.Create(sys, b.Spec("a", InGroup("g")), false)
		Settle(time.Second)
		idle, err := b.Records.Get(b.Context(), record.TransferKey("a"))
		if err != nil {
			t.Fatal(err)
		}
		b.Command(sys, "a", transfer.Cancel{})
		Settle(time.Second)
		canceled, _ := b.Records.Get(b.Context(), idle.Key)
		if _, err := b.Records.CompareAndSwap(b.Context(), idle.Key, idle.Body, canceled.Version); err != nil {
			t.Fatal(err)
		}
		if _, err := sys.EnableCompletion(b.Context(), "g"); err != nil {
			t.Fatal(err)
		}
		Settle(10 * time.Second)
		b.Command(sys, "a", transfer.Cancel{})
		Settle(10 * time.Minute)
		if len(r.IDs()) != 1 || r.Last().Canceled != 1 {
			t.Errorf("the deliveries are %q, want one that reports the member as canceled", r.IDs())
		}
	})
}
