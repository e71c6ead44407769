package syncio

import (
	"context"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/syncs"
)

// A marker is an empty object that has the name of a folder, such as "table" beside "table/part-0". Hadoop
// and other programs write them. Where the destination has real folders, a marker is not a file of the source,
// because its copy would take the place of the folder.

// hasMarkers reports whether the source may have markers that must not be copied.
func (s *Syncer) hasMarkers() bool { return s.source.scheme.HasBuckets() && s.rules.Folders }

// omitMarkers makes a listing of the source hold back each empty object until the next entry shows whether
// it is a marker. The caller calls flush when the listing is complete.
func (s *Syncer) omitMarkers(ctx context.Context, l *listing) (flush func()) {
	if !s.hasMarkers() {
		return func() {}
	}
	yield := l.yield
	var held *syncs.File
	l.yield = func(next syncs.File) bool {
		if held != nil {
			empty := *held
			held = nil
			folder := empty.Path + "/"
			marker := strings.HasPrefix(next.Path, folder)
			if next.Path < folder { // "table.csv" is listed between "table" and "table/part-0"
				var err error
				if marker, err = s.source.hasKeysBelow(ctx, folder); err != nil {
					yield(syncs.File{Err: backend.AsError(err)})
					return false
				}
			}
			if !marker && !yield(empty) {
				return false
			}
		}
		if next.Err == nil && next.Version.Size == 0 {
			held = &next
			return true
		}
		return yield(next)
	}
	return func() {
		if held != nil {
			yield(*held)
		}
	}
}

// isMarker reports whether a path of the source is a marker that its listing omits.
func (s *Syncer) isMarker(ctx context.Context, path string) (bool, error) {
	if !s.hasMarkers() {
		return false, nil
	}
	if v, err := s.source.stat(ctx, path); v == nil || v.Size != 0 {
		return false, err
	}
	return s.source.hasKeysBelow(ctx, path+"/")
}

// hasKeysBelow reports whether a bucket has an object in a folder.
func (x *end) hasKeysBelow(ctx context.Context, folder string) (bool, error) {
	empty, err := x.isEmpty(ctx, x.at(folder))
	if isMissing(err) {
		return false, nil
	}
	return !empty && err == nil, err
}
