package syncio

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"os"
	"slices"
	"strings"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/filter"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Lister lists the selected files of two folders for a plan or a comparison.
type Lister struct {
	// SplitPoints and Retry are the same as in [backend.ListOptions], for both folders.
	SplitPoints backend.SplitPoints
	Retry       retry.Policy
	// FoundPartial, if not nil, is called for each partial file seen while listing the destination.
	FoundPartial func(Partial)
	// Folders makes ListSource and ListDestination also yield folders.
	Folders bool

	rules               *plan.Rules
	policy              folderPolicy
	source, destination *filetree.Tree
	// backup is the backup folder, or nil.
	backup *filetree.Tree
	// emptied is [Syncer.Emptied].
	emptied bool
	// lookups is the number of paths looked up concurrently.
	lookups int
}

// NewLister returns a Lister for two folders outside a run.
func NewLister(source, destination *filetree.Tree, rules *plan.Rules) *Lister {
	return &Lister{rules: rules, policy: policyOf(rules), source: source, destination: destination, lookups: 1}
}

// Lister returns the run's Lister.
func (s *Syncer) Lister() *Lister {
	l := NewLister(s.source.Tree, s.destination.Tree, s.rules)
	l.emptied = s.Emptied
	l.lookups = s.Concurrency()
	if s.backup != nil {
		l.backup = s.backup.Tree
	}
	return l
}

// readAheadFiles is the number of files that a listing buffers ahead of its reader.
const readAheadFiles = 2048

// ListSource yields the source files, starting after the given path in sort order. A fatal error, such as a missing
// source, is yielded as a File with an empty Path.
func (l *Lister) ListSource(ctx context.Context, after string) iter.Seq[plan.File] {
	return readAhead(ctx, func(ctx context.Context, yield func(plan.File) bool) {
		guarded := l.guardWrites(l.policy.markSources(l.source, yield))
		ls := l.newListing(l.source, after, func(f plan.File) bool {
			if l.rules.MayHideFolder(f.Path, &f.Version) && l.source.LeadsToFolder(ctx, f.Path) {
				f.Version.ETag = plan.LinkToFolder
			}
			return guarded(f)
		})
		ls.folders = l.Folders
		flush := l.omitMarkers(ctx, ls)
		err := ls.list(ctx)
		if err == nil {
			flush()
			return
		}
		if err.Code == errcode.SourceMissing && !ls.begun && l.source.IsObject(ctx) {
			err = errcode.Errorf(errcode.NotFolder, "URL refers to an object, not a folder")
		}
		if ls.begun || !l.policy.isEmptied(l, err) {
			yield(plan.File{Err: err})
		}
	})
}

// ListDestination is like [Lister.ListSource], but lists the destination. A missing destination is
// treated as empty.
func (l *Lister) ListDestination(ctx context.Context, after string) iter.Seq[plan.File] {
	return readAhead(ctx, func(ctx context.Context, yield func(plan.File) bool) {
		ls := l.newListing(l.destination, after, yield)
		ls.folders = l.Folders
		if l.FoundPartial != nil {
			ls.opts.Temporary = visitPartials("", l.FoundPartial)
		} else if l.rules.IgnoresExtra && l.sharesNoName() {
			return
		}
		if err := ls.list(ctx); err != nil && (ls.begun || err.Code != errcode.SourceMissing) {
			yield(plan.File{Err: err})
		}
	})
}

// sharesNoName reports whether two local folders are known to have no entry of the same name. Listing the destination
// then finds only extra files, and would make copying many folders into it take quadratic time.
func (l *Lister) sharesNoName() bool {
	if l.source.Local == nil || l.destination.Local == nil {
		return false
	}
	names, err := os.ReadDir(l.source.Name(""))
	return err == nil && len(names) > 0 && !slices.ContainsFunc(names, func(entry fs.DirEntry) bool {
		_, err := os.Lstat(l.destination.Name(entry.Name()))
		return !errors.Is(err, fs.ErrNotExist)
	})
}

// readAhead runs a listing in a goroutine. An interrupted listing ends with an error.
func readAhead(ctx context.Context, list func(context.Context, func(plan.File) bool)) iter.Seq[plan.File] {
	return func(yield func(plan.File) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		files := make(chan plan.File, readAheadFiles)
		done := panics.Start(ctx, func() error {
			defer close(files)
			list(ctx, func(f plan.File) bool {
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
			yield(plan.File{Err: &errcode.Error{
				Code:    errcode.ListFailed,
				Message: "the listing was interrupted",
				Err:     err,
			}})
		}
	}
}

// listing is the state of one listing.
type listing struct {
	*filetree.Tree
	opts   backend.ListOptions
	filter *filter.Selection
	after  string
	yield  func(plan.File) bool
	begun  bool
	// folders makes the listing also yield folders, as paths that end in a slash.
	folders bool
	// skips, if not nil, selects additional folders to omit.
	skips func(folder string) bool
}

// newListing returns a listing of x. If the sync deletes excluded files, the filter is not applied to the destination.
func (l *Lister) newListing(x *filetree.Tree, after string, yield func(plan.File) bool) *listing {
	ls := &listing{Tree: x, opts: l.policy.listOptions(x), filter: &l.rules.Filter, after: after, yield: yield}
	ls.opts.SplitPoints = l.SplitPoints
	ls.opts.Retry = l.Retry
	if x == l.destination && l.rules.DeleteExcluded {
		ls.filter = &filter.Selection{}
	}
	if x == l.source && l.rules.DefaultLinks && l.rules.Links == "" && !l.rules.Renames {
		// A move follows no symlink, but must know which ones lead to data.
		ls.opts.FollowLinks = true
		ls.opts.Unfollowed = func(string) bool { return true }
	}
	return ls
}

// list runs the listing, and returns the error that ended it, if any.
func (ls *listing) list(ctx context.Context) *errcode.Error {
	opts := ls.opts
	opts.After = ls.after
	opts.Folders = ls.folders
	opts.Skip = ls.Hidden
	if len(ls.filter.Include)+len(ls.filter.Exclude)+len(ls.filter.Files) > 0 || ls.skips != nil {
		opts.Skip = func(path string) bool {
			return (strings.HasSuffix(path, "/") && ls.skipsFolder(path)) || (ls.Hidden != nil && ls.Hidden(path))
		}
	}
	for info, err := range ls.Lister.List(ctx, ls.Root, opts) {
		f := plan.File{Path: info.Path, Version: ls.Version(info), Folder: info.Dir && err == nil}
		if err != nil {
			switch e := backend.AsError(err); {
			case info.Path == "", filetree.StopsRun(e):
				return e
			case e.Code == errcode.ListName && ls.Scheme.HasBuckets() && info.Size >= 0:
				// The key is not a valid file name but may be valid in a destination bucket, so pass it on and let the
				// planner decide.
			case e.Code == errcode.ListName && plan.CheckPath(info.Path) != nil && !ls.Scheme.HasBuckets():
				f.Version = content.Version{Size: max(info.Size, 0)} // the rules fail this entry
			case strings.HasSuffix(f.Path, "/"):
				f = plan.File{Path: f.Path, Err: e}
			default: // a name that contains a slash would be mistaken for a path
				f = plan.File{Path: f.Path + "/", Err: e}
			}
		}
		ls.begun = true
		if !ls.yield(f) {
			break
		}
	}
	return nil
}

func (ls *listing) skipsFolder(folder string) bool {
	return ls.filter.SkipsFolder(folder) || (ls.skips != nil && ls.skips(folder))
}

// HidesSource reports whether [Lister.ListSource] omits a path because it is one of the node's internal files or
// belongs to another namespace.
func (l *Lister) HidesSource(path string) bool { return l.source.HiddenPart(path) != "" }

// guardWrites wraps yield to drop source files that would be copied to a path reserved for the node's internal files.
// In their place it yields a single error for the reserved folder.
func (l *Lister) guardWrites(yield func(plan.File) bool) func(plan.File) bool {
	reported := ""
	return func(f plan.File) bool {
		own := l.destination.HiddenPart(f.Path)
		if own == "" && l.backup != nil {
			own = l.backup.HiddenPart(f.Path)
		}
		switch {
		case own == "":
			return yield(f)
		case own == reported || !l.rules.Filter.SelectsPath(f.Path):
			return true
		}
		reported = own
		return yield(plan.File{Path: own, Err: errReserved()})
	}
}

func errReserved() *errcode.Error {
	return errcode.Errorf(errcode.PathDenied, "destination path contains the source, the backups or godwit's state or keys, "+
		"or belongs to another namespace; exclude the path")
}
