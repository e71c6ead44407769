package check

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
)

// view wraps a history with derived data that is shared by several checks.
type view struct {
	*history.History
	accepted map[string]*accepted
	// written maps each record key to the writes that the store executed, in order.
	written map[string][]*history.Event
	// leases maps each node to the executed writes of its lease, in order.
	leases map[string][]*history.Event
	rounds []*round
}

func newView(h *history.History) *view {
	v := &view{History: h, written: map[string][]*history.Event{}}
	v.accepted = v.acceptedTransfers()
	v.leases = v.leaseWrites()
	v.rounds = v.syncRounds()
	for _, e := range h.Stores {
		// Skip the keys outside of shards/, such as those used to probe the store.
		if s := e.Store; s.Record && s.Status/100 == 2 && (s.Op == "put" || s.Op == "delete") && strings.HasPrefix(s.Key, "shards/") {
			v.written[s.Key] = append(v.written[s.Key], e)
		}
	}
	for _, writes := range v.written {
		slices.SortStableFunc(writes, func(a, b *history.Event) int { return int(a.End - b.End) })
	}
	return v
}

// idOf returns the last segment of a key, which is the id of a transfer, group or task.
func idOf(key string) string { return key[strings.LastIndexByte(key, '/')+1:] }

// terminal reports whether a transfer phase or status is final.
func terminal(phase string) bool {
	return phase == "COMPLETED" || phase == "FAILED" || phase == "CANCELED"
}

// oneOwner checks guarantee S3: a record has one owner at a time, and each write is based on the previous one.
func oneOwner(v *view) Result {
	var r Result
	for key, writes := range v.written {
		var before *history.Store
		var since time.Duration
		for _, e := range writes {
			s := e.Store
			if s.Op == "delete" {
				before = nil
				continue
			}
			if s.IfMatch == "" && s.IfNoneMatch == "" {
				r.violate(e.At, key, "%s wrote it without a condition", e.Node)
			}
			switch {
			case before == nil || before.Epoch == 0 || s.Epoch == 0 || v.lost(since, e.End):
			case s.Epoch < before.Epoch:
				r.violate(e.At, key, "%s wrote epoch %d after %s had written epoch %d", s.Owner, s.Epoch, before.Owner, before.Epoch)
			case s.Epoch == before.Epoch && s.Incarnation != before.Incarnation:
				r.violate(e.At, key, "%s wrote in epoch %d, which is that of %s", s.Owner, s.Epoch, before.Owner)
			case (before.Phase == "COMPLETED" || before.Phase == "CANCELED") && s.Phase != before.Phase:
				r.violate(e.At, key, "%s wrote %s after %s", s.Owner, s.Phase, before.Phase)
			}
			before = s
			since = e.At
		}
	}
	return r.of(len(v.written), "records")
}

// Measure is a named series of values measured during a run.
type Measure struct {
	Name, Unit string
	Values     []float64
}

// Measures extracts recovery times and other statistics from a history.
func Measures(h *history.History) []Measure {
	v := newView(h)
	takeover := Measure{Name: "kill of a node to the next owner of what it ran", Unit: "s"}
	machine := Measure{Name: "loss of a machine to the next owner of what it ran", Unit: "s"}
	for _, f := range h.Faults {
		switch {
		case len(f.Fault.Nodes) != 1:
		case f.Fault.Is(history.FaultMachine):
			machine.Values = append(machine.Values, v.takeovers(f.Fault.Nodes[0], f.At)...)
		case f.Fault.Is(history.FaultKill):
			takeover.Values = append(takeover.Values, v.takeovers(f.Fault.Nodes[0], f.At)...)
		}
	}
	ready := Measure{Name: "start of a node to its readiness", Unit: "s"}
	for _, node := range h.Nodes() {
		for _, l := range h.Lives(node) {
			if l.Ready > 0 {
				ready.Values = append(ready.Values, (l.Ready - l.Start).Seconds())
			}
		}
	}
	again := Measure{Name: "fetched again by a transfer that was struck", Unit: "MiB"}
	for _, f := range v.fetchedTransfers() {
		if f.faults > 0 && !f.Whole {
			again.Values = append(again.Values, float64(f.extra())/mib)
		}
	}
	all := append([]Measure{takeover, machine, ready, again}, v.measuresOfBrokenNodes()...)
	return slices.DeleteFunc(all, func(m Measure) bool { return len(m.Values) == 0 })
}

func (v *view) measuresOfBrokenNodes() []Measure {
	still := Measure{Name: "longest standstill of work beside a broken node", Unit: "s"}
	for _, s := range v.standstills() {
		still.Values = append(still.Values, s.length.Seconds())
	}
	back := Measure{Name: "repair of a node to its next result", Unit: "s"}
	moves := Measure{Name: "a shard while all nodes are broken", Unit: "moves"}
	for _, f := range v.Faults {
		for _, n := range v.shardMoves(f) {
			moves.Values = append(moves.Values, float64(n))
		}
		if !f.Fault.Permanent {
			continue
		}
		if e := v.firstResultAfter(f); e != nil {
			back.Values = append(back.Values, (e.At - f.End).Seconds())
		}
	}
	return []Measure{still, back, moves}
}

// takeovers returns the failover time in seconds for each transfer that node was running when it died. Failover ends
// when the new owner writes the transfer's record.
func (v *view) takeovers(node string, at time.Duration) (took []float64) {
	for _, writes := range v.written {
		next := slices.IndexFunc(writes, func(e *history.Event) bool { return e.At > at })
		if next < 1 {
			continue
		}
		last := writes[next-1].Store
		claim := writes[next]
		if last.Owner == node && last.Phase == "RUNNING" && !last.Released && claim.Store.Epoch > last.Epoch {
			took = append(took, (claim.End - at).Seconds())
		}
	}
	return took
}

// bytesOf formats a byte count for display.
func bytesOf(n int64) string { return fmt.Sprintf("%.3f MiB", float64(n)/mib) }
