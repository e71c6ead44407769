package create

import "slices"

// markerFinder finds the folder markers among the matches of a wildcard: empty objects such as "table" beside
// "table/part-0". As in a sync, they are not copied to real folders, where they would take the place of the folder.
type markerFinder struct {
	// empty has the empty matches by their paths.
	empty   map[string]*file
	markers map[*file]bool
}

func newMarkerFinder() *markerFinder {
	return &markerFinder{empty: map[string]*file{}, markers: map[*file]bool{}}
}

// addEmpty notes a match without content.
func (m *markerFinder) addEmpty(f *file) {
	if f.from.Scheme().HasBuckets() && !f.to.Scheme().HasBuckets() {
		m.empty[f.nameInFolder] = f
	}
}

// observe takes each path of the listing, in which a marker precedes the content of its folder.
func (m *markerFinder) observe(path string) {
	for i := range len(path) {
		if path[i] != '/' {
			continue
		}
		if f, found := m.empty[path[:i]]; found {
			m.markers[f] = true
		}
	}
}

// omit removes the markers from files.
func (m *markerFinder) omit(files []*file) []*file {
	return slices.DeleteFunc(files, func(f *file) bool { return m.markers[f] })
}
