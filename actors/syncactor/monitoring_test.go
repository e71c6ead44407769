package syncactor_test

import (
	"context"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"go.opentelemetry.io/otel/attribute"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/record"
	"godwit/actors/systemtest"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/link"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// syncMeter keeps the health of one sync, and counts successful runs.
type syncMeter struct {
	health    atomic.Pointer[syncs.Health]
	succeeded atomic.Int32
}

func (m *syncMeter) SyncHealth(_ string, health *syncs.Health) { m.health.Store(health) }

func (m *syncMeter) SyncRemoved(int64) {}

func (m *syncMeter) SyncEnded(status syncs.Status) {
	if status == syncs.StatusSucceeded {
		m.succeeded.Add(1)
	}
}

// writeLarge creates a sparse file that a transfer has to copy.
func (f *batchFixture) writeLarge() {
	f.Helper()
	f.write(f.from, "large", 1, 1)
	if err := os.Truncate(filepath.Join(f.from, "large000"), plan.LargeFile+1); err != nil {
		f.Fatal(err)
	}
}

func TestSyncIsOverdueWhenItsRunsFail(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		f := newBatchFixture(b, 0)
		m := &syncMeter{}
		b.Config = func(c *actors.Config) {
			c.Backends = f.backends
			c.SyncMeter = m
		}
		f.settings.Every = time.Minute
		sys := b.Node()
		f.runSync(sys, syncs.StatusSucceeded)
		systemtest.Settle(150 * time.Second)
		if h := m.health.Load(); m.succeeded.Load() != 3 || !h.Overdue.After(time.Now()) {
			b.Errorf("%d runs have succeeded, the health is %+v", m.succeeded.Load(), h)
		}
		if err := os.Remove(f.from); err != nil {
			b.Fatal(err)
		}
		systemtest.Settle(2 * time.Minute)
		if h := m.health.Load(); h.Overdue.IsZero() || h.Overdue.After(time.Now()) || h.LastStatus != syncs.StatusFailed {
			b.Errorf("the health is %+v at %v", h, time.Now())
		}
		f.wantNoTrace(sys)
		if h := m.health.Load(); h != nil {
			b.Errorf("a deleted sync has the health %+v", h)
		}
	})
}

func TestUnreadableSyncHasNoHealth(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		f := newBatchFixture(b, 0)
		m := &syncMeter{}
		b.Config = func(c *actors.Config) {
			c.Backends = f.backends
			c.SyncMeter = m
		}
		f.settings.Every = time.Minute
		f.runSync(b.Node(), syncs.StatusSucceeded)
		key := record.Address{Kind: record.KindSync, ID: "s"}.Key()
		rec, err := b.Records.Get(b.Context(), key)
		if err == nil {
			_, err = b.Records.CompareAndSwap(b.Context(), key, []byte("damaged"), rec.Version)
		}
		if err != nil {
			b.Fatal(err)
		}
		systemtest.Settle(2 * time.Minute)
		if h := m.health.Load(); h != nil {
			b.Errorf("the health is still %+v", h)
		}
	})
}

func TestOnlyTheOwnerReportsASync(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		f := newBatchFixture(c.Bubble, 0)
		f.settings.Every = 24 * time.Hour
		meters := map[string]*syncMeter{}
		start := func(name string) {
			meters[name] = &syncMeter{}
			c.Config = func(cfg *actors.Config) {
				cfg.Backends = f.backends
				cfg.SyncMeter = meters[name]
			}
			c.Start(name)
		}
		for _, name := range []string{"n1", "n2", "n3"} {
			start(name)
		}
		systemtest.Settle(5 * time.Second)
		f.runSync(c.Any(0), syncs.StatusSucceeded)
		ownerNow := func() string { return f.mustSync(c.Any(0).Syncs().Get(c.Context(), "s")).Node }
		want := *meters[ownerNow()].health.Load()
		if want.LastSuccess.IsZero() || want.LastStatus != syncs.StatusSucceeded {
			c.Fatalf("the health is %+v", want)
		}
		check := func(after string) {
			systemtest.Settle(time.Minute)
			var reporters []string
			for name, m := range meters { // before any request wakes the sync
				h := m.health.Load()
				if h == nil {
					continue
				}
				reporters = append(reporters, name)
				if !h.LastSuccess.Equal(want.LastSuccess) || h.LastStatus != want.LastStatus || !h.Deadline.Equal(want.Deadline) {
					c.Errorf("after %s, %s reports %+v, want %+v", after, name, h, want)
				}
			}
			if !slices.Equal(reporters, []string{ownerNow()}) {
				c.Errorf("after %s, %q report the sync of %s", after, reporters, ownerNow())
			}
		}
		first := ownerNow()
		c.Kill(first, true) // its shards stop without a handover, as after the loss of a lease
		check("a takeover")
		start(first)
		check("a restart and a handover")
		if ownerNow() != first {
			c.Error("the sync has not moved back")
		}
		if _, err := c.Any(0).Drain(c.Context(), first); err != nil {
			c.Fatal(err)
		}
		check("a drain")
		if ownerNow() == first {
			c.Error("the sync has stayed on a drained node")
		}
	})
}

func TestARunHasOneSpanAboveItsTransfers(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		f := newBatchFixture(b, 10<<10)
		f.write(f.from, "small", 2, 10)
		f.writeLarge()
		out := tracetest.NewInMemoryExporter()
		provider := sdk.NewTracerProvider(sdk.WithSyncer(out), sdk.WithIDGenerator(actors.SpanIDs{}))
		b.Config = func(c *actors.Config) {
			c.Backends = f.backends
			c.Tracer = provider.Tracer("test")
		}
		sys := b.Node()
		started := f.mustSync(f.startSync(sys)).Last().Started
		systemtest.Settle(5 * time.Second)
		sys.Abandon()
		sys = b.Node()
		systemtest.Settle(5 * time.Second)
		f.mustSync(sys.Syncs().Cancel(b.Context(), "s"))
		f.awaitRun(sys, syncs.StatusCanceled)

		spans := out.GetSpans()
		i := slices.IndexFunc(spans, func(s tracetest.SpanStub) bool { return s.Name == "sync" })
		if i < 0 || len(spans) != 3 {
			b.Fatalf("want a span for the run, and one for each owner of the transfer: %+v", spans)
		}
		run := spans[i]
		if !run.StartTime.Equal(started) ||
			!slices.Contains(run.Attributes, attribute.String("godwit.sync.status", "CANCELED")) ||
			!slices.Contains(run.Attributes, attribute.Int64("godwit.sync.files.new", 2)) {
			b.Errorf("the span of the run is %+v", run)
		}
		for _, s := range slices.Delete(spans, i, i+1) {
			if !s.Parent.WithRemote(false).Equal(run.SpanContext) {
				b.Errorf("%s is below %v, not below %v", s.Name, s.Parent, run.SpanContext)
			}
		}
	})
}

func TestLimitsOfASyncAreNamed(t *testing.T) {
	t.Parallel()
	oneRunning := func(_ *systemtest.Bubble, c *actors.Config) {
		c.Namespaces = &namespace.Fixed{{Name: namespace.Default, MaxRunning: 1}}
	}
	for name, c := range map[string]struct {
		limit func(*systemtest.Bubble, *actors.Config)
		large bool
		want  string
	}{
		"quota":            {oneRunning, false, "--max-running 1"},
		"quota, transfers": {oneRunning, true, "--max-running 1"},
		"slots":            {func(_ *systemtest.Bubble, c *actors.Config) { c.Slots = 1 }, false, "all slots"},
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
				slow := newBatchFixture(b, 1024)
				slow.settings.Name = "slow"
				slow.write(slow.from, "f", 1, 1<<20)
				f := newBatchFixture(b, 0)
				if c.large {
					f.writeLarge()
				} else {
					f.write(f.from, "f", 1, 10)
				}
				b.Config = func(cfg *actors.Config) {
					cfg.Backends = f.backends
					c.limit(b, cfg)
				}
				sys := b.Node()
				slow.mustSync(slow.startSync(sys))
				systemtest.Settle(time.Second)
				f.mustSync(f.startSync(sys))
				systemtest.Settle(2 * time.Second)
				b.WantLimit(sys.Syncs().SyncLimits(b.Context(), "s"), c.want)
				if limits := sys.Syncs().SyncLimits(b.Context(), "slow"); limits != nil {
					b.Errorf("the sync that runs has the limits %q", limits)
				}
			})
		})
	}
}

func TestSharedResourcesOfASyncAreNamed(t *testing.T) {
	t.Parallel()
	for want, limit := range map[string]func(*batchFixture, *actors.Config){
		"--memory-budget": func(f *batchFixture, c *actors.Config) {
			f.settings.Template.RateLimit = 1 << 20
			c.Buffers = backend.NewBufferPool(4 << 20)
		},
		"--total-rate 1K": func(f *batchFixture, c *actors.Config) { f.settings.Template.TotalRate = "1K" },
	} {
		t.Run(want, func(t *testing.T) {
			systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
				f := newBatchFixture(b, 0)
				f.write(f.from, "f", 12, 512<<10)
				b.Config = func(c *actors.Config) {
					c.Backends = f.backends
					limit(f, c)
				}
				sys := b.Node()
				f.mustSync(f.startSync(sys))
				systemtest.Settle(2 * time.Second)
				b.WantLimit(sys.Syncs().SyncLimits(b.Context(), "s"), want)
			})
		})
	}
}

// folderServer has one folder with eight files.
type folderServer struct{ *actorstest.Source }

func (s folderServer) List(context.Context, backend.Location, backend.ListOptions) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) {
		for _, name := range "abcdefgh" {
			if !yield(backend.Info{Path: string(name), Size: s.Content().Size}, nil) {
				return
			}
		}
	}
}

func TestLimitsOfAServerAreNamed(t *testing.T) {
	t.Parallel()
	busy := &errcode.Error{Code: errcode.StatusRetry, Status: 429, RetryAfter: time.Minute}
	for want, c := range map[string]struct {
		answer      actorstest.Answer
		connections int
		linkRate    string
	}{
		"waiting for a free connection to origin.example": {answer: actorstest.Answer{Rate: 64 << 10}, connections: 1},
		"origin.example asked to pause requests":          {answer: actorstest.Answer{Err: busy}},
		"network link lte":                                {linkRate: "1K"},
	} {
		t.Run(want, func(t *testing.T) {
			systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
				server := folderServer{actorstest.NewSource(t, 256<<10)}
				if c.linkRate == "" {
					server.Script = func(int, backend.Request) actorstest.Answer { return c.answer }
				}
				f := newBatchFixture(b, 0)
				f.settings.Template.Source = place.EndAt("ftp://origin.example/folder/")
				actorstest.UseSource(f.backends, server)
				b.Config = func(cfg *actors.Config) {
					cfg.Backends = f.backends
					cfg.HostRules = actorstest.HostConnections(c.connections)
					cfg.Links = admission.NewLinks()
					if c.linkRate != "" {
						b.SetLink(cfg.Links, link.Link{}, c.linkRate)
					}
				}
				sys := b.Node()
				f.mustSync(f.startSync(sys))
				systemtest.Settle(6 * time.Second) // the first file is copied alone
				b.WantLimit(sys.Syncs().SyncLimits(b.Context(), "s"), want)
			})
		})
	}
}
