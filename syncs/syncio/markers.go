package syncio

import (
	"context"
	"iter"
	"strings"

	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// In this file, a marker is an empty object with the same name as a folder, such as "table" next to "table/part-0".
// Hadoop and other programs write them. If the destination has real folders, a marker is not treated as a source file,
// because its copy would conflict with the folder.

// hasMarkers reports whether the source may have markers that must not be copied.
func hasMarkers(source *filetree.Tree, rules *plan.Rules) bool {
	return source.Scheme.HasBuckets() && rules.Folders
}

// omitMarkers makes a source listing buffer each empty object until the next entry shows whether it is a folder marker.
// The caller must call flush when the listing is complete.
func (l *Lister) omitMarkers(ctx context.Context, ls *listing) (flush func()) {
	if !hasMarkers(l.source, l.rules) {
		return func() {}
	}
	yield := ls.yield
	var held *plan.File
	ls.yield = func(next plan.File) bool {
		if held != nil {
			empty := *held
			held = nil
			folder := empty.Path + "/"
			marker := strings.HasPrefix(next.Path, folder)
			if next.Path < folder { // "table.csv" is listed between "table" and "table/part-0"
				var err error
				if marker, err = l.source.HasKeysBelow(ctx, folder); err != nil {
					yield(plan.File{Err: backend.AsError(err)})
					return false
				}
			}
			if !marker && !yield(empty) {
				return false
			}
		}
		if next.Err == nil && !next.Folder && next.Version.Size == 0 {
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

// isMarker reports whether a source path is a folder marker that the listing omits.
func (p *pair) isMarker(ctx context.Context, path string) (bool, error) {
	if !hasMarkers(p.source.Tree, p.rules) {
		return false, nil
	}
	if v, err := p.source.Stat(ctx, path); v == nil || v.Size != 0 {
		return false, err
	}
	return p.source.HasKeysBelow(ctx, path+"/")
}

// markersAbove returns the folder marker objects, keyed by folder, for the folders that contained the removed files.
// Markers that the filter excludes are omitted. If a marker remained after its folder was emptied, the next move would
// mistake it for a file.
func (f *Folders) markersAbove(ctx context.Context, removed iter.Seq[string]) (map[string]*content.Version, error) {
	markers := map[string]*content.Version{}
	if !hasMarkers(f.source.Tree, f.rules) {
		return markers, nil
	}
	folders := foldersAbove(removed)
	if len(folders) == 0 {
		return markers, nil
	}
	ls := f.lister.newListing(f.source.Tree, "", func(file plan.File) bool {
		if file.Err == nil && file.Version.Size == 0 && folders[file.Path+"/"] && f.rules.Filter.SelectsPath(file.Path) {
			markers[file.Path+"/"] = &file.Version
		}
		return true
	})
	return markers, retry.Do(ctx, f.whileBusy("", f.Waiting), func() error {
		if err := ls.list(ctx); err != nil {
			return err
		}
		return nil // a nil *errcode.Error would not be a nil error
	})
}

// removeMarker removes the given version of a source folder's marker, if the folder is empty.
func (f *Folders) removeMarker(ctx context.Context, folder string, marker *content.Version) error {
	return retry.Do(ctx, f.whileBusy(folder, f.Waiting), func() error {
		if occupied, err := f.source.HasKeysBelow(ctx, folder); occupied || err != nil {
			return err
		}
		path := strings.TrimSuffix(folder, "/")
		if now, err := f.source.Stat(ctx, path); now == nil || now.Size != 0 { // some servers ignore the version
			return err
		}
		return f.source.Remove(ctx, path, marker)
	})
}
