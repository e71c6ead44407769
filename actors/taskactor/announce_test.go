package taskactor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors/actorstest"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// TestTransferNotifications checks the notifications that are sent when a transfer ends, for each
// outcome, and when a transfer needs attention.
func TestTransferNotifications(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
		status := 403
		c.Source.Script = func(_ int, req backend.Request) (a actorstest.Answer) {
			if strings.HasSuffix(req.URL, "bad") && status != 0 {
				a.Err = &errcode.Error{Code: errcode.Status, Status: status, Message: "no such file"}
			}
			return a
		}
		c.Create(c.Any(0), c.Spec("good", systemtest.Notified), true)
		c.Completed(c.Any(1), "good")
		systemtest.Settle(time.Second)
		c.Create(c.Any(1), c.Spec("bad", systemtest.Notified, func(s *request.Spec) { s.Recoverable = []int{403} }), true)
		systemtest.Settle(5 * time.Second)
		c.Want(c.Any(2), "bad", transfer.PhasePaused)
		status = 404
		c.Command(c.Any(2), "bad", transfer.Resume{})
		systemtest.Settle(5 * time.Second)
		c.Want(c.Any(0), "bad", transfer.PhaseFailed)
		status = 0
		c.Command(c.Any(2), "bad", transfer.Retry{})
		c.Completed(c.Any(1), "bad")
		systemtest.Settle(5 * time.Second)
		want := []string{"good is COMPLETED", "bad is PAUSED: no such file [http.status]", "bad is FAILED: no such file [http.status]", "bad is COMPLETED"}
		if got := r.Texts(); !slices.Equal(got, want) {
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
			systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, r *systemtest.Receiver) {
				c.Create(c.Any(0), c.Spec("t", systemtest.Notified), true)
				systemtest.Pass(time.Duration(kill) * 20 * time.Millisecond)
				c.Kill(c.Get(c.Any(0), "t").Node, true)
				c.Completed(c.Any(0), "t")
				systemtest.Settle(time.Minute)
				if got := r.Texts(); !slices.Equal(got, []string{"t is COMPLETED"}) {
					c.Errorf("told %q", got)
				}
			})
		})
	}
}
