package admission

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"godwit/cluster/placement"
	"godwit/internal/speedtest"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// simulation drives a scheduler like the slots actor does, with simulated jobs.
type simulation struct {
	*scheduler
	now    time.Time
	random *rand.Rand
	jobs   map[string]*simulatedJob
	// seconds is the total run time per namespace, and preempted counts preemptions.
	seconds   map[string]float64
	preempted map[string]int
}

// simulatedJob describes a job whose run time is random, with duration as the mean.
type simulatedJob struct {
	host        string
	priority    request.Priority
	duration    time.Duration
	resumable   bool
	connections int
}

func simulate(slots, hostConnections int, settings ...namespace.Settings) *simulation {
	s := &simulation{
		scheduler: newScheduler(slots, hostConnections), now: epoch, random: rand.New(rand.NewPCG(1, 2)),
		jobs: map[string]*simulatedJob{}, seconds: map[string]float64{}, preempted: map[string]int{},
	}
	s.namespaces = namespace.Fixed(settings)
	return s
}

func (s *simulation) submit(ns string, n int, job simulatedJob) {
	for range n {
		id := namespace.Qualify(ns, fmt.Sprint(len(s.jobs)))
		own := job
		own.duration = job.duration/2 + time.Duration(s.random.Int64N(int64(job.duration)))
		s.jobs[id] = &own
		s.request(id)
	}
}

func (s *simulation) request(id string) {
	job := s.jobs[id]
	s.add(Request{ID: id, ReplyTo: shardPID(1), Host: job.host, Priority: job.priority, Rank: request.Rank(job.priority, s.now)})
}

func (s *simulation) settle() {
	for again := true; again; {
		again = len(s.admit(s.now)) > 0
		for id := range s.running {
			if change := s.connectionsChanged(id, s.now); change != nil {
				s.onConnectionsClosed(change, s.now)
				again = true
			}
		}
	}
	s.checker.Step(s.recount)
}

// run advances time in ticks. Jobs finish one at a time, as they do on a real node.
func (s *simulation) run(d time.Duration) {
	for end := s.now.Add(d); s.now.Before(end); {
		s.settle()
		s.now = s.now.Add(tickInterval)
		for _, id := range slices.Sorted(maps.Keys(s.running)) {
			job := s.jobs[id]
			s.seconds[namespace.Of(id)] += tickInterval.Seconds()
			job.duration -= tickInterval
			if job.duration <= 0 {
				s.remove(id)
				s.settle()
				continue
			}
			s.setProgress(&Progress{ID: id, Priority: job.priority, Resumable: job.resumable, Left: job.duration, Connections: job.connections})
		}
		for _, g := range slices.Concat(s.preempt(s.now), s.reclaim(s.now)) {
			s.preempted[g.ns.name]++
			s.remove(g.ID)
			s.settle()
			s.request(g.ID)
		}
		s.unblockAll(s.now)
	}
	s.settle()
}

// want checks the running jobs by namespace.
func (s *simulation) want(t *testing.T, want map[string]int) {
	t.Helper()
	got := map[string]int{}
	for id := range s.running {
		got[namespace.Of(id)]++
	}
	if !maps.Equal(got, want) {
		t.Fatalf("after %v, the running jobs are %v, want %v", s.now.Sub(epoch), got, want)
	}
}

var (
	short = simulatedJob{host: "h", duration: time.Second}
	long  = simulatedJob{host: "h", duration: 10 * time.Hour, resumable: true}
)

// limits holds the slot and connection limits for a node that is constrained by slots, by connections, or by both.
var limits = map[string]func(n int) (slots, connections int){
	"slots":       func(n int) (int, int) { return n, 100 },
	"connections": func(n int) (int, int) { return 100, n },
	"both":        func(n int) (int, int) { return n, n },
}

func TestSharesMatchWeightsOverTime(t *testing.T) {
	speedtest.Slow(t)
	for name, limit := range limits {
		for _, n := range []int{1, 2, 5, 10, 32} {
			slots, connections := limit(n)
			s := simulate(slots, connections, namespace.Settings{Name: "a", Weight: 2})
			s.submit("b", 60*n, short)
			s.run(5 * time.Second)
			clear(s.seconds)
			s.submit("a", 60*n, short)
			s.run(time.Minute)
			if ratio := s.seconds["a"] / s.seconds["b"]; math.Abs(ratio-2) > 0.2 {
				t.Errorf("%d %s: the ratio is %.2f, want 2", n, name, ratio)
			}
			if used := s.seconds["a"] + s.seconds["b"]; used < 59.9*float64(n) {
				t.Errorf("%d %s: only %.0f seconds were used", n, name, used)
			}
		}
	}
}

func TestBacklogDoesNotStarveOtherNamespace(t *testing.T) {
	speedtest.Slow(t)
	s := simulate(32, 32, namespace.Settings{Name: "a", Weight: 100})
	s.submit("a", 100_000, simulatedJob{host: "h", duration: time.Second, priority: request.PriorityHigh})
	s.run(2 * time.Second)
	s.submit("b", 1, simulatedJob{host: "h", duration: time.Hour, priority: request.PriorityLow})
	s.run(2 * tickInterval)
	s.want(t, map[string]int{"a": 31, "b": 1})
	s.run(3 * time.Second)
	if len(s.preempted) > 0 {
		t.Errorf("preempted %v: priority counts only within a namespace", s.preempted)
	}
}

func TestBorrowedSharesAreReclaimed(t *testing.T) {
	for name, limit := range limits {
		t.Run(name, func(t *testing.T) {
			slots, connections := limit(12)
			s := simulate(slots, connections, namespace.Settings{Name: "b", Weight: 2})
			s.submit("a", 20, long)
			s.run(time.Second)
			s.submit("b", 20, long)
			s.run(reclaimAfter)
			s.want(t, map[string]int{"a": 12})
			s.run(3 * time.Second)
			s.want(t, map[string]int{"a": 4, "b": 8})
			s.run(2 * reclaimAfter)
			if want := map[string]int{"a": 8}; !maps.Equal(s.preempted, want) {
				t.Errorf("preempted %v, want %v", s.preempted, want)
			}
		})
	}
}

func TestReclaimPreemptsOnlyResumableJobs(t *testing.T) {
	s := simulate(6, 6)
	s.submit("a", 5, simulatedJob{host: "h", duration: 10 * time.Hour})
	s.submit("a", 1, long)
	s.run(time.Second)
	s.submit("b", 6, long)
	s.run(3 * reclaimAfter)
	s.want(t, map[string]int{"a": 5, "b": 1})
}

func TestNamespacesShareSingleSlotRoundRobin(t *testing.T) {
	s := simulate(1, 1)
	s.submit("a", 1, long)
	s.run(time.Second)
	s.submit("b", 1, long)
	for _, ns := range []string{"b", "a", "b"} {
		s.run(reclaimAfter + time.Second)
		s.want(t, map[string]int{ns: 1})
	}
}

// A batch of a sync has one slot, and copies a file over each of its connections.
func TestMultiConnectionJobGetsFullNamespaceShare(t *testing.T) {
	for name, other := range map[string]simulatedJob{"short": short, "long": long} {
		s := simulate(32, 30, namespace.Settings{Name: "b", Weight: 2})
		s.submit("a", 2000, other)
		s.run(time.Second)
		s.submit("b", 2, simulatedJob{host: "h", duration: 10 * time.Hour, connections: 100})
		s.run(reclaimAfter + 10*time.Second)
		a := s.byNamespace["a"].hosts["h"].open
		b := s.byNamespace["b"].hosts["h"].open
		if a != 10 || b != 20 {
			t.Errorf("beside %s jobs: the connections are divided %d:%d, want 10:20", name, a, b)
		}
	}
}

func TestQuotaLimitsRunningJobs(t *testing.T) {
	s := simulate(8, 8, namespace.Settings{Name: "a", MaxRunning: 2})
	s.submit("a", 10, long)
	s.submit("b", 10, long)
	s.run(2 * reclaimAfter)
	s.want(t, map[string]int{"a": 2, "b": 6})
	for id, want := range map[string]string{
		"_a.9":  "namespace a has reached its limit on running transfers (--max-running 2)",
		"_b.19": "all slots on this node are in use; namespace b is using 6 of 8, shared with other namespaces (weight 1)",
	} {
		if got := s.explain(id, s.now); got != want {
			t.Errorf("%s waits because %q, want %q", id, got, want)
		}
	}
	if load, _ := s.load(func(placement.Work) bool { return true }); load.Waiting != 4 {
		t.Errorf("the load has %d waiting jobs, want the 4 that a free slot would help", load.Waiting)
	}
	s.submit("a", 1, simulatedJob{host: "h", duration: time.Hour, priority: request.PriorityHigh})
	s.namespaces = namespace.Fixed{{Name: "a", MaxRunning: 3}}
	s.run(reclaimAfter + time.Second)
	s.want(t, map[string]int{"a": 3, "b": 5})
}

func TestHighPriorityPreemptsWithinQuota(t *testing.T) {
	s := simulate(8, 8, namespace.Settings{Name: "a", MaxRunning: 1})
	low := long
	low.priority = request.PriorityLow
	s.submit("a", 1, low)
	s.run(time.Second)
	s.submit("b", 1, low)
	s.submit("a", 1, simulatedJob{host: "h", duration: time.Hour, priority: request.PriorityHigh})
	s.run(2 * time.Second)
	if want := map[string]int{"a": 1}; !maps.Equal(s.preempted, want) || s.running["_a.2"] == nil {
		t.Errorf("preempted %v, want %v for the job of high priority", s.preempted, want)
	}
}

// TestNamespaceProperties checks under random requests and settings that no job starts above a quota,
// that no job waits needlessly, and that nothing is left when all jobs have ended.
func TestNamespaceProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newScheduler(rapid.IntRange(1, 6).Draw(t, "slots"), rapid.IntRange(1, 3).Draw(t, "connections"))
		settings := namespace.Fixed{{Name: "a"}, {Name: "b"}, {Name: namespace.Default}}
		s.namespaces = settings
		id := rapid.Custom(func(t *rapid.T) string {
			return namespace.Qualify(rapid.SampledFrom(settings).Draw(t, "namespace").Name, fmt.Sprint(rapid.IntRange(0, 4).Draw(t, "id")))
		})
		inUse := func(id string) (n int, full bool) {
			for other := range s.running {
				if namespace.Of(other) == namespace.Of(id) {
					n++
				}
			}
			own, _ := settings.Lookup(namespace.Of(id))
			return n - own.MaxRunning, own.MaxRunning > 0 && n >= own.MaxRunning
		}
		t.Repeat(map[string]func(*rapid.T){
			"request": func(t *rapid.T) {
				s.add(Request{ID: id.Draw(t, "id"), ReplyTo: shardPID(1), Host: rapid.SampledFrom([]string{"x", "y", "z"}).Draw(t, "host")})
			},
			"":        func(*rapid.T) { s.checker.Step(s.recount) },
			"release": func(t *rapid.T) { s.remove(id.Draw(t, "id")) },
			"set": func(t *rapid.T) {
				one := &settings[rapid.IntRange(0, 2).Draw(t, "namespace")]
				one.Weight = rapid.IntRange(0, 3).Draw(t, "weight")
				one.MaxRunning = rapid.IntRange(0, 2).Draw(t, "quota")
			},
			"admit": func(t *rapid.T) {
				for _, r := range s.admit(epoch) {
					if above, full := inUse(r.ID); full && above > 0 {
						t.Fatalf("%s was started above the quota", r.ID)
					}
				}
				for id, e := range s.byID {
					if _, full := inUse(id); !full && len(s.running) < s.slots && e.host.running < s.hostConnections {
						t.Fatalf("%s waits needlessly: %s", id, s.explain(id, epoch))
					}
				}
			},
		})
		for _, id := range slices.Concat(slices.Collect(maps.Keys(s.byID)), slices.Collect(maps.Keys(s.running))) {
			s.remove(id)
		}
		if len(s.byNamespace)+len(s.waiting.of)+s.countBlocked() > 0 {
			t.Fatalf("namespaces are left: %v", s.byNamespace)
		}
	})
}

// TestQuotaShares checks that a quota is divided without a remainder, and that every node gets a turn.
func TestQuotaShares(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		quota := rapid.IntRange(1, 40).Draw(t, "quota")
		jobs := rapid.SliceOfN(rapid.IntRange(1, 30), 1, 5).Draw(t, "jobs")
		l := newHostLimit(epoch)
		total := 0
		for i, n := range jobs {
			l.nodes[strings.Repeat("n", i+1)] = &nodeUse{jobs: n}
			total += n
		}
		served := map[string]bool{}
		for turn := range jobs {
			leased := 0
			used := 0
			for name, use := range l.nodes {
				share := l.quotaShare(name, quota, 5, epoch.Add(time.Duration(turn)*quotaRotation))
				leased += share
				used += min(share, use.jobs)
				served[name] = served[name] || share > 0
			}
			if leased > quota || used != min(quota, total) {
				t.Fatalf("%d slots are leased and %d used", leased, used)
			}
		}
		if slices.Contains(slices.Collect(maps.Values(served)), false) {
			t.Fatalf("a node never gets a slot: %v", served)
		}
	})
}
