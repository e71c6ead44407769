package create

import (
	"context"
	"slices"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// marker is an empty object such as "table" beside "table/part-0". As in a sync, it is not copied to a real
// folder, where it would take the place of the folder.
type marker struct {
	// entry is from a listing of folder.
	folder *pb.Endpoint
	entry  *pb.Entry
}

// markerFinder finds the markers among the matches of a wildcard.
type markerFinder struct {
	// empty has the empty matches by their paths, until they turn out to be markers.
	empty   map[string]emptyMatch
	omitted map[*file]bool
	// found has each marker before those in its folder.
	found []marker
}

type emptyMatch struct {
	file   *file
	marker marker
}

func newMarkerFinder() *markerFinder {
	return &markerFinder{empty: map[string]emptyMatch{}, omitted: map[*file]bool{}}
}

// addEmpty notes a match without content.
func (m *markerFinder) addEmpty(f *file, candidate marker) {
	if f.from.Scheme().HasBuckets() && !f.to.Scheme().HasBuckets() {
		m.empty[f.nameInFolder] = emptyMatch{f, candidate}
	}
}

// observe takes each path of the listing, in which a marker precedes the content of its folder.
func (m *markerFinder) observe(path string) {
	for i := range len(path) {
		if path[i] != '/' {
			continue
		}
		if match, found := m.empty[path[:i]]; found {
			delete(m.empty, path[:i])
			m.omitted[match.file] = true
			m.found = append(m.found, match.marker)
		}
	}
}

// omit removes the markers from files.
func (m *markerFinder) omit(files []*file) []*file {
	return slices.DeleteFunc(files, func(f *file) bool { return m.omitted[f] })
}

// removeMarkers removes the markers of the folders that mv has emptied, which the next move would take for files.
func (c *copyCommand) removeMarkers(ctx context.Context, s *session.Session, markers []marker) {
	if c.Detached() && len(markers) > 0 { // the folders are not empty yet
		c.warn("--detach leaves the markers of emptied folders in place; use 'godwit mv -r' to remove them")
		return
	}
	for _, m := range slices.Backward(markers) {
		if err := m.removeIfEmptied(ctx, s); err != nil && ctx.Err() == nil {
			c.warn("failed to remove folder marker %s; remove it with 'godwit rm': %v", cli.ShownPath(client.EntryPath(m.entry)), err)
		}
	}
}

func (m marker) removeIfEmptied(ctx context.Context, s *session.Session) error {
	below := &pb.ListEntriesRequest{Place: endpointIn(m.folder, client.EntryPath(m.entry)+"/"), Recursive: true}
	for _, err := range s.Entries(ctx, below) {
		if code := errcode.Code(client.CodeOf(err)); code != errcode.SourceMissing && code != errcode.NotFolder {
			return err // nil if the folder has a file
		}
	}
	results, err := s.RemoveEntries(ctx, &pb.RemoveEntriesRequest{Place: m.folder, Entries: []*pb.Entry{m.entry}})
	if len(results) > 0 && results[0].GetError() != nil {
		return entryError(results[0])
	}
	return err
}
