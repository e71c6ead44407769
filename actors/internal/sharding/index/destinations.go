package index

import (
	"iter"
	"slices"
)

// destinations has entries by their destination. Nearly every destination has only one, which needs no slice.
type destinations struct {
	latest  map[string]*Entry
	earlier map[string][]*Entry
}

func newDestinations() destinations {
	return destinations{latest: map[string]*Entry{}, earlier: map[string][]*Entry{}}
}

func (d destinations) add(e *Entry) {
	key := e.Destination
	if key == "" {
		return
	}
	if last := d.latest[key]; last != nil {
		d.earlier[key] = append(d.earlier[key], last)
	}
	d.latest[key] = e
}

func (d destinations) remove(e *Entry) {
	key := e.Destination
	if d.latest[key] == e {
		delete(d.latest, key)
		return
	}
	d.earlier[key] = slices.DeleteFunc(d.earlier[key], func(other *Entry) bool { return other == e })
	if len(d.earlier[key]) == 0 {
		delete(d.earlier, key)
	}
}

// of yields the entries of a destination, the latest first.
func (d destinations) of(key string) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		if e := d.latest[key]; e != nil && !yield(e) {
			return
		}
		for _, e := range slices.Backward(d.earlier[key]) {
			if !yield(e) {
				return
			}
		}
	}
}
