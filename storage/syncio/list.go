package syncio

import (
	"context"
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// readAheadFiles is how far a listing runs ahead of its reader.
const readAheadFiles = 2048

// ListSource yields the source's files whose paths sort after the argument after. An error that
// ends the listing, such as a missing source, is yielded as a File with an empty Path.
func (s *Syncer) ListSource(ctx context.Context, after string) iter.Seq[syncs.File] {
	return readAhead(ctx, func(ctx context.Context, yield func(syncs.File) bool) {
		l := s.newListing(s.source, after, s.guardWrites(s.markAside(yield)))
		flush := s.omitMarkers(ctx, l)
		err := l.list(ctx)
		if err == nil {
			flush()
			return
		}
		if err.Code == errcode.SourceMissing && !l.begun && s.source.isObject(ctx) {
			err = errcode.Errorf(errcode.NotFolder, "the URL names an object, not a folder")
		}
		if l.begun || !s.isEmptied(err) {
			yield(syncs.File{Err: err})
		}
	})
}

// ListDestination is like [Syncer.ListSource], but lists the destination. A missing destination is
// treated as empty.
func (s *Syncer) ListDestination(ctx context.Context, after string) iter.Seq[syncs.File] {
	return readAhead(ctx, func(ctx context.Context, yield func(syncs.File) bool) {
		l := s.newListing(s.destination, after, yield)
		if err := l.list(ctx); err != nil && (l.begun || err.Code != errcode.SourceMissing) {
			yield(syncs.File{Err: err})
		}
	})
}

// readAhead runs a listing in a goroutine. A listing that is interrupted ends with an error.
func readAhead(ctx context.Context, list func(context.Context, func(syncs.File) bool)) iter.Seq[syncs.File] {
	return func(yield func(syncs.File) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		files := make(chan syncs.File, readAheadFiles)
		done := panics.Start(ctx, func() error {
			defer close(files)
			list(ctx, func(f syncs.File) bool {
				select {
				case files <- f:
					return ctx.Err() == nil
				case <-ctx.Done():
					return false
				}
			})
			return ctx.Err()
		})
		for f := range files {
			if !yield(f) {
				return
			}
		}
		if err := <-done; err != nil {
			yield(syncs.File{Err: &errcode.Error{
				Code:    errcode.ListFailed,
				Message: "the listing was interrupted",
				Err:     err,
			}})
		}
	}
}

// treeOptions returns the options that list all files of the end.
func (x *end) treeOptions() backend.ListOptions {
	return backend.ListOptions{
		Recursive:   true,
		SortFirst:   x.sortFirst,
		FollowLinks: x.follow,
		AnyIndex:    x.anyIndex,
		Concurrency: x.connections,
	}
}

// listing is the state of one listing.
type listing struct {
	*end
	filter *syncs.Selection
	after  string
	yield  func(syncs.File) bool
	begun  bool
	// folders also yields the folders, as paths that end in a slash.
	folders bool
	// skips, unless it is nil, selects further folders to omit.
	skips func(folder string) bool
}

// newListing returns the listing of an end. The destination is listed whole if excluded files are deleted.
func (s *Syncer) newListing(x *end, after string, yield func(syncs.File) bool) *listing {
	l := &listing{end: x, filter: &s.rules.Filter, after: after, yield: yield}
	if x == s.destination && s.rules.DeleteExcluded {
		l.filter = &syncs.Selection{}
	}
	return l
}

// list runs the listing, and returns the error that ended it, if any.
func (l *listing) list(ctx context.Context) *errcode.Error {
	opts := l.treeOptions()
	opts.After = l.after
	opts.Folders = l.folders
	opts.Skip = l.hidden
	if len(l.filter.Include)+len(l.filter.Exclude)+len(l.filter.Files) > 0 || l.skips != nil {
		opts.Skip = func(path string) bool {
			return (strings.HasSuffix(path, "/") && l.skipsFolder(path)) || (l.hidden != nil && l.hidden(path))
		}
	}
	for info, err := range l.lister.List(ctx, l.folder, opts) {
		f := syncs.File{Path: info.Path, Version: l.version(info)}
		if err != nil {
			switch e := backend.AsError(err); {
			case info.Path == "", StopsRun(e):
				return e
			case e.Code == errcode.ListName && l.scheme.HasBuckets() && info.Size >= 0:
				// Another bucket can have such a key, so the rules decide.
			case e.Code == errcode.ListName && syncs.CheckPath(info.Path) != nil && !l.scheme.HasBuckets():
				f.Version = content.Version{Size: max(info.Size, 0)} // the rules fail this entry
			case strings.HasSuffix(f.Path, "/"):
				f = syncs.File{Path: f.Path, Err: e}
			default: // a name with a slash, which would pass for a path
				f = syncs.File{Path: f.Path + "/", Err: e}
			}
		}
		l.begun = true
		if !l.yield(f) {
			break
		}
	}
	return nil
}

func (l *listing) skipsFolder(folder string) bool {
	return l.filter.SkipsFolder(folder) || (l.skips != nil && l.skips(folder))
}

// isObject reports whether the folder, without its final slash, is an object in a bucket.
func (x *end) isObject(ctx context.Context) bool {
	if !x.scheme.HasBuckets() || x.folder.Path() == "" {
		return false
	}
	at := x.folder
	at.Place = place.Of(strings.TrimSuffix(at.URL(), "/"))
	_, err := x.backend.Stat(ctx, at)
	return err == nil
}

// isEmpty reports whether a listing shows a folder to be empty.
func (x *end) isEmpty(ctx context.Context, folder backend.Location) (bool, error) {
	for info, err := range x.lister.List(ctx, folder, backend.ListOptions{AnyIndex: x.anyIndex}) {
		if info.Path == "" {
			return false, err
		}
		return false, nil
	}
	return true, nil
}

// listOnly lists the files among the sorted paths, and the entries whose names are folders of those
// paths. It yields an error with a path for a folder that cannot be read.
func (x *end) listOnly(ctx context.Context, paths []string) iter.Seq2[backend.Info, error] {
	first := paths[0]
	last := paths[len(paths)-1]
	opts := x.treeOptions()
	if x.scheme.HasBuckets() { // a bucket cannot skip keys, but can begin at one
		_, size := utf8.DecodeLastRuneInString(first)
		opts.After = first[:len(first)-size]
	} else {
		opts.Skip = func(path string) bool {
			_, wanted := slices.BinarySearch(paths, path)
			return !wanted && !hasPrefix(paths, strings.TrimSuffix(path, "/")+"/")
		}
	}
	return func(yield func(backend.Info, error) bool) {
		for info, err := range x.lister.List(ctx, x.folder, opts) {
			if info.Path > last || !yield(info, err) {
				return
			}
		}
	}
}

// hasPrefix reports whether one of the sorted paths begins with a prefix.
func hasPrefix(paths []string, prefix string) bool {
	i, _ := slices.BinarySearch(paths, prefix)
	return i < len(paths) && strings.HasPrefix(paths[i], prefix)
}
