package completionactor_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/systemtest"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// killableStore is the store of a node that may crash: then all writes fail.
type killableStore struct {
	storage.RecordStore
	dead *atomic.Bool
}

func (m killableStore) refuse(op, key string) error {
	if m.dead.Load() {
		return &storage.Error{Op: op, Name: key, Kind: storage.ErrUnavailable}
	}
	return nil
}

func (m killableStore) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	if err := m.refuse("create", key); err != nil {
		return "", err
	}
	return m.RecordStore.Create(ctx, key, body)
}

func (m killableStore) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	if err := m.refuse("swap", key); err != nil {
		return "", err
	}
	return m.RecordStore.CompareAndSwap(ctx, key, body, old)
}

func TestCompletionFiresOnce(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 2, 0, func(c *systemtest.Cluster) {
		r := c.WithReceiver()
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Completion("g")
		ids := c.CreateMany(20, systemtest.InGroup("g"))
		for _, id := range ids {
			c.Completed(c.Any(0), id)
		}
		systemtest.Settle(time.Minute)
		if got := c.GetCompletion("g"); got.State.Phase != completion.PhaseOpen || len(r.IDs()) > 0 {
			c.Fatalf("it is %s and was delivered %d times before it was enabled", got.State.Phase, len(r.IDs()))
		}
		c.Enable("g")
		c.Enable("g")
		got := c.WantCompletion("g", completion.PhaseDone)
		if got.Total != 20 || got.Completed != 20 || got.Task == nil || got.Task.State.Phase != task.PhaseSucceeded || got.Task.State.Attempts != 1 {
			c.Errorf("group %+v, task %+v", got, got.Task)
		}
		if ids := r.IDs(); len(ids) != 1 || ids[0] != got.State.TaskID {
			c.Errorf("delivered %v, want %s once", ids, got.State.TaskID)
		}
		if last := r.Last(); last.Completion != "g" || len(last.Members) != 20 || last.Members["t007"] != "COMPLETED" {
			c.Errorf("told %+v", last)
		}
		if n := r.WritesTo("/g/g"); n > len(ids)+5 {
			c.Errorf("the group's record was written %d times", n)
		}
	})
}

func TestCompletionAfterEnabling(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 2, 0, func(c *systemtest.Cluster) {
		c.WithReceiver()
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Completion("g")
		c.Enable("g")
		c.WantCompletion("g", completion.PhaseDone)
		_, _, err := c.Any(0).Create(c.Context(), c.Spec("late", systemtest.InGroup("g")), true)
		if systemtest.CodeOf(err) != errcode.CompletionEnabled {
			c.Errorf("joined an enabled group: %v", err)
		}
		if _, err := c.Any(1).Get(c.Context(), "late"); systemtest.CodeOf(err) != errcode.NotFound {
			c.Errorf("a refused transfer exists: %v", err)
		}
		_, _, err = c.Any(0).Create(c.Context(), c.Spec("lost", systemtest.InGroup("nowhere")), true)
		if systemtest.CodeOf(err) != errcode.CompletionNotFound {
			c.Errorf("joined a group that does not exist: %v", err)
		}
		c.Create(c.Any(2), c.Spec("free"), true)
		if _, err := c.Any(0).AddToCompletion(c.Context(), "g", []string{"free"}); systemtest.CodeOf(err) != errcode.CompletionEnabled {
			c.Errorf("added to an enabled group: %v", err)
		}
	})
}

func TestCompletionCountsFailedAndCanceled(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 4, 0, func(c *systemtest.Cluster) {
		r := c.WithReceiver()
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Completion("g")
		// One exists already, one is never started, and one is paused.
		for _, id := range []string{"idle", "paused", "gone"} {
			c.Create(c.Any(0), c.Spec(id, systemtest.InGroup("g")), false)
		}
		c.Create(c.Any(1), c.Spec("added"), false)
		if _, err := c.Any(1).AddToCompletion(c.Context(), "g", []string{"added"}); err != nil {
			c.Fatal(err)
		}
		c.Create(c.Any(1), c.Spec("bad", systemtest.InGroup("g"), func(s *request.Spec) { s.SHA256 = strings.Repeat("0", 64) }), true)
		c.Enable("g")
		c.Await(c.Any(0), "bad")
		got := c.WantCompletion("g", completion.PhaseDone)
		if got.Completed != 4 || got.Failed != 1 || got.Total != 5 {
			c.Errorf("group %+v", got)
		}
		if last := r.Last(); last.Members["bad"] != "FAILED" || last.Members["added"] != "COMPLETED" {
			c.Errorf("told %+v", last)
		}
	})
}

func TestCompletionWaitsForPaused(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 4, 0, func(c *systemtest.Cluster) {
		r := c.WithReceiver()
		for i := range 3 {
			c.Start(fmt.Sprintf("n%d", i+1))
		}
		c.Slow()
		c.Completion("g", func(s *completion.Spec) { s.StartOnEnable = false })
		ids := c.CreateMany(3, systemtest.InGroup("g"), systemtest.OneConnection)
		systemtest.Settle(time.Second)
		if _, err := c.Any(0).Command(c.Context(), ids[0], transfer.Pause{}, ""); err != nil {
			c.Fatal(err)
		}
		c.Enable("g")
		systemtest.Settle(5 * time.Minute)
		got := c.GetCompletion("g")
		if got.State.Phase != completion.PhaseEnabled || !slices.Equal(got.WaitingOn, ids[:1]) || len(r.IDs()) > 0 {
			c.Fatalf("it is %s, waits on %v", got.State.Phase, got.WaitingOn)
		}
		if _, err := c.Any(0).Command(c.Context(), ids[0], transfer.Cancel{By: "test"}, ""); err != nil {
			c.Fatal(err)
		}
		if got := c.WantCompletion("g", completion.PhaseDone); got.Canceled != 1 {
			c.Errorf("group %+v", got)
		}
	})
}

// TestCompletionKilledAtEachPoint kills the node at each step between the last member's end and the
// delivery of the task. The group must decide exactly once, with a single id, and only after it is
// enabled. The decision must never be lost.
func TestCompletionKilledAtEachPoint(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	faulttest.Total(t)
	for _, point := range firingPoints {
		t.Run(point, func(t *testing.T) {
			systemtest.InCluster(t, 2, 0, func(c *systemtest.Cluster) {
				r := c.WithReceiver()
				deaths := map[string]*atomic.Bool{}
				anybody := &atomic.Bool{}
				dying := make(chan string, 1)
				for i := range 3 {
					name := fmt.Sprintf("n%d", i+1)
					dead := &atomic.Bool{}
					deaths[name] = dead
					c.Config = func(cfg *actors.Config) {
						cfg.TaskActions = r.Outlets()
						deliver := cfg.TaskActions.Deliver
						cfg.TaskActions.Deliver = func(ctx context.Context, d webhook.Delivery) (webhook.Answer, error) {
							if dead.Load() {
								return webhook.Answer{}, errcode.Errorf(errcode.Connect, "dead")
							}
							return deliver(ctx, d)
						}
						cfg.Records = killableStore{cfg.Records, dead}
						cfg.Reached = func(at string) {
							if at != point {
								return
							}
							if !anybody.Swap(true) {
								dead.Store(true)
								dying <- name
							}
						}
					}
					c.Start(name)
				}
				c.Cut.Set(func(from, to string) bool {
					return (deaths[from] != nil && deaths[from].Load()) || (deaths[to] != nil && deaths[to].Load())
				})
				c.Completion("g")
				for i := range 9 {
					c.Create(c.Any(i), c.Spec(fmt.Sprintf("t%03d", i), systemtest.InGroup("g")), false)
				}
				c.Enable("g")
				systemtest.Settle(3 * time.Second)
				select {
				case name := <-dying:
					c.Kill(name, true)
				default:
					c.Fatal("nobody got there")
				}
				died := time.Now()
				got := c.WantCompletion("g", completion.PhaseDone)
				// The reports of the killed node are repeated when its shards are loaded.
				if after := time.Since(died); after > 10*time.Second {
					c.Errorf("done %v after the kill", after)
				}
				systemtest.Settle(time.Minute)
				if got.Completed != 9 || !slices.Equal(r.Distinct(), []string{got.State.TaskID}) {
					c.Errorf("group %+v, delivered %v", got, r.IDs())
				}
				keys, err := c.Records.List(c.Context(), "shards/", "", 1000)
				if err != nil {
					c.Fatal(err)
				}
				r.Mu.Lock()
				for _, d := range r.Deliveries {
					if string(d.Body) != string(r.Deliveries[0].Body) || !strings.Contains(string(d.Body), `"Completed":9`) {
						c.Errorf("told %s, at first %s", d.Body, r.Deliveries[0].Body)
					}
				}
				r.Mu.Unlock()
				if tasks := slices.DeleteFunc(keys, func(key string) bool { return !strings.Contains(key, "/k/") }); len(tasks) != 1 {
					c.Errorf("tasks %v", tasks)
				}
			})
		})
	}
}

// TestCompletionKeepsMembers: members cannot be deleted while the group needs them.
func TestCompletionKeepsMembers(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 1, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		c.Completion("g")
		c.Completion("h")
		c.Create(c.Any(0), c.Spec("t", systemtest.InGroup("g")), true)
		c.Completed(c.Any(1), "t")
		if _, err := c.Any(2).Command(c.Context(), "t", transfer.Purge{}, ""); systemtest.CodeOf(err) != errcode.State {
			c.Errorf("deleted: %v", err)
		}
		c.Create(c.Any(0), c.Spec("u", systemtest.InGroup("g")), false)
		if _, err := c.Any(0).AddToCompletion(c.Context(), "h", []string{"u"}); systemtest.CodeOf(err) != errcode.State {
			c.Errorf("taken from another group: %v", err)
		}
		c.Enable("g")
		c.WantCompletion("g", completion.PhaseDone)
		if _, err := c.Any(2).Command(c.Context(), "t", transfer.Purge{}, ""); err != nil {
			c.Error(err)
		}
	})
}

// TestCompletionWaitsCheaply: a waiting group checks its members regularly, but not more and more
// often.
func TestCompletionWaitsCheaply(t *testing.T) {
	t.Parallel()
	systemtest.InThreeNodes(t, 4, func(c *systemtest.Cluster, _ *systemtest.Receiver) {
		c.Completion("g", func(s *completion.Spec) { s.StartOnEnable = false })
		c.Create(c.Any(0), c.Spec("idle", systemtest.InGroup("g")), false)
		c.Enable("g")
		systemtest.Settle(time.Minute)
		c.Mu.Lock()
		before := c.Calls["census"]
		c.Mu.Unlock()
		systemtest.Settle(time.Hour)
		c.Mu.Lock()
		defer c.Mu.Unlock()
		// Expect calls to two other nodes every 20 seconds, and a few that the group makes on its
		// own.
		if got := c.Calls["census"] - before; got < 300 || got > 420 {
			c.Errorf("%d calls in an hour", got)
		}
	})
}

// firingPoints are the steps between the end of a last member and the delivery of the task, in order.
var firingPoints = []string{
	groups.PointMemberRecorded,
	groups.PointMemberReported,
	groups.PointGroupDecided,
	groups.PointTaskCreated,
	groups.PointGroupTriggered,
	groups.PointAttemptBegun,
	groups.PointAttemptMade,
	groups.PointAttemptRecorded,
	groups.PointGroupEnded,
}
