package admission

import (
	"errors"
	"fmt"

	"godwit/internal/invariants"
)

// recount recomputes the scheduler's counters and sets from its jobs and reports any mismatch. It runs only in tests;
// see package invariants.
func (s *scheduler) recount() (items int, err error) {
	return len(s.byID) + len(s.running) + len(s.hosts), errors.Join(s.recountNode(), s.recountHosts(), s.recountNamespaces())
}

func (s *scheduler) recountNode() error {
	var inClass [classes]int
	sharing := map[string]*runningJob{}
	for id, g := range s.running {
		inClass[g.class]++
		if !g.singleConnection {
			sharing[id] = g
		}
	}
	queuedIn := map[int]int{}
	queuedSizes := map[*waiter]int{}
	for _, e := range s.byID {
		if e.in == s.delayed {
			continue
		}
		queuedIn[e.shard]++
		if e.request.Size > 0 {
			queuedSizes[e]++
		}
	}
	inQueues := s.waiting.Len() + s.delayed.Len()
	for _, held := range s.migrating {
		inQueues += held.Len()
	}
	inQueues += s.overLimit.Len()
	sets := scheduler{hosts: hostSet{}, inUse: hostSet{}, withSlots: hostSet{}, blockedHosts: hostSet{}}
	for _, h := range s.hosts {
		sets.reindex(h)
		if h.blocked != nil {
			inQueues += h.blocked.Len()
		}
	}
	return errors.Join(
		invariants.Equal("jobs in all queues", inQueues, len(s.byID)),
		invariants.Equal("running jobs by class", s.inClass, inClass),
		invariants.EqualMaps("jobs sharing connections", s.multiConnJobs, sharing),
		invariants.EqualMaps("queued jobs by shard", s.queuedIn, queuedIn),
		invariants.EqualMaps("queued jobs with a size", s.queuedSizes, queuedSizes),
		invariants.EqualMaps("hosts", s.hosts, sets.hosts),
		invariants.EqualMaps("hosts in use", s.inUse, sets.inUse),
		invariants.EqualMaps("hosts with slots", s.withSlots, sets.withSlots),
		invariants.EqualMaps("blocked hosts", s.blockedHosts, sets.blockedHosts),
	)
}

func (s *scheduler) recountHosts() error {
	recounted := hostSet{}
	of := func(name string) *hostState {
		if recounted[name] == nil {
			recounted[name] = &hostState{ceilings: map[ceiling]int{}}
		}
		return recounted[name]
	}
	for name := range s.hosts {
		of(name)
	}
	for _, e := range s.byID {
		h := of(e.request.Host)
		h.jobs++
		h.queued += oneIf(e.in != s.delayed)
	}
	for _, g := range s.running {
		h := of(g.Host)
		h.jobs++
		h.running += oneIf(!g.idle)
		h.connections += g.open
		h.slotted += oneIf(g.class == slotted)
		h.pending += oneIf(!g.hasResponse())
		h.large += oneIf(g.large)
		if most := g.maxConnections(); most > 0 && !g.idle {
			h.ceilings[ceiling{g.ns, most}]++
		}
	}
	for name, want := range recounted {
		h := s.host(name)
		err := errors.Join(invariants.Equal("jobs", h.hostCounts, want.hostCounts), invariants.EqualMaps("ceilings", h.ceilings, want.ceilings))
		if err != nil {
			return fmt.Errorf("host %q: %w", name, err)
		}
	}
	return nil
}

func (s *scheduler) recountNamespaces() error {
	recounted := map[*namespaceState]*namespaceState{}
	join := func(t *namespaceState) *namespaceState {
		if recounted[t] == nil {
			recounted[t] = newNamespaceState(t.name)
		}
		recounted[t].jobs++
		return recounted[t]
	}
	for _, e := range s.byID {
		t := join(e.ns)
		if e.in != s.delayed {
			t.countQueued(e, 1)
		}
	}
	for _, g := range s.running {
		t := join(g.ns)
		t.running++
		t.runningHigh += oneIf(g.high())
		t.usage.add(g.path(), 1)
		if !g.idle {
			t.countHost(g.Host, hostUse{jobs: 1, open: g.open, wanted: g.wanted})
		}
	}
	for t, want := range recounted {
		err := errors.Join(
			invariants.Equal("jobs", t.namespaceCounts, want.namespaceCounts),
			invariants.EqualMaps("queued jobs by shard", t.queuedIn, want.queuedIn),
			invariants.EqualMaps("queued high-priority jobs by shard", t.queuedHighIn, want.queuedHighIn),
			invariants.EqualMaps("slots by group and host", t.usage.slots, want.usage.slots),
			invariants.EqualMaps("host usage", t.hosts, want.hosts),
		)
		if err != nil {
			return fmt.Errorf("namespace %q: %w", t.name, err)
		}
	}
	return invariants.Equal("namespaces", len(s.byNamespace), len(recounted))
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
