package admission

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/cluster/placement"
	"godwit/internal/hostgate"
	"godwit/internal/retry"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
)

const limitedHost = "example.org"

// limitedCluster runs the slots actors and host limiters of three nodes and records the requests to limitedHost. The
// first node is the host's coordinator.
type limitedCluster struct {
	*testing.T
	root     *actor.RootContext
	members  []placement.Member
	slots    map[string]*actor.PID
	limiters []*hostgate.Gates
	rules    atomic.Pointer[hostlimit.Rules]
	// isolated names a node whose messages are dropped. outdated strips the configured limits from leases.
	isolated atomic.Value
	outdated atomic.Bool
	// own holds the job's own limits.
	own     hostlimit.Limits
	senders sync.WaitGroup

	mu             sync.Mutex
	began          []time.Time
	byNode         [3]int
	open, mostOpen int
}

func inLimitedCluster(t *testing.T, stated hostlimit.Limits, test func(*limitedCluster)) {
	synctest.Test(t, func(t *testing.T) {
		system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
		c := &limitedCluster{T: t, root: system.Root, slots: map[string]*actor.PID{}}
		c.state(stated)
		for i := range 3 {
			c.members = append(c.members, placement.Member{Name: fmt.Sprint("n", i), State: placement.Alive})
		}
		for placement.OwnerOfKey(c.members, limitedHost) != c.members[0].Name {
			c.members = append(c.members[1:], c.members[0])
		}
		for _, m := range c.members {
			c.start(m.Name)
		}
		defer func() {
			for _, pid := range c.slots {
				_ = c.root.StopFuture(pid).Wait()
			}
			system.Shutdown()
			time.Sleep(10 * time.Second) // wait for protoactor's goroutines to exit
		}()
		c.gossip()
		time.Sleep(2 * leaseTTL)
		test(c)
	})
}

func (c *limitedCluster) state(limits hostlimit.Limits) {
	rules, err := hostlimit.NewRules(limits, nil)
	if err != nil {
		c.Fatal(err)
	}
	c.rules.Store(rules)
}

func (c *limitedCluster) start(name string) {
	cfg := Config{Node: name, Slots: 8, HostRules: c.rules.Load, Limiters: hostgate.New()}
	cfg.Namespaces = namespace.Fixed{{Name: "heavy", Weight: 3}}
	cfg.Ask = func(ctx context.Context, to placement.Member, call *clusterpb.HostLimitCall) (*clusterpb.HostLimitResult, error) {
		if c.separated(name, to.Name) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		response, err := c.root.RequestFuture(c.slots[to.Name], &LeaseRequest{From: name, Call: call}, time.Second).Result()
		time.Sleep(5 * time.Millisecond)
		result, _ := response.(*clusterpb.HostLimitResult)
		for i, l := range result.GetLeases() {
			if c.outdated.Load() {
				result.Leases[i] = &clusterpb.HostLease{Host: l.GetHost(), Connections: hostlimit.ServerConnections}
			}
		}
		return result, err
	}
	c.limiters = append(c.limiters, cfg.Limiters)
	c.slots[name] = c.root.Spawn(actor.PropsFromProducer(NewSlots(cfg)))
}

func (c *limitedCluster) separated(a, b string) bool {
	return (c.isolated.Load() == a) != (c.isolated.Load() == b)
}

// gossip notifies each node of the nodes it can reach.
func (c *limitedCluster) gossip() {
	for name, pid := range c.slots {
		members := slices.Clone(c.members)
		for i := range members {
			if c.separated(name, members[i].Name) {
				members[i].State = placement.Dead
			}
		}
		c.root.Send(pid, &placement.Topology{Members: members})
	}
}

// send sends requests from a node for the given duration, as fast as the host limiter allows.
func (c *limitedCluster) send(node int, ns string, d time.Duration, outcome hostlimit.Outcome) {
	for worker := range 8 {
		c.senders.Go(func() {
			ctx, cancel := context.WithTimeout(c.Context(), d)
			defer cancel()
			ctx = c.limiters[node].Context(ctx, hostgate.Call{Host: limitedHost, Login: hostgate.Login{Namespace: ns}})
			ctx = hostgate.WithLimits(ctx, "work", c.own)
			for ctx.Err() == nil {
				pass, err := hostgate.Enter(ctx, hostgate.Request{Subject: fmt.Sprint(worker)})
				if err != nil {
					return
				}
				c.serve(ctx, node)
				pass.Report(outcome)
				pass.Leave()
			}
		})
	}
}

func (c *limitedCluster) serve(ctx context.Context, node int) {
	c.mu.Lock()
	c.began = append(c.began, time.Now())
	c.byNode[node]++
	c.open++
	c.mostOpen = max(c.mostOpen, c.open)
	c.mu.Unlock()
	_ = retry.Sleep(ctx, 200*time.Millisecond)
	c.mu.Lock()
	c.open--
	c.mu.Unlock()
}

// keptTo waits for the senders and checks that the host's limits were never exceeded.
func (c *limitedCluster) keptTo(limits hostlimit.Limits) {
	c.Helper()
	c.senders.Wait()
	if limits.Connections > 0 && c.mostOpen > limits.Connections {
		c.Errorf("%d requests were open at a time, want at most %d", c.mostOpen, limits.Connections)
	}
	n := max(1, int(limits.RequestRate))
	for i := n; i < len(c.began) && limits.RequestRate > 0; i++ {
		if took := c.began[i].Sub(c.began[i-n]); took.Seconds() < float64(n)/limits.RequestRate {
			c.Fatalf("%d requests in %v at %v, want at most %v per second", n+1, took, c.began[i].Sub(c.began[0]), limits.RequestRate)
		}
	}
}

func TestHostLimitsEnforcedUnderChangingLoad(t *testing.T) {
	speedtest.Slow(t)
	for _, limits := range []hostlimit.Limits{{RequestRate: 20}, {RequestRate: 0.5}, {Connections: 4}, {Connections: 1, RequestRate: 2}} {
		inLimitedCluster(t, limits, func(c *limitedCluster) {
			random := rand.New(rand.NewPCG(seedtest.Seed(), 0))
			for range 30 {
				c.send(random.IntN(3), namespace.Default, time.Duration(random.IntN(8000))*time.Millisecond, hostlimit.Served)
				time.Sleep(time.Duration(random.IntN(4000)) * time.Millisecond)
			}
			c.keptTo(limits)
		})
	}
}

func TestHostLimitsAreSharedByAllNodes(t *testing.T) {
	speedtest.Slow(t)
	for name, test := range map[string]struct {
		ofHost, ofWork hostlimit.Limits
		// least is the minimum number of requests per minute.
		least int
	}{
		"rate":                         {ofHost: hostlimit.Limits{RequestRate: 20}, least: 1100},
		"fewer requests than nodes":    {ofHost: hostlimit.Limits{RequestRate: 1}, least: 40},
		"fewer connections than nodes": {ofHost: hostlimit.Limits{Connections: 1}, least: 200},
		"rate of the work":             {ofWork: hostlimit.Limits{RequestRate: 10}, least: 530},
		"connections of the work":      {ofWork: hostlimit.Limits{Connections: 3}, least: 850},
	} {
		inLimitedCluster(t, test.ofHost, func(c *limitedCluster) {
			c.own = test.ofWork
			for node := range 3 {
				c.send(node, namespace.Default, time.Minute, hostlimit.Served)
			}
			c.keptTo(test.ofHost.Lower(test.ofWork))
			if len(c.began) < test.least || slices.Min(c.byNode[:]) < test.least/5 {
				c.Errorf("%s: the nodes sent %v requests, want similar parts of at least %d", name, c.byNode, test.least)
			}
		})
	}
}

func TestPartitionedNodeStaysWithinItsShare(t *testing.T) {
	speedtest.Slow(t)
	for _, limits := range []hostlimit.Limits{{RequestRate: 15}, {Connections: 3}} {
		for isolated := range 3 {
			inLimitedCluster(t, limits, func(c *limitedCluster) {
				c.send(1, namespace.Default, time.Minute, hostlimit.Served) // node 1 leases the whole limit
				time.Sleep(10 * time.Second)
				c.isolated.Store(c.members[isolated].Name)
				c.send(0, namespace.Default, 30*time.Second, hostlimit.Served)
				c.send(2, namespace.Default, 30*time.Second, hostlimit.Served)
				time.Sleep(3 * time.Second)
				c.gossip()
				time.Sleep(27 * time.Second)
				c.isolated.Store("")
				c.gossip()
				c.keptTo(limits)
				if slices.Min(c.byNode[:]) < 75 {
					c.Errorf("%v without node %d: the nodes sent %v requests, want at least 75 each", limits, isolated, c.byNode)
				}
			})
		}
	}
}

func TestRateIsSharedByNamespaceWeightAcrossNodes(t *testing.T) {
	inLimitedCluster(t, hostlimit.Limits{RequestRate: 16}, func(c *limitedCluster) {
		c.send(0, "heavy", time.Minute, hostlimit.Served)
		c.send(1, namespace.Default, time.Minute, hostlimit.Served)
		c.send(2, namespace.Default, time.Minute, hostlimit.Served)
		c.senders.Wait()
		if part := float64(c.byNode[0]) / float64(len(c.began)); part < 0.68 || part > 0.8 {
			c.Errorf("the nodes sent %v requests, want three quarters from the first", c.byNode)
		}
	})
}

func TestThrottlingPropagatesToOtherNodes(t *testing.T) {
	inLimitedCluster(t, hostlimit.Limits{}, func(c *limitedCluster) {
		c.send(1, "heavy", time.Second, hostlimit.TooManyRequests)
		c.send(2, "heavy", 2*time.Second, hostlimit.Served)
		c.send(2, namespace.Default, 2*time.Second, hostlimit.Served)
		c.senders.Wait()
		for _, login := range c.limiters[2].UsageOf(limitedHost).Logins {
			if slowed := login.Learned.RequestRate > 0; slowed != (login.Namespace == "heavy") {
				c.Errorf("the namespace %s keeps to %v, want limits only for the one that was refused", login.Namespace, login.Learned)
			}
		}
	})
}

func TestHostLimitsEnforcedWithOutdatedCoordinator(t *testing.T) {
	limits := hostlimit.Limits{Connections: 3, RequestRate: 6}
	inLimitedCluster(t, limits, func(c *limitedCluster) {
		c.outdated.Store(true)
		c.send(1, namespace.Default, 10*time.Second, hostlimit.Served)
		c.keptTo(hostlimit.Limits{Connections: 1, RequestRate: 2})
		if len(c.began) < 18 {
			c.Errorf("the node sent %d requests, want at least 18", len(c.began))
		}
	})
}

func TestNewRulesApplyToRunningJobs(t *testing.T) {
	inLimitedCluster(t, hostlimit.Limits{RequestRate: 30}, func(c *limitedCluster) {
		for node := range 3 {
			c.send(node, namespace.Default, 15*time.Second, hostlimit.Served)
		}
		time.Sleep(5 * time.Second)
		lower := hostlimit.Limits{RequestRate: 6}
		c.state(lower)
		time.Sleep(2 * renewInterval)
		c.mu.Lock()
		c.began = nil
		c.mu.Unlock()
		c.keptTo(lower)
	})
}

func TestNodeConnectionLimit(t *testing.T) {
	for _, test := range []struct {
		hosts             []string
		memory, openFiles int64
		want              int
	}{
		{[]string{"example.org"}, 256 << 20, 4096, 8},
		{[]string{"s3://lake"}, 256 << 20, 4096, 256},
		{[]string{localDisks}, 256 << 20, 0, 256},
		{[]string{"s3://lake"}, 16 << 20, 4096, 64},
		{[]string{"s3://lake"}, 256 << 20, 256, 32},
		{[]string{"s3://a", "s3://b", "gs://c", "az://d"}, 256 << 20, 4096, 128},
	} {
		s := newScheduler(8, hostlimit.ServerConnections)
		s.nodes = 4
		s.nodeConnections = NodeConnections(test.memory, test.openFiles)
		for _, host := range test.hosts {
			s.add(newRequest("job "+host, func(r *Request) { r.Host = host }))
		}
		s.admit(at(0))
		if got := s.limit(s.host(test.hosts[0]), at(0)); got != test.want {
			t.Errorf("%+v: one of four nodes may open %d connections", test, got)
		}
	}
}

func TestJobLimitIsReportedOnlyToItsNamespace(t *testing.T) {
	inLimitedCluster(t, hostlimit.Limits{RequestRate: 30}, func(c *limitedCluster) {
		c.own = hostlimit.Limits{RequestRate: 2}
		c.send(1, "heavy", 2*time.Second, hostlimit.Served)
		time.Sleep(time.Second)
		for ns, want := range map[string]string{"heavy": "the request rate limit for example.org (--request-rate 2)", namespace.Default: ""} {
			if got := DescribeLimiter(c.limiters[1], c.rules.Load(), limitedHost, ns); got != want {
				c.Errorf("the namespace %s waits for %q, want %q", ns, got, want)
			}
		}
		c.senders.Wait()
	})
}

func TestRateLimitEnforcedAfterCoordinatorFailure(t *testing.T) {
	stated := hostlimit.Limits{RequestRate: 4}
	c := &coordinator{self: "a", hostConnections: 32, limits: map[string]*hostLimit{}}
	members := []placement.Member{{Name: "a", State: placement.Alive}, {Name: "b", State: placement.Dead, Gone: true}}
	c.setTopology(&placement.Topology{Members: members}, at(0))
	for second, want := range []float64{2, 4} {
		d := demand{host: limitedHost, jobs: 1, configured: stated, rate: 2, wantedRate: 9}
		if got := c.lease("a", []demand{d}, at(second))[0].rate; got != want {
			t.Errorf("after %d s the rate is %v, want %v", second, got, want)
		}
	}
}

func TestRateLimitEnforcedAfterNodeRestart(t *testing.T) {
	c := &coordinator{self: "a", hostConnections: 32, limits: map[string]*hostLimit{}}
	for _, step := range []struct {
		incarnation string
		second      int
		want        float64
	}{{"first", 0, 4}, {"second", 1, 0}, {"second", 2, 4}} {
		member := placement.Member{Name: "a", Incarnation: step.incarnation, State: placement.Alive}
		c.setTopology(&placement.Topology{Members: []placement.Member{member}}, at(step.second))
		d := demand{host: limitedHost, jobs: 1, configured: hostlimit.Limits{RequestRate: 4}, wantedRate: 9}
		if got := c.lease("a", []demand{d}, at(step.second))[0].rate; got != step.want {
			t.Errorf("after %d s the rate is %v, want %v", step.second, got, step.want)
		}
	}
}
