package check

import (
	"maps"
	"slices"
	"time"

	"godwit/chaos/history"
)

// spilled is the number of extra parts that a server may send per transfer even without faults. A transfer closes a
// connection early once other connections have fetched the rest of its range, and whatever data was buffered in it is
// wasted.
const spilled = 1.6

// fetched describes the load that a transfer put on its origin.
type fetched struct {
	*accepted
	// bytes counts the served bytes, excluding those lost to a broken route. generations is the set of content
	// generations served.
	bytes       int64
	generations map[int]bool
	// broken counts the responses that the origin aborted on purpose and the parts that the store
	// rejected. faults counts the faults that affected the transfer. afresh counts the faults that
	// forced a restart from the beginning. pauses counts the pauses that the user requested.
	broken, faults, afresh, pauses int
}

// extra returns the number of bytes that were fetched more than once.
func (f *fetched) extra() int64 { return max(f.bytes-f.Size, 0) }

// explained returns how many bytes the transfer was allowed to download more than once, given the faults and pauses
// that affected it.
func (f *fetched) explained(run history.Run) int64 {
	// Count owner changes too, since they can happen without a fault, for example when a node joins.
	causes := f.faults + f.pauses
	if f.shown != nil {
		causes = max(f.faults, int(f.shown.Epoch)-1) + f.pauses
	}
	afresh := len(f.generations) - 1 + f.afresh
	if f.Whole {
		afresh += causes + f.broken
	}
	parts := float64(causes)*run.Waste + float64(f.broken) + spilled
	return int64(parts*float64(min(f.PartSize, f.Size))) + int64(max(afresh, 0))*f.Size + run.Drained
}

// fetchedTransfers returns the transfers of known size for which an origin served data.
func (v *view) fetchedTransfers() map[string]*fetched {
	all := map[string]*fetched{}
	for id, a := range v.accepted {
		if a.Size > 0 {
			all[id] = &fetched{accepted: a, generations: map[int]bool{}}
		}
	}
	for _, e := range v.Serves {
		f := all[e.Serve.ID]
		if f == nil {
			continue
		}
		f.bytes += e.Serve.Bytes - v.unrouted(e)
		if e.Serve.Fault != "" {
			f.broken++
		}
		if e.Serve.Bytes > 0 {
			f.generations[e.Serve.Generation] = true
		}
	}
	for _, e := range v.Stores {
		if f := all[idOf(e.Store.Key)]; f != nil && !e.Store.Record && e.Store.Fault != "" && e.Store.Told/100 != 2 {
			f.broken++
		}
	}
	for _, e := range v.Calls {
		if f := all[e.Call.ID]; f != nil && e.Call.Op == "pause" && e.Call.Outcome != history.Refused {
			f.pauses++
		}
	}
	for _, e := range v.Faults {
		for _, id := range e.Fault.Affected {
			f := all[id]
			if f == nil || e.Fault.Graceful {
				continue
			}
			f.faults++
			if e.Fault.Afresh {
				f.afresh++
			}
		}
	}
	maps.DeleteFunc(all, func(_ string, f *fetched) bool { return f.bytes == 0 })
	return all
}

// unrouted returns how many bytes of a response were lost because the receiving node had no route. A real origin would
// stop sending without acknowledgments, but the simulated network accepts the rest of the response.
func (v *view) unrouted(response *history.Event) int64 {
	if !v.Run.Simulated {
		return 0
	}
	for _, f := range v.Faults {
		interrupts := f.Fault.Is(history.FaultNoRoute) && response.At <= f.At && f.At < response.End
		if interrupts && slices.Contains(f.Fault.Nodes, v.ownerAt(response.Serve.ID, response.At)) {
			// If the connection survives the fault, these bytes are still delivered, so count only those that were
			// requested again.
			return v.servedAgain(response, offsetAt(response, f.At), offsetAt(response, f.End))
		}
	}
	return 0
}

// offsetAt returns the file offset that a response reached at the given time, assuming a constant rate.
func offsetAt(response *history.Event, at time.Duration) int64 {
	share := min(float64(at-response.At)/float64(response.End-response.At), 1)
	return response.Serve.Offset + int64(share*float64(response.Serve.Bytes))
}

// servedAgain returns how many bytes between the offsets from and to were served again by later responses.
func (v *view) servedAgain(response *history.Event, from, to int64) (n int64) {
	for _, e := range v.Serves {
		if s := e.Serve; s.ID == response.Serve.ID && e.At > response.At {
			n += max(min(to, s.Offset+s.Bytes)-max(from, s.Offset), 0)
		}
	}
	return min(n, to-from)
}

// ownerAt returns the node that owned a transfer at the given time according to its record, or "" if there was none.
func (v *view) ownerAt(id string, at time.Duration) (owner string) {
	for _, e := range v.executedPuts("shards/") {
		if idOf(e.Store.Key) == id && e.At <= at {
			owner = e.Store.Owner
		}
	}
	return owner
}

// boundedWaste checks guarantee S4: no data is downloaded twice unless a fault occurs.
func boundedWaste(v *view) Result {
	all := v.fetchedTransfers()
	var r Result
	for _, id := range slices.Sorted(maps.Keys(all)) {
		f := all[id]
		if explained := f.explained(v.Run); f.extra() > explained {
			r.violate(f.at, id, "%s were fetched more than once; %d faults, %d broken answers, %d pauses and %d generations explain %s",
				bytesOf(f.extra()), f.faults, f.broken, f.pauses, len(f.generations), bytesOf(explained))
		}
	}
	return r.of(len(all), "transfers")
}
