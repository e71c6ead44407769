package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/internal/webhook"
	"godwit/storage/storagetest"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// Receiver records the webhook deliveries from all nodes.
type Receiver struct {
	Mu         sync.Mutex
	Deliveries []webhook.Delivery
	writes     []storagetest.Call
	// Answer returns the response to the nth delivery, starting at 1. If Answer is nil, all deliveries succeed.
	Answer func(n int) (webhook.Answer, error)
}

func (r *Receiver) deliver(_ context.Context, d webhook.Delivery) (webhook.Answer, error) {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	r.Deliveries = append(r.Deliveries, d)
	if r.Answer != nil {
		return r.Answer(len(r.Deliveries))
	}
	return webhook.Answer{Status: 200}, nil
}

// IDs returns the ids of the deliveries, in order.
func (r *Receiver) IDs() []string {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	var out []string
	for _, d := range r.Deliveries {
		out = append(out, d.ID)
	}
	return out
}

// Distinct returns the sorted delivery IDs, without duplicates.
func (r *Receiver) Distinct() []string { return slices.Compact(slices.Sorted(slices.Values(r.IDs()))) }

// deliveredEvent is the content of a delivery.
type deliveredEvent struct {
	Completion                         string
	Total, Completed, Failed, Canceled int
	Members                            map[string]string
}

// Last returns the content of the latest delivery.
func (r *Receiver) Last() deliveredEvent {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	var out struct{ Data deliveredEvent }
	if err := json.Unmarshal(r.Deliveries[len(r.Deliveries)-1].Body, &out); err != nil {
		panic(err)
	}
	return out.Data
}

func event(id string, data any) (webhook.Event, error) {
	raw, err := json.Marshal(data)
	return webhook.Event{ID: id, Data: raw}, err
}

// Outlets returns task actions that send their webhooks to r.
func (r *Receiver) Outlets() actors.TaskActions {
	return actors.TaskActions{
		Deliver: r.deliver,
		Member: func(m *record.View) ([]byte, error) {
			return []byte(m.State.Spec.ID + " " + m.State.Phase.Status()), nil
		},
		Finished: func(id string, _ time.Time, c *actors.Completion, members [][]byte) (webhook.Event, error) {
			t := deliveredEvent{
				Completion: c.State.Spec.ID,
				Total:      c.Total,
				Completed:  c.Completed,
				Failed:     c.Failed,
				Canceled:   c.Canceled,
				Members:    map[string]string{},
			}
			for _, m := range members {
				id, status, _ := strings.Cut(string(m), " ")
				t.Members[id] = status
			}
			return event(id, t)
		},
		Summary: func(id string, _ time.Time, c *actors.Completion) (webhook.Event, error) {
			return event(id, deliveredEvent{Completion: c.State.Spec.ID, Total: c.Total})
		},
		Notice: func(id string, _ time.Time, t *task.State) (webhook.Event, error) { return event(id, t.Spec.Text) },
		Channel: func(name string) (request.Webhook, bool) {
			return request.Webhook{URL: "https://channel.example/" + name}, name == "ops"
		},
		Run: func(_ context.Context, c actors.Command) actors.CommandResult {
			n, _ := io.Copy(io.Discard, c.Input)
			return actors.CommandResult{HasExit: true, Output: fmt.Sprintf("%s %d %d", c.Name, c.Attempt, n)}
		},
	}
}

// WithReceiver gives all nodes of the test one receiver.
func (b *Bubble) WithReceiver() *Receiver {
	r := &Receiver{}
	b.Config = func(cfg *actors.Config) { cfg.TaskActions = r.Outlets() }
	b.Hook = faulttest.Optional(b.T, func(call storagetest.Call) storagetest.Fault {
		r.Mu.Lock()
		defer r.Mu.Unlock()
		if call.Op == storagetest.OpCreate || call.Op == storagetest.OpSwap {
			r.writes = append(r.writes, call)
		}
		return storagetest.Fault{}
	})
	return r
}

// WritesTo counts the writes of records whose keys end with suffix.
func (r *Receiver) WritesTo(suffix string) int {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	n := 0
	for _, w := range r.writes {
		if strings.HasSuffix(w.Name, suffix) {
			n++
		}
	}
	return n
}

// Notified adds two notifications to a spec: one to the "ops" channel and one to the log.
func Notified(s *request.Spec) {
	s.Notifications = []request.Notification{
		{Channel: "ops", Success: "{id} is {status}", Failure: "{id} is {status}: {error}", Tag: "t", TTL: time.Hour},
		{Channel: request.ChannelLog, Success: "done"},
	}
}

// Texts returns the channel's notifications, in order and without duplicates.
func (r *Receiver) Texts() []string {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	var out []string
	seen := map[string]bool{}
	for _, d := range r.Deliveries {
		if !seen[d.ID] {
			seen[d.ID] = true
			out = append(out, NoticeText(d))
		}
	}
	return out
}

// NoticeText returns the text of a notification.
func NoticeText(d webhook.Delivery) string {
	var event struct{ Data string }
	if err := json.Unmarshal(d.Body, &event); err != nil {
		return fmt.Sprintf("%v: %s", err, d.Body)
	}
	return event.Data
}
