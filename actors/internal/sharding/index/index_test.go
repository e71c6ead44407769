package index

import (
	"slices"
	"testing"

	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestClaims(t *testing.T) {
	x := NewIndex(nil)
	writes := func(want string) {
		t.Helper()
		if got := x.Writer("file:///f"); got != want {
			t.Errorf("%q writes, want %q", got, want)
		}
	}
	writes("")
	old := EntryOf(&transfer.State{Spec: request.Spec{ID: "old", Direction: request.Download, Destination: place.EndAt("file:///f")}})
	x.Put(&old)
	writes("old")
	// The old transfer's shard is moving to another node, so its entry is no longer meaningful.
	x.Claim("file:///f", "new")
	writes("new")
	x.Claim("file:///f", "late")
	writes("new")
	x.Release("file:///f", "late")
	writes("new")
	x.Release("file:///f", "new")
	writes("old")
}

func TestEntriesOfADestinationKeepTheirOrder(t *testing.T) {
	d := newDestinations()
	entries := map[rune]*Entry{}
	var want []*Entry
	for i, id := range "abccdbaabdba" { // an id adds its entry, or removes it
		if e := entries[id]; e != nil {
			d.remove(e)
			delete(entries, id)
			want = slices.DeleteFunc(want, func(other *Entry) bool { return other == e })
		} else {
			entries[id] = &Entry{ID: string(id), Destination: "file:///f"}
			d.add(entries[id])
			want = slices.Insert(want, 0, entries[id])
		}
		if got := slices.Collect(func(yield func(*Entry) bool) { d.each("file:///f", yield) }); !slices.Equal(got, want) {
			t.Fatalf("step %d: %v, want %v", i, got, want)
		}
	}
	if len(d.latest)+len(d.earlier) > 0 {
		t.Errorf("left over: %v", d)
	}
}
