package index

import (
	"testing"

	"godwit/internal/invariants/invariantstest"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestWrongCountIsFound(t *testing.T) {
	entry := func(id string) *Entry {
		spec := request.Spec{ID: id, Direction: request.Download, Group: "g", Destination: place.EndAt("file:///" + id)}
		return new(EntryOf(&transfer.State{Spec: spec, Phase: transfer.PhaseRunning}))
	}
	for want, seed := range map[string]func(*Index, *Entry){
		"totals":                 func(x *Index, e *Entry) { x.count(e, 1) },
		"running transfers":      func(x *Index, e *Entry) { delete(x.running, e.ID) },
		"entries by kind":        func(x *Index, e *Entry) { x.ordered.Remove(e.Kind(), e) },
		"entries by term":        func(x *Index, e *Entry) { x.byTerm.remove(e) },
		"entries by destination": func(x *Index, e *Entry) { x.byDestination.remove(e) },
	} {
		x := NewIndex(nil)
		first := entry("first")
		x.Put(first)
		seed(x, first)
		invariantstest.WantViolation(t, want, func() { x.Put(entry("second")) })
	}
}
