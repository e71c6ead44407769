package syncactor_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage/storagetest"
	"godwit/syncs"
)

// TestInboxOutlivesARollback loses a whole run whose event was not delivered. The next event would make the
// recipient destroy the only copies.
func TestInboxOutlivesARollback(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.failsOver = true
		in.sweeps = true
		in.status = http.StatusServiceUnavailable
		in.start()
		restore := in.Records.Snapshot()
		in.put("a", "b")
		in.want(in.request(), syncs.StatusSucceeded, "", "")
		restore()
		in.change(func() { in.status = http.StatusOK })
		in.put("c")
		systemtest.Settle(10 * time.Second)
		in.want(in.request(), syncs.StatusSucceeded, "", "a b c")
		if len(in.taken) != 3 {
			t.Errorf("the recipient has only %v", in.taken)
		}
	})
}

// TestRollbackLosesNoEvent goes back to before the event's task at each of the following writes.
func TestRollbackLosesNoEvent(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for writes := range 4 {
		t.Run(fmt.Sprint(writes), func(t *testing.T) {
			inInbox(t, func(in *inbox) {
				var mu sync.Mutex
				var restore func()
				in.Hook = func(c storagetest.Call) storagetest.Fault {
					mu.Lock()
					defer mu.Unlock()
					switch {
					case restore == nil && c.Op == storagetest.OpCreate && strings.Contains(c.Name, "/k/"):
						restore = in.Records.Snapshot()
					case restore != nil && c.Op == storagetest.OpSwap:
						if writes == 0 {
							faulttest.Hit(t)
							restore()
						}
						writes--
					}
					return storagetest.Fault{}
				}
				in.failsOver = true
				in.put("a")
				in.start()
				in.change(func() { in.status = http.StatusServiceUnavailable })
				if _, err := in.sys.Syncs().Run(in.Context(), "s", false); err != nil {
					t.Fatal(err)
				}
				systemtest.Settle(10 * time.Second)
				in.change(func() { in.status = http.StatusOK })
				_, _ = in.sys.Syncs().Get(in.Context(), "s") // a failover without an outage may show only in the next read
				systemtest.Settle(5 * time.Minute)
				in.change(func() {
					if len(in.taken) != 1 {
						t.Error("no event has named the file")
					}
				})
			})
		})
	}
}

// TestRollbackLosesNoCopy loses a run that has copied a file, which the partner then takes back.
func TestRollbackLosesNoCopy(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.failsOver = true
		in.stalls = "large"
		in.start()
		restore := in.Records.Snapshot()
		in.put("a", "large")
		in.request()
		in.change(func() { delete(in.from.nodes, inboxDir+"a") })
		restore()
		systemtest.Settle(10 * time.Second)
		in.change(func() { in.stalls = "" })
		systemtest.Settle(time.Minute)
		in.want(in.request(), syncs.StatusSucceeded, "", "large a")
	})
}

// TestRollbackDuringARecovery loses the restored state of an inbox again, before the node's next lease.
func TestRollbackDuringARecovery(t *testing.T) {
	inInbox(t, func(in *inbox) {
		var restore func()
		var recovering, restored atomic.Bool
		in.Hook = func(c storagetest.Call) storagetest.Fault {
			switch {
			case c.Op != storagetest.OpSwap:
			case strings.HasSuffix(c.Name, "/s/s") && recovering.Swap(false):
				restored.Store(true)
			case c.Name == systemtest.OwnLease && restored.Swap(false):
				faulttest.Hit(t)
				restore()
			}
			return storagetest.Fault{}
		}
		in.failsOver = true
		in.status = http.StatusServiceUnavailable
		in.start()
		restore = in.Records.Snapshot()
		in.put("a")
		in.request()
		restore()
		recovering.Store(true)
		systemtest.Settle(20 * time.Second)
		in.change(func() { in.status = http.StatusOK })
		systemtest.Settle(5 * time.Minute)
		in.want(in.request(), syncs.StatusSucceeded, "", "a")
	})
}
