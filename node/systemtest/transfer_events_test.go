//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"godwit/node/nodetest"
	"godwit/transfer/errcode"
)

func (b *badNode) downloadOf(id, path, fields string) string {
	return fmt.Sprintf(`{"transfer": {"id": %q, "source": {"url": %q}, "destination": {"url": "file://%s/%[1]s"}%[4]s}}`,
		id, b.origin.URL(path), b.root, fields)
}

func (h *hook) field() string {
	return fmt.Sprintf(`"webhook": {"url": %q, "secret": %q}`, h.URL, paritySecret)
}

func refuseFirstCall(n int, w http.ResponseWriter) {
	if n == 1 {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
}

// repeatedEvent returns the data of the only event of a hook that has refused its first call.
func (h *hook) repeatedEvent(eventType, subject string) answer {
	h.t.Helper()
	time.Sleep(time.Minute)
	calls := h.calls()
	if len(calls) != 2 || calls[0].id != calls[1].id || calls[1].event.Type != eventType || calls[1].event.Subject != subject {
		h.t.Fatalf("the calls are %s", calls)
	}
	return answer{body: string(calls[1].event.Data)}
}

func TestEventOutlivesItsTransfer(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		b.origin.Handle("/missing", http.NotFoundHandler())
		for path, status := range map[string]string{"/f": "COMPLETED", "/missing": "FAILED"} {
			h := newHook(t, refuseFirstCall)
			b.want("", "TransferService/CreateTransfer", b.downloadOf(status, path, ", "+h.field()))
			b.awaitTransfer(status)
			b.want("", "TransferService/DeleteTransfer", fmt.Sprintf(`{"id": %q}`, status))
			data := h.repeatedEvent("godwit.transfer.finished", status)
			if data.field("status") != status || strings.Contains(data.body, "whsec_") {
				t.Errorf("the event has %s", data.body)
			}
		}
	})
}

func TestFailedGroupIsWatchedAndReported(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		b.origin.Handle("/missing", http.NotFoundHandler())
		h := newHook(t, refuseFirstCall)
		const group = `{"completionGroup": {"id": "g", "policy": "ALL_SUCCEEDED", "autoEnableAfter": "5s", "webhookOnFailure": true`
		b.want(errcode.Field, "CompletionService/CreateCompletionGroup", group+"}}")
		b.want("", "CompletionService/CreateCompletionGroup", group+", "+h.field()+"}}")
		b.want("", "TransferService/CreateTransfer", b.downloadOf("good", "/f", `, "completionGroup": "g"`))
		b.want("", "TransferService/CreateTransfer", b.downloadOf("bad", "/missing", `, "completionGroup": "g"`))

		watched := b.send(http.MethodGet, "/v1/completions/g?watch", "").body
		lines := strings.Split(strings.TrimSpace(watched), "\n")
		if !strings.Contains(lines[0], `"OPEN"`) || !strings.Contains(lines[len(lines)-1], `"FAILED"`) {
			t.Errorf("the watch has sent %s", watched)
		}
		b.want("", "CompletionService/DeleteCompletionGroup", `{"id": "g"}`)
		data := h.repeatedEvent("godwit.completion_group.failed", "g")
		if fmt.Sprint(data.field("unsuccessful")) != "[bad]" || data.field("error.code") != string(errcode.Unsatisfied) {
			t.Errorf("the event has %s", data.body)
		}
	})
}
