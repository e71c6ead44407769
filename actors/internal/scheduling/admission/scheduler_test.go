package admission

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"pgregory.net/rapid"

	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func at(seconds int) time.Time { return epoch.Add(time.Duration(seconds) * time.Second) }

func shardPID(n int) *actor.PID { return &actor.PID{Id: fmt.Sprint("s", n)} }

// newRequest returns a Request with defaults.
func newRequest(id string, change ...func(*Request)) Request {
	w := Request{ID: id, ReplyTo: shardPID(1), Rank: epoch, Host: "h"}
	for _, c := range change {
		c(&w)
	}
	return w
}

func idsOf(ws []Request) []string {
	out := []string{}
	for _, w := range ws {
		out = append(out, w.ID)
	}
	return out
}

func TestSchedulerOrder(t *testing.T) {
	a := newScheduler(10, 10)
	a.add(newRequest("young", func(w *Request) { w.Rank = at(5) }))
	a.add(newRequest("last", func(w *Request) { w.Rank = at(500) }))
	a.add(newRequest("begun", func(w *Request) {
		w.Rank = at(600)
		w.Started = true
	}))
	a.add(newRequest("b"))
	a.add(newRequest("a"))
	a.add(newRequest("first", func(w *Request) { w.Rank = at(-500) }))
	got := idsOf(a.admit(at(10)))
	want := []string{"begun", "first", "a", "b", "young", "last"}
	if !slices.Equal(got, want) {
		t.Errorf("admitted %v, want %v", got, want)
	}
}

func TestSchedulerNotBefore(t *testing.T) {
	a := newScheduler(10, 10)
	a.add(newRequest("later", func(w *Request) { w.NotBefore = at(30) }))
	a.add(newRequest("soon", func(w *Request) { w.NotBefore = at(20) }))
	if got := a.admit(at(19)); len(got) != 0 {
		t.Fatalf("admitted %v too early", idsOf(got))
	}
	if next := a.next(); !next.Equal(at(20)) {
		t.Errorf("next is %v, want %v", next, at(20))
	}
	if got := idsOf(a.admit(at(20))); !slices.Equal(got, []string{"soon"}) {
		t.Errorf("admitted %v", got)
	}
	if got := idsOf(a.admit(at(31))); !slices.Equal(got, []string{"later"}) {
		t.Errorf("admitted %v", got)
	}
	if next := a.next(); !next.IsZero() {
		t.Errorf("next is %v with nobody waiting for a time", next)
	}
}

func TestSchedulerPausedHost(t *testing.T) {
	a := newScheduler(10, 10)
	a.addPauses(a.host("h"), pauses{anonymous: at(30)})
	a.addPauses(a.host("h"), pauses{anonymous: at(10)}) // an earlier end is ignored
	a.add(newRequest("held"))
	a.add(newRequest("other", func(w *Request) { w.Host = "i" }))
	if got := idsOf(a.admit(at(20))); !slices.Equal(got, []string{"other"}) {
		t.Errorf("admitted %v", got)
	}
	if why := a.explain("held", at(20)); why == "" || why == "the transfer is about to run" {
		t.Errorf("held because %q", why)
	}
	if next := a.next(); !next.Equal(at(30)) {
		t.Errorf("next is %v, want the end of the hold", next)
	}
	if got := idsOf(a.admit(at(30))); !slices.Equal(got, []string{"held"}) {
		t.Errorf("admitted %v", got)
	}
}

// TestSchedulerDuplicateRequest repeats a request. While the job waits, the last request takes
// precedence. While the job runs, a request is ignored unless it comes from a new actor.
func TestSchedulerDuplicateRequest(t *testing.T) {
	a := newScheduler(1, 1)
	a.add(newRequest("a", func(w *Request) { w.NotBefore = at(50) }))
	a.add(newRequest("a"))
	if got := idsOf(a.admit(at(1))); !slices.Equal(got, []string{"a"}) {
		t.Fatalf("admitted %v", got)
	}
	a.add(newRequest("a"))
	a.add(newRequest("b"))
	if got := a.admit(at(2)); len(got) != 0 {
		t.Fatalf("admitted %v beside one that runs", idsOf(got))
	}
	a.add(newRequest("a", func(w *Request) { w.ReplyTo = shardPID(2) }))
	if got := a.admit(at(3)); len(got) != 1 || got[0].ID != "a" || !got[0].ReplyTo.Equal(shardPID(2)) {
		t.Fatalf("admitted %v, want a for its new shard", got)
	}
	if !a.remove("a") || a.remove("a") {
		t.Error("a slot is given back exactly once")
	}
	if got := idsOf(a.admit(at(4))); !slices.Equal(got, []string{"b"}) {
		t.Errorf("admitted %v", got)
	}
}

// TestSchedulerReassignsUnusedConnection checks that a free connection goes to the next blocked job if the first one does
// not use it.
func TestSchedulerReassignsUnusedConnection(t *testing.T) {
	for name, leave := range map[string]func(a *scheduler){
		"forgotten": func(a *scheduler) { a.remove("first") },
		"later":     func(a *scheduler) { a.add(newRequest("first", func(w *Request) { w.NotBefore = at(50) })) },
		"held and forgotten": func(a *scheduler) {
			a.addPauses(a.host("h"), pauses{anonymous: at(4)})
			a.admit(at(3))
			a.remove("first")
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := newScheduler(5, 1)
			a.add(newRequest("runs"))
			a.admit(at(1))
			a.add(newRequest("first"))
			a.add(newRequest("second", func(w *Request) { w.Rank = at(1) }))
			if got := a.admit(at(2)); len(got) != 0 {
				t.Fatalf("admitted %v beyond the host's connections", idsOf(got))
			}
			a.remove("runs")
			leave(a)
			if got := idsOf(a.admit(at(5))); !slices.Equal(got, []string{"second"}) {
				t.Errorf("admitted %v", got)
			}
		})
	}
}

// TestSchedulerReordersBlockedJobs frees a connection for which two groups wait. Before a job uses the
// connection, a job of another host takes or frees a slot, and so changes which group is next.
func TestSchedulerReordersBlockedJobs(t *testing.T) {
	job := func(id, group, host string) Request {
		return newRequest(id, func(w *Request) {
			w.Group = group
			w.Host = host
		})
	}
	t.Run("taken", func(t *testing.T) {
		a := newScheduler(3, 1)
		a.add(job("runs", "", "h"))
		a.admit(at(1))
		a.add(job("a", "first", "h"))
		a.add(job("b", "second", "h"))
		a.admit(at(2))
		a.remove("runs")
		urgent := job("urgent", "first", "i")
		urgent.Priority = request.PriorityHigh
		a.add(urgent)
		if got := idsOf(a.admit(at(3))); !slices.Equal(got, []string{"urgent", "b"}) {
			t.Errorf("admitted %v", got)
		}
	})
	t.Run("freed", func(t *testing.T) {
		a := newScheduler(5, 1)
		a.add(job("runs", "", "h"))
		a.add(job("i", "first", "i"))
		a.add(job("j", "second", "j"))
		a.add(job("k", "second", "k"))
		a.admit(at(1))
		a.add(job("a", "first", "h"))
		a.add(job("b", "second", "h"))
		a.admit(at(2))
		for _, id := range []string{"runs", "j", "k"} {
			a.remove(id)
		}
		if got := idsOf(a.admit(at(3))); !slices.Equal(got, []string{"b"}) {
			t.Errorf("admitted %v", got)
		}
	})
}

func TestSchedulerExplain(t *testing.T) {
	a := newScheduler(2, 1)
	a.add(newRequest("runs"))
	a.admit(at(0))
	a.add(newRequest("host"))
	a.add(newRequest("time", func(w *Request) { w.NotBefore = at(60) }))
	a.add(newRequest("ready", func(w *Request) { w.Host = "i" }))
	tests := map[string]string{
		"host":    "all connections to h are in use (--host-connections)",
		"time":    "the transfer will be retried at 2026-01-01T00:01:00Z",
		"ready":   "the transfer is about to run",
		"runs":    "",
		"unknown": "",
	}
	for id, want := range tests {
		if got := a.explain(id, at(0)); got != want {
			t.Errorf("%s: %q, want %q", id, got, want)
		}
	}
	a.admit(at(0))
	if got := a.explain("host", at(0)); got != "all slots on this node are in use" {
		t.Errorf("without a slot: %q", got)
	}
}

// model is a simplified reference implementation of the scheduler.
type model struct {
	waiting, running map[string]Request
	holds            map[string]time.Time
}

// mayRun reports whether a job waits only for a slot.
func (m *model) mayRun(w Request, now time.Time, hostConnections int) bool {
	return !w.NotBefore.After(now) && !m.holds[w.Host].After(now) && m.onHost(w.Host) < hostConnections
}

// count returns the number of running jobs that match.
func (m *model) count(match func(Request) bool) (n int) {
	for _, r := range m.running {
		if match(r) {
			n++
		}
	}
	return n
}

// precedes reports whether a must get a slot before b.
func (m *model) precedes(a, b Request, slots int) bool {
	inGroup := func(w Request) int { return m.count(func(r Request) bool { return r.Group == w.Group }) }
	onPath := func(w Request) int { return m.count(func(r Request) bool { return r.path() == w.path() }) }
	switch {
	case a.high() != b.high():
		dominant := 2*m.count(func(r Request) bool { return r.high() }) >= slots
		return a.high() && (!dominant || inGroup(b) > 0 || b.Priority == request.PriorityLow)
	case a.Group != b.Group:
		return inGroup(a) < inGroup(b)
	case onPath(a) != onPath(b):
		return onPath(a) < onPath(b)
	}
	return (&waiter{request: a}).before(&waiter{request: b})
}

func (m *model) onHost(host string) int {
	return m.count(func(r Request) bool { return r.Host == host })
}

// TestSchedulerProperties compares the scheduler with a model under random requests, releases and
// busy hosts.
func TestSchedulerProperties(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		slots := rapid.IntRange(1, 5).Draw(t, "slots")
		hostConnections := rapid.IntRange(1, 4).Draw(t, "host connections")
		a := newScheduler(slots, hostConnections)
		m := &model{waiting: map[string]Request{}, running: map[string]Request{}, holds: map[string]time.Time{}}
		now := 0
		id := rapid.Custom(func(t *rapid.T) string { return fmt.Sprint("t", rapid.IntRange(0, 12).Draw(t, "id")) })
		host := rapid.SampledFrom([]string{"h1", "h2", "h3"})
		t.Repeat(map[string]func(*rapid.T){
			"ask": func(t *rapid.T) {
				w := Request{
					ID: id.Draw(t, "id"), ReplyTo: shardPID(rapid.IntRange(1, 2).Draw(t, "life")), Host: host.Draw(t, "host"),
					Group:    rapid.SampledFrom([]string{"", "g1", "g2"}).Draw(t, "group"),
					Priority: rapid.SampledFrom([]request.Priority{request.PriorityLow, request.PriorityDefault, request.PriorityHigh}).Draw(t, "priority"),
					Rank:     at(rapid.IntRange(0, 3).Draw(t, "created")), Started: rapid.Bool().Draw(t, "started"), NotBefore: at(now + rapid.IntRange(-2, 5).Draw(t, "wait")),
				}
				a.add(w)
				if has, ok := m.running[w.ID]; ok && has.ReplyTo.Equal(w.ReplyTo) {
					return
				}
				delete(m.running, w.ID)
				m.waiting[w.ID] = w
			},
			"forget": func(t *rapid.T) {
				id := id.Draw(t, "id")
				_, ran := m.running[id]
				if a.remove(id) != ran {
					t.Fatalf("forget %s did not tell %v", id, ran)
				}
				delete(m.running, id)
				delete(m.waiting, id)
			},
			"hold": func(t *rapid.T) {
				h := host.Draw(t, "host")
				until := at(now + rapid.IntRange(0, 6).Draw(t, "for"))
				a.addPauses(a.host(h), pauses{anonymous: until})
				if until.After(m.holds[h]) {
					m.holds[h] = until
				}
			},
			"pass": func(t *rapid.T) { now += rapid.IntRange(0, 4).Draw(t, "seconds") },
			"admit": func(t *rapid.T) {
				checkAdmit(t, a, m, at(now), slots, hostConnections)
			},
			"": func(t *rapid.T) {
				if _, err := a.recount(); err != nil {
					t.Fatal(err)
				}
				if len(a.running) != len(m.running) || len(a.byID) != len(m.waiting) || a.waiting.Len()+a.delayed.Len()+a.countBlocked() != len(m.waiting) {
					t.Fatalf("%d run and %d wait, want %d and %d", len(a.running), len(a.byID), len(m.running), len(m.waiting))
				}
			},
		})
	})
}

// checkAdmit checks one call of admit: only jobs that may run are admitted, in order and within
// all limits, and none of them is left while there is a free slot.
func checkAdmit(t *rapid.T, a *scheduler, m *model, now time.Time, slots, hostConnections int) {
	for _, w := range a.admit(now) {
		if _, ok := m.waiting[w.ID]; !ok || !m.mayRun(w, now, hostConnections) {
			t.Fatalf("%s was admitted and must not run", w.ID)
		}
		delete(m.waiting, w.ID)
		for _, other := range m.waiting {
			if m.mayRun(other, now, hostConnections) && m.precedes(other, w, slots) {
				t.Fatalf("%+v was passed over for %+v", other, w)
			}
		}
		m.running[w.ID] = w
	}
	if len(m.running) > slots {
		t.Fatalf("%d run with %d slots", len(m.running), slots)
	}
	for _, w := range m.waiting {
		free := len(m.running) < slots
		if free && m.mayRun(w, now, hostConnections) {
			t.Fatalf("%s may run, a slot is free, and it waits", w.ID)
		}
		// A timer will make the scheduler reconsider the job.
		if until := w.NotBefore; until.After(now) && (a.next().IsZero() || a.next().After(latest(until, m.holds[w.Host]))) {
			t.Fatalf("%s waits until %v and nobody will look", w.ID, until)
		}
		// If the host is full, the job is reconsidered when a running job ends.
		full := m.onHost(w.Host) >= hostConnections
		if until := m.holds[w.Host]; free && !full && until.After(now) && (a.next().IsZero() || a.next().After(latest(until, w.NotBefore))) {
			t.Fatalf("%s is held until %v and nobody will look", w.ID, until)
		}
	}
	checkShares(t, a, m, now, slots, hostConnections)
}

// checkShares checks that every job may open a connection and that the total is within the host's limit. Connections
// may be left free for jobs that will run after a pause.
func checkShares(t *rapid.T, a *scheduler, m *model, now time.Time, slots, hostConnections int) {
	running := map[string]int{}
	held := map[string]int{}
	for _, w := range m.running {
		running[w.Host]++
	}
	for _, w := range m.waiting {
		if m.holds[w.Host].After(now) && !w.NotBefore.After(now) {
			held[w.Host]++
		}
	}
	for host, n := range running {
		all := n + min(held[host], slots-len(m.running))
		usable := hostConnections
		if len(m.running) == slots && n < slots && a.host(host).queued > 0 {
			usable-- // reserved for the job that gets the next slot
		}
		if share := a.connectionsPerJob(a.byNamespace[namespace.Default], a.host(host), now); share < 1 || share*n > hostConnections || (share+1)*all <= usable {
			t.Fatalf("%d jobs have %d of %d connections to %s each, and %d are held", n, share, hostConnections, host, held[host])
		}
	}
}

// countBlocked returns the number of jobs that wait for a connection to their host.
func (s *scheduler) countBlocked() int {
	n := 0
	for _, h := range s.hosts {
		if h.blocked != nil {
			n += h.blocked.Len()
		}
	}
	return n
}
