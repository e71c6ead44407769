package systemtest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/internal/faulttest"
	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// endedCount is enough transfers for several writes of a page of summaries; maxUnsummarized is how
// many may be left without a summary.
const (
	endedCount      = 100
	maxUnsummarized = 32
)

// idsOnPage returns ids whose summaries share the first page, so that few transfers fill it.
func idsOnPage(n int) (ids []string) {
	for i := 0; len(ids) < n; i++ {
		if id := fmt.Sprint("e", i); record.ShardOf(id) < record.PageShards {
			ids = append(ids, id)
		}
	}
	return ids
}

// requestCounts counts the requests to the state store for records of shards and for summaries.
type requestCounts struct{ reads, writes, pageWrites atomic.Int32 }

func countRequests(b *Bubble) *requestCounts {
	n := &requestCounts{}
	b.Hook = faulttest.Optional(b.T, func(c storagetest.Call) storagetest.Fault {
		writes := c.Op == storagetest.OpCreate || c.Op == storagetest.OpSwap
		switch inShard := strings.HasPrefix(c.Name, "shards/"); {
		case inShard && c.Op == storagetest.OpGet:
			n.reads.Add(1)
			return storagetest.Fault{Delay: 50 * time.Millisecond}
		case inShard && writes:
			n.writes.Add(1)
		case writes && strings.HasPrefix(c.Name, record.EndedPrefix):
			n.pageWrites.Add(1)
		}
		return storagetest.Fault{}
	})
	return n
}

func storeOverNetwork(c *actors.Config) { c.StoreOverNetwork = true }

// withoutVersions is a store whose listings have no versions.
type withoutVersions struct{ storage.RecordStore }

func (s withoutVersions) ListVersions(ctx context.Context, prefix, after string, limit int) ([]storage.Listed, error) {
	listed, err := s.RecordStore.ListVersions(ctx, prefix, after, limit)
	for i := range listed {
		listed[i].Version = ""
	}
	return listed, err
}

// completeAll completes transfers and waits until their summaries are written.
func (b *Bubble) completeAll(sys *actors.System, ids []string, change ...func(*request.Spec)) {
	b.Helper()
	for _, id := range ids {
		b.Create(sys, b.Spec(id, change...), true)
	}
	Settle(time.Minute)
}

func (b *Bubble) wantCompleted(sys *actors.System, n int, complete bool) {
	b.Helper()
	sum, err := sys.Summary(b.Context())
	if err != nil || sum.Transfers["COMPLETED"] != n || sum.Complete != complete {
		b.Fatalf("summary %+v, %v; want %d completed, complete %v", sum, err, n, complete)
	}
}

func TestStartReadsNoEndedRecords(t *testing.T) {
	t.Parallel()
	for name, config := range map[string]func(*actors.Config){
		"over a network": storeOverNetwork,
		"in a folder":    func(*actors.Config) {},
		"for a command":  func(c *actors.Config) { c.OnDemand = true },
	} {
		t.Run(name, func(t *testing.T) { testStartReadsNoEndedRecords(t, config) })
	}
}

func testStartReadsNoEndedRecords(t *testing.T, config func(*actors.Config)) {
	InBubble(t, 1, func(b *Bubble) {
		counts := countRequests(b)
		ids := idsOnPage(endedCount)
		b.Config = func(c *actors.Config) {
			config(c)
			RareRenewals(c)
			c.Retention = time.Hour
		}
		sys := b.Node()
		b.completeAll(sys, ids)
		w := counts.writes.Load()
		p := counts.pageWrites.Load()
		if w != 3*endedCount || p > endedCount/maxUnsummarized {
			b.Errorf("%d writes of records and %d of summaries for %d transfers", w, p, endedCount)
		}
		if err := sys.Stop(b.Context()); err != nil {
			b.Fatal(err)
		}
		counts.reads.Store(0)
		sys = b.Node()
		b.wantCompleted(sys, endedCount, true)
		Settle(time.Minute)
		if counts.reads.Load() >= maxUnsummarized {
			b.Errorf("%d of %d ended records were read", counts.reads.Load(), endedCount)
		}
		for _, id := range ids {
			if _, created, err := sys.Create(b.Context(), b.Spec(id), true); created || err != nil {
				b.Fatalf("%s: created again %v, %v", id, created, err)
			}
			if page, err := sys.List(b.Context(), actors.Query{Destination: Dest(id), Limit: 2}); err != nil || len(page.Transfers) != 1 {
				b.Fatalf("%s: %d transfers to its destination, %v", id, len(page.Transfers), err)
			}
		}
		Settle(2 * time.Hour)
		if keys, _ := b.Records.List(b.Context(), "shards/", "", 10); len(keys) > 0 {
			b.Errorf("%v are kept after their retention", keys)
		}
	})
}

// TestSummarizedAreDeleted: a node deletes expired transfers although no request has concerned their shards.
func TestSummarizedAreDeleted(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		b.Config = func(c *actors.Config) {
			RareRenewals(c)
			c.Retention = time.Hour
		}
		sys := b.Node()
		b.completeAll(sys, idsOnPage(maxUnsummarized))
		if err := sys.Stop(b.Context()); err != nil {
			b.Fatal(err)
		}
		b.Node()
		for _, want := range []int{maxUnsummarized, 0} {
			Settle(50 * time.Minute)
			if keys, _ := b.Records.List(b.Context(), "shards/", "", 100); len(keys) != want {
				b.Errorf("%d records are kept, want %d", len(keys), want)
			}
		}
	})
}

// TestOutdatedSummaries has a node that writes no summaries, as in older versions, change ended
// records and then crash. The next node must find the records that have become unfinished again,
// despite their outdated summaries.
func TestOutdatedSummaries(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, versions := range []bool{true, false} {
		t.Run(fmt.Sprint("versions listed ", versions), func(t *testing.T) {
			InBubble(t, 2, func(b *Bubble) {
				counts := countRequests(b)
				ids := idsOnPage(endedCount + 1)
				failed := ids[0]
				reused := ids[1]
				deleted := ids[2]
				b.Config = storeOverNetwork
				sys := b.Node()
				b.Source.Script = func(int, backend.Request) actorstest.Answer {
					return actorstest.Answer{Err: &errcode.Error{Code: errcode.Mismatch}}
				}
				b.Create(sys, b.Spec(failed), true)
				Settle(time.Second)
				b.Want(sys, failed, transfer.PhaseFailed)
				b.Source.Script = nil
				b.completeAll(sys, ids[1:])
				sys.Abandon()

				b.Config = nil
				b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: 1} }
				sys = b.Node()
				b.Command(sys, failed, transfer.Retry{})
				b.Command(sys, deleted, transfer.Purge{})
				b.Command(sys, reused, transfer.Purge{})
				b.Create(sys, b.Spec(reused, func(s *request.Spec) { s.Destination.Place = place.Of(Dest("other")) }), true)
				sys.Abandon()
				Settle(time.Second)

				b.Source.Script = nil
				b.Config = func(c *actors.Config) {
					storeOverNetwork(c)
					if !versions {
						c.Records = withoutVersions{c.Records}
					}
				}
				counts.reads.Store(0)
				sys = b.Node()
				if sum, _ := sys.Summary(b.Context()); sum.Complete != versions || counts.reads.Load() > endedCount/2 {
					b.Errorf("ready after %d reads; counts are complete: %v", counts.reads.Load(), sum.Complete)
				}
				Settle(time.Minute) // without a request that concerns them
				b.CheckResult(failed)
				b.CheckResult("other")
				b.wantCompleted(sys, endedCount, true)
			})
		})
	}
}

func TestDamagedSummaries(t *testing.T) {
	t.Parallel()
	InBubble(t, 1, func(b *Bubble) {
		counts := countRequests(b)
		b.Config = storeOverNetwork
		sys := b.Node()
		b.completeAll(sys, idsOnPage(endedCount))
		page, err := b.Records.Get(b.Context(), record.EndedPrefix+"0")
		if err == nil {
			damaged := page.Body[:len(page.Body)-1] // a cut between two summaries would leave a valid page
			_, err = b.Records.CompareAndSwap(b.Context(), page.Key, damaged, page.Version)
		}
		if err != nil {
			b.Fatal(err)
		}
		for _, want := range []int32{endedCount, 0} { // the first start writes them again
			sys.Abandon()
			counts.reads.Store(0)
			sys = b.Node()
			b.wantCompleted(sys, endedCount, true)
			Settle(time.Minute)
			if counts.reads.Load() < want || counts.reads.Load() >= want+maxUnsummarized {
				b.Errorf("%d records were read, want %d", counts.reads.Load(), want)
			}
		}
	})
}

// TestTakeoverReadsNoEndedRecords checks that a node that takes over shards reads no ended records,
// including those of completion groups and tasks.
func TestTakeoverReadsNoEndedRecords(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 1, 0, func(c *Cluster) {
		c.WithReceiver()
		with := c.Config
		counts := countRequests(c.Bubble)
		c.Config = func(cfg *actors.Config) {
			with(cfg)
			storeOverNetwork(cfg)
		}
		ids := idsOnPage(endedCount)
		c.Start("n1")
		const groupCount = 5 // their tasks are on other pages
		for _, id := range ids[:groupCount] {
			c.Fired(id, 1)
		}
		for _, id := range ids {
			c.Create(c.Any(0), c.Spec(id), true)
			if err := groups.CreateTask(c.Context(), c.Any(0).Internals().Router, actorstest.Sealer{}, &task.State{ID: id, Spec: task.Spec{Kind: task.Notification, Text: "done", Channel: "ops"}}); err != nil {
				c.Fatal(err)
			}
		}
		Settle(time.Minute)
		counts.reads.Store(0)
		c.Start("n2")
		Settle(10 * time.Second)
		c.Kill("n1", true)
		Settle(20 * time.Second)
		c.wantCompleted(c.Any(0), endedCount+groupCount, true)
		if n := counts.reads.Load(); n >= maxUnsummarized+3*groupCount {
			c.Errorf("%d records were read", n)
		}
		if tasks, _, err := c.Any(0).Internals().Lister.Entities(c.Context(), entity.Query{Kind: record.KindTask, Limit: 2 * endedCount}); len(tasks) != endedCount+groupCount {
			c.Errorf("%d tasks are listed, %v", len(tasks), err)
		}
		if got := c.GetCompletion(ids[0]).State.Phase; !got.Ended() {
			c.Errorf("the completion group is %s", got)
		}
		if got := c.GetTask(ids[0]); got.Phase != task.PhaseSucceeded {
			c.Errorf("the task is %s", got.Phase)
		}
	})
}

// TestListOfLostNodeUsesSummaries pages through transfers for which no node responds.
func TestListOfLostNodeUsesSummaries(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	InCluster(t, 1, 0, func(c *Cluster) {
		counts := countRequests(c.Bubble)
		ids := idsOnPage(2 * endedCount)
		c.Config = storeOverNetwork
		c.Start("n1")
		c.completeAll(c.Any(0), ids)
		c.Start("n2")
		Settle(10 * time.Second)
		c.Cut.Set(func(string, string) bool { return true })
		counts.reads.Store(0)
		page, err := c.Any(0).List(c.Context(), actors.Query{Destination: Dest(ids[0]), Limit: 5})
		if err != nil || len(page.Transfers) != 1 || counts.reads.Load() > maxUnsummarized {
			c.Fatalf("%d transfers after %d reads, %v", len(page.Transfers), counts.reads.Load(), err)
		}
		var got []string
		for next := new(index.Cursor); next != nil; next = page.Next {
			if page, err = c.Any(0).List(c.Context(), actors.Query{Order: index.ByID, After: *next, Limit: 40}); err != nil {
				c.Fatal(err)
			}
			for _, view := range page.Transfers {
				got = append(got, view.State.Spec.ID)
			}
		}
		slices.Sort(ids)
		if !slices.Equal(got, ids) {
			c.Errorf("listed %v, want %v", got, ids)
		}
	})
}

// TestProgressWritesToRemoteStore: a download to a file writes its record every ten seconds.
func TestProgressWritesToRemoteStore(t *testing.T) {
	t.Parallel()
	InBubble(t, 120, func(b *Bubble) {
		counts := countRequests(b)
		b.Config = storeOverNetwork
		b.Source.Script = func(int, backend.Request) actorstest.Answer { return actorstest.Answer{Rate: PartSize} }
		sys := b.Node()
		b.Create(sys, b.Spec("a", OneConnection), true)
		Settle(5 * time.Second)
		counts.writes.Store(0)
		Settle(100 * time.Second)
		if counts.writes.Load() < 9 || counts.writes.Load() > 10 {
			b.Errorf("%d writes in 100 s", counts.writes.Load())
		}
		b.Completed(sys, "a")
	})
}
