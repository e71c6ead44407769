package systemtest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

func notified(s *request.Spec) {
	s.Notifications = []request.Notification{
		{Channel: "ops", Success: "{id} is {status}", Failure: "{id} is {status}: {error}", Tag: "t", TTL: time.Hour},
		{Channel: request.ChannelLog, Success: "done"},
	}
}

// texts returns the channel's notifications, in order and without duplicates.
func (r *receiver) texts() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []string
	seen := map[string]bool{}
	for _, d := range r.deliveries {
		if !seen[d.ID] {
			seen[d.ID] = true
			out = append(out, noticeText(d))
		}
	}
	return out
}

// noticeText returns the text of a notification.
func noticeText(d webhook.Delivery) string {
	var event struct{ Data string }
	if err := json.Unmarshal(d.Body, &event); err != nil {
		return fmt.Sprintf("%v: %s", err, d.Body)
	}
	return event.Data
}

// TestTransferNotifications checks the notifications that are sent when a transfer ends, for each
// outcome, and when a transfer needs attention.
func TestTransferNotifications(t *testing.T) {
	t.Parallel()
	inThreeNodes(t, 1, func(c *testCluster, r *receiver) {
		status := 403
		c.source.Script = func(_ int, req backend.Request) (a actorstest.Answer) {
			if strings.HasSuffix(req.URL, "bad") && status != 0 {
				a.Err = &errcode.Error{Code: errcode.Status, Status: status, Message: "no such file"}
			}
			return a
		}
		c.create(c.any(0), c.spec("good", notified), true)
		c.completed(c.any(1), "good")
		settle(time.Second)
		c.create(c.any(1), c.spec("bad", notified, func(s *request.Spec) { s.Recoverable = []int{403} }), true)
		settle(5 * time.Second)
		c.want(c.any(2), "bad", transfer.PhasePaused)
		status = 404
		c.command(c.any(2), "bad", transfer.Resume{})
		settle(5 * time.Second)
		c.want(c.any(0), "bad", transfer.PhaseFailed)
		status = 0
		c.command(c.any(2), "bad", transfer.Retry{})
		c.completed(c.any(1), "bad")
		settle(5 * time.Second)
		want := []string{"good is COMPLETED", "bad is PAUSED: no such file [http.status]", "bad is FAILED: no such file [http.status]", "bad is COMPLETED"}
		if got := r.texts(); !slices.Equal(got, want) {
			c.Errorf("told %q", got)
		}
	})
}

// TestTransferNotificationOutlivesNodes kills the owner before it has sent a notification.
func TestTransferNotificationOutlivesNodes(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for kill := range 6 {
		t.Run(fmt.Sprint(kill), func(t *testing.T) {
			inThreeNodes(t, 1, func(c *testCluster, r *receiver) {
				c.create(c.any(0), c.spec("t", notified), true)
				pass(time.Duration(kill) * 20 * time.Millisecond)
				c.kill(c.get(c.any(0), "t").Node, true)
				c.completed(c.any(0), "t")
				settle(time.Minute)
				if got := r.texts(); !slices.Equal(got, []string{"t is COMPLETED"}) {
					c.Errorf("told %q", got)
				}
			})
		})
	}
}
