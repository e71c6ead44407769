package check

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
)

const (
	// leaseValid is how long a lease remains valid, measured from the start of its last renewal. leaseExpiry is how
	// long other nodes must wait before taking over.
	leaseValid  = 5 * time.Second
	leaseExpiry = leaseValid * 3 / 2
	// resend is how long after a fault TCP may still retransmit data that the fault delayed.
	resend = 5 * time.Second
)

// holdingFaults lists the fault kinds that can delay a request after the sending node checked its lease.
var holdingFaults = []string{"stop", "cut.store", "link"}

// delayed reports whether a fault may have delayed a request on its way to the store.
func (v *view) delayed(request *history.Event) bool {
	return slices.ContainsFunc(v.Faults, func(e *history.Event) bool {
		during := e.At <= request.At && request.At <= e.Until()+resend
		return during && slices.Contains(e.Fault.Nodes, request.Node) && slices.ContainsFunc(holdingFaults, e.Fault.Is)
	})
}

// executedPuts returns the successful writes to records with the given key prefix, in execution order.
func (v *view) executedPuts(prefix string) []*history.Event {
	var writes []*history.Event
	for _, e := range v.Stores {
		if s := e.Store; s.Record && s.Op == "put" && s.Executed() && strings.HasPrefix(s.Key, prefix) {
			writes = append(writes, e)
		}
	}
	slices.SortStableFunc(writes, func(a, b *history.Event) int { return cmp.Compare(a.End, b.End) })
	return writes
}

func (v *view) leaseWrites() map[string][]*history.Event {
	all := map[string][]*history.Event{}
	for _, e := range v.executedPuts(history.LeasePrefix) {
		node := idOf(e.Store.Key)
		all[node] = append(all[node], e)
	}
	return all
}

// lastRenewal returns the last lease renewal that node sent at or before the given time, or nil.
func (v *view) lastRenewal(node string, at time.Duration) *history.Event {
	for _, e := range slices.Backward(v.leases[node]) {
		if e.Node == node && e.At <= at {
			return e
		}
	}
	return nil
}

// needsLease reports whether a request has a known sender and modifies a shard's record or a destination.
func (v *view) needsLease(s *history.Store) bool {
	changes := s.Op == "put" || s.Op == "delete" || s.Op == "upload.complete"
	if s.Record {
		return changes && strings.HasPrefix(s.Key, "shards/")
	}
	return changes && v.Run.Simulated
}

// writesFenced checks guarantee S17: a node modifies records and destinations only while its lease is valid. A request
// counts even if the store rejects it.
func writesFenced(v *view) Result {
	var r Result
	judged := 0
	for _, e := range v.Stores {
		if !v.needsLease(e.Store) {
			continue
		}
		renewal := v.lastRenewal(e.Node, e.At)
		if renewal == nil {
			continue // the proxy does not see the state store
		}
		judged++
		if age := e.At - renewal.At; age > leaseExpiry && !v.delayed(e) {
			r.violate(e.At, e.Store.Key, "%s has sent a %s %.1f s after its last renewal", e.Node, e.Store.Op, age.Seconds())
		}
	}
	return r.of(judged, "writes")
}

// endOf returns the write that released, revoked or replaced the lease with the given incarnation ID, or nil if there
// is none.
func (v *view) endOf(incarnation string) *history.Event {
	for _, writes := range v.leases {
		first := slices.IndexFunc(writes, func(e *history.Event) bool { return e.Store.Incarnation == incarnation })
		if first < 0 {
			continue
		}
		for _, e := range writes[first:] {
			if e.Store.Released || e.Store.Incarnation != incarnation {
				return e
			}
		}
	}
	return nil
}

// holds reports whether the given incarnation ID ever appeared in node's lease, that is, whether it is one of that
// node's incarnations.
func (v *view) holds(node, incarnation string) bool {
	return slices.ContainsFunc(v.leases[node], func(e *history.Event) bool { return e.Store.Incarnation == incarnation })
}

// takenFromEnded checks guarantee S18: a node loses shards only after its lease ends, and a lease is revoked only if
// its renewal is overdue or the node's port refuses connections.
func takenFromEnded(v *view) Result {
	var r Result
	tables := v.executedPuts(history.OwnersKey)
	for i := 1; i < len(tables); i++ {
		e := tables[i]
		if v.lost(tables[i-1].At, e.End) {
			continue
		}
		for _, owner := range tables[i-1].Store.Owners {
			if slices.Contains(e.Store.Owners, owner) || v.holds(e.Node, owner) {
				continue
			}
			if end := v.endOf(owner); end == nil || end.At > e.End {
				r.violate(e.At, e.Node, "it has taken the shards of the incarnation %s, whose lease had not ended", owner)
			}
		}
	}
	for node, writes := range v.leases {
		var renewed time.Duration
		for _, e := range writes {
			s := e.Store
			if e.Node == node && s.Told/100 == 2 && !v.lost(e.At, e.End) {
				renewed = e.At
			}
			if age := e.End - renewed; s.Revoked && !s.PortRefused && age < leaseValid {
				r.violate(e.At, e.Node, "it has revoked the lease of %s %.1f s after a renewal", node, age.Seconds())
			}
		}
	}
	return r.of(len(tables), "tables of owners")
}
