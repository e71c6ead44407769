package syncio

import (
	"context"
	"maps"
	"slices"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/filter"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// CheckDestination is called before a run if earlier runs left files at the destination. It fails if the destination
// folder is gone and its nearest existing ancestor is empty, as a mount point is while its disk is unmounted. It also
// works on servers, and ignores folders that it cannot list.
func (s *Syncer) CheckDestination(ctx context.Context) *errcode.Error {
	x := s.destination
	if x.Scheme.HasBuckets() || s.rules.MayHaveRecipient {
		return nil
	}
	at := x.Root
	for depth := 0; ; depth++ {
		empty, err := x.IsEmpty(ctx, at)
		parent, hasParent := place.ParentURL(at.URL())
		switch {
		case empty && depth > 0:
			return errcode.Errorf(errcode.DestUnmounted, "destination no longer exists and %s is empty, so a disk may be unmounted; "+
				"mount the disk, or create the destination folder to copy everything again", at.Redacted())
		case err != nil && depth == 0 && filetree.StopsRun(backend.AsError(err)):
			return backend.AsError(err) // do not repeat a rejected login
		case !backend.IsMissing(err), !hasParent:
			return nil
		}
		at.Place = place.Of(parent)
	}
}

// CheckChecksums fails if checksums are declared but none is for a selected source file. Such a run would verify
// nothing, usually because the paths are relative to a different folder.
func (s *Syncer) CheckChecksums(ctx context.Context) *errcode.Error {
	all := slices.Sorted(maps.Keys(s.spec.Checksums))
	if len(all) == 0 || s.rules.Partial || s.Emptied {
		return nil
	}
	example := all[0]
	selected := slices.DeleteFunc(all, func(path string) bool { return !s.rules.Filter.SelectsPath(path) })
	if len(selected) > 0 {
		for info, err := range s.source.ListOnly(ctx, selected) {
			if info.Path == "" {
				return backend.AsError(err)
			}
			if _, declared := slices.BinarySearch(selected, info.Path); declared || (err != nil && filter.HasPathBelow(selected, info.Path)) {
				return nil
			}
		}
	}
	return errcode.Errorf(errcode.Checksum, "checksum file lists none of the selected source files; "+
		"its paths, such as %.200q, must be relative to the source", example)
}
