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

// marker is an empty object that stands for a folder, such as "table" next to "table/part-0". As in a sync, markers are
// not copied to real file systems, where they would conflict with the folder.
type marker struct {
	// entry is the marker's entry in the listing of folder.
	folder *pb.Endpoint
	entry  *pb.Entry
}

// markerFinder finds folder markers among a wildcard's matches.
type markerFinder struct {
	// empty maps paths to the matching zero-length objects that may still turn out to be folder markers.
	empty   map[string]emptyMatch
	omitted map[*file]bool
	// found lists the markers, parents before children.
	found []marker
}

type emptyMatch struct {
	file   *file
	marker marker
}

func newMarkerFinder() *markerFinder {
	return &markerFinder{empty: map[string]emptyMatch{}, omitted: map[*file]bool{}}
}

// addEmpty records a zero-length object that matched the wildcard, since it may turn out to be a placeholder for a
// folder. This matters only when copying from a bucket to a file system.
func (m *markerFinder) addEmpty(f *file, candidate marker) {
	if f.from.Scheme().HasBuckets() && !f.to.Scheme().HasBuckets() {
		m.empty[f.nameInFolder] = emptyMatch{f, candidate}
	}
}

// observe checks whether a parent folder of path was listed earlier as an empty object, and if so records that object
// as a folder marker. It must be called for each path in the listing, in order, and assumes that a marker is listed
// before the folder's contents.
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

// removeMarkers removes the markers of folders that mv emptied. The next move would otherwise mistake them for files.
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
			return err // nil if the folder is not empty
		}
	}
	results, err := s.RemoveEntries(ctx, &pb.RemoveEntriesRequest{Place: m.folder, Entries: []*pb.Entry{m.entry}})
	if len(results) > 0 && results[0].GetError() != nil {
		return entryError(results[0])
	}
	return err
}
