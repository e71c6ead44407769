package check

import (
	"maps"
	"slices"

	"godwit/chaos/history"
)

// bytesRight checks guarantee S2: a completed transfer's output, read in full, matches one generation of the origin's
// content.
func bytesRight(v *view) Result {
	served := map[string]map[int]bool{}
	for _, e := range v.Serves {
		if served[e.Serve.ID] == nil {
			served[e.Serve.ID] = map[int]bool{}
		}
		served[e.Serve.ID][e.Serve.Generation] = true
	}
	looks := map[string]*history.Event{} // first full read of each output
	for _, e := range v.Looks {
		if e.Look.Final && looks[e.Look.ID] == nil {
			looks[e.Look.ID] = e
		}
	}
	var r Result
	judged := 0
	for _, id := range slices.Sorted(maps.Keys(v.accepted)) {
		a := v.accepted[id]
		e := looks[id]
		if e == nil || a.shown == nil || a.shown.Status != "COMPLETED" {
			continue
		}
		judged++
		switch l := e.Look; {
		case !l.There:
			r.violate(e.At, id, "it is completed, and there is no result")
		case l.Wrong != "":
			r.violate(e.At, id, "%s", l.Wrong)
		case a.Size > 0 && l.Size != a.Size:
			r.violate(e.At, id, "%d bytes, its origin has %d", l.Size, a.Size)
		case len(served[id]) > 0 && !served[id][l.Generation]:
			r.violate(e.At, id, "it has generation %d, which its origin never served", l.Generation)
		}
	}
	return r.of(judged, "results that were read to their end")
}

// neverPartial checks guarantee S7: a reader of the destination sees either no file or the complete file.
func neverPartial(v *view) Result {
	var r Result
	for _, e := range v.Looks {
		if e.Look.There && e.Look.Wrong != "" {
			r.violate(e.At, e.Look.ID, "seen: %s", e.Look.Wrong)
		}
	}
	return r.of(len(v.Looks), "looks at destinations")
}

// nothingLeft checks guarantee S24: no partial files or journals are left at the destination.
func nothingLeft(v *view) Result {
	var r Result
	for _, e := range v.Sweeps {
		for _, path := range e.Sweep.Leftovers {
			r.violate(e.At, path, "it is still there after all work has ended")
		}
	}
	return r.of(len(v.Sweeps), "searches of the file root")
}
