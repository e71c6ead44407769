// Package walk turns server responses into listings that satisfy the [backend.Lister] contract: sorted
// bytewise, produced in bounded memory, and free of unsafe names.
//
// Use [Tree] for hierarchical storage and [Keys] for flat key spaces.
package walk

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"
	"sync"

	"github.com/cespare/xxhash/v2"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

const (
	// maxDepth is the maximum folder depth that is read.
	maxDepth = 512
	// maxDeepFailures limits the number of unreadable folders nested deeper than deepLevel. The limit detects infinite
	// trees, in which every branch eventually fails at maxDepth or at the path length limit.
	maxDeepFailures = 100
	deepLevel       = 30
)

// ErrChanged is the cause of errors that may be due to the folder changing while it was being read.
var ErrChanged = errors.New("folder changed during listing")

// Tree is a folder hierarchy that is read one folder at a time.
type Tree struct {
	// ReadDir calls add for each entry of a folder, in any order, and stops if add returns an error. dir is "" for the
	// listed folder, and otherwise a relative path that ends in a slash. An entry's Path is its name as the server
	// reports it, without a trailing slash. ReadDir returns nil only if it is certain that it saw all entries. It is
	// called again after a transient error, or one that wraps [ErrChanged]. It returns source.not_found if the folder
	// does not exist.
	ReadDir func(ctx context.Context, dir string, add func(backend.Info) error) error
	// ReportsLinks is set if symlinks are never reported as folders, which rules out loops.
	ReportsLinks bool
	// Links is nil if the backend cannot follow symlinks.
	Links *Links
	// Concurrency is how many ReadDir calls may run at once; 0 means 1. If it is greater than 1, folders are prefetched
	// on other goroutines, and some may be read twice. The host limiter may delay calls. Calls never wait for the
	// listing's consumer, and never outlive the listing.
	Concurrency int
	// Limit, if not nil, returns the current limit on concurrent ReadDir calls. At least one call is always allowed.
	Limit func() int
}

// List implements [backend.Lister] for a tree. It reads no folder that sorts before opts.After.
func (t Tree) List(ctx context.Context, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) {
		w := &walker{Tree: t, opts: opts, yield: yield}
		w.ahead = newAhead(ctx, w)
		defer w.ahead.close()
		if err := w.visit(ctx, ""); err != nil && !w.stopped {
			yield(backend.Info{}, err)
		}
	}
}

// walker is the state of one listing.
type walker struct {
	Tree
	opts  backend.ListOptions
	yield func(backend.Info, error) bool
	// stopped is set once yield returns false.
	stopped bool
	// open holds the folders on the path from the listed folder to the current folder.
	open []*folder
	// deepFailures counts the unreadable folders nested deeper than deepLevel.
	deepFailures int
	// forbidsBursts is set once the server has been seen to use 403 responses for rate limiting.
	forbidsBursts bool
	ahead         *ahead
	// skipping serializes calls to opts.Skip.
	skipping sync.Mutex
	// followed holds the folders that are, or are below, a followed symlink. Only their entries can be anywhere on the
	// disk, so only those need the slow check by opts.Unfollowed.
	followed sync.Map
}

// concurrency returns how many folders may be read at a time.
func (w *walker) concurrency() int {
	switch {
	case !w.opts.Recursive, w.Concurrency < 1:
		return 1
	case w.opts.Concurrency > 0:
		return min(w.Concurrency, w.opts.Concurrency)
	}
	return w.Concurrency
}

func (w *walker) emit(entry backend.Info, err error) {
	w.stopped = !w.yield(entry, err)
}

// visit yields a folder's entries. It returns only errors that abort the whole listing.
func (w *walker) visit(ctx context.Context, dir string) error {
	f, err := w.enter(ctx, dir)
	if dir != "" && isMissing(err) {
		if err = w.confirmGone(ctx, dir, err); err == nil {
			return nil
		}
	}
	if err != nil {
		if dir == "" || endsWalk(ctx, err) {
			return err
		}
		if err := w.countFailure(); err != nil {
			return err
		}
		w.emit(backend.Info{Path: dir, Dir: true, Size: unknownSize}, err)
		return nil
	}
	w.open = append(w.open, f)
	defer func() {
		w.open = w.open[:len(w.open)-1]
		f.close()
	}()
	w.ahead.expand(f)
	for entry, err := range f.entries.sorted() {
		switch {
		case err != nil:
			return err
		case ctx.Err() != nil:
			return interrupted(ctx)
		case entry.Unsafe:
			w.emit(entry.Info, unsafeName())
		case entry.Dir && w.opts.Recursive:
			if w.opts.Folders && entry.Path > w.opts.After {
				w.emit(entry.Info, nil)
			}
			if w.stopped {
				break
			}
			if err := w.visit(ctx, entry.Path); err != nil {
				return err
			}
		case w.mayFollow(entry):
			// This symlink could not be followed. Count it as a failure, because if the server does not resolve paths,
			// reaching its symlink limit is the only sign of a loop that involves several symlinks.
			if err := w.countFailure(); err != nil {
				return err
			}
			w.emit(entry.Info, nil)
		default:
			w.emit(entry.Info, nil)
		}
		if w.stopped {
			break
		}
	}
	return nil
}

// endsWalk reports whether the failure to read a folder stops the whole listing.
func endsWalk(ctx context.Context, err error) bool { return ctx.Err() != nil || !concernsFolder(err) }

// countFailure records that an entry of the current folder cannot be entered. It returns an error if the tree appears
// to be infinite.
func (w *walker) countFailure() error {
	if len(w.open) > deepLevel {
		w.deepFailures++
	}
	if w.deepFailures <= maxDeepFailures {
		return nil
	}
	return errcode.Errorf(errcode.ListFailed,
		"folder tree appears to be infinite: more than %d folders are over %d levels deep; "+
			"exclude symlink loops or server-generated folders below %q",
		maxDeepFailures, deepLevel, w.open[1].path)
}

// concernsFolder reports whether err affects only one folder, so that other folders may still be
// readable.
func concernsFolder(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && !e.Code.Retryable()
}

// enter reads a folder, unless it is too deep or part of a loop.
func (w *walker) enter(ctx context.Context, dir string) (*folder, error) {
	if len(w.open) > maxDepth {
		return nil, errcode.Errorf(errcode.ListFailed, "folder is more than %d levels deep", maxDepth)
	}
	f, failed := w.ahead.take(dir, w.capacity())
	if f == nil {
		var err error
		if f, err = w.read(ctx, dir, w.wanted); err != nil {
			return nil, err
		}
	}
	if failed != nil {
		w.ahead.excuse(failed)
		w.forbidsBursts = w.forbidsBursts || isForbidden(failed.err)
	}
	if err := w.checkLoop(ctx, f); err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// wanted reports whether an entry, or something below it, belongs to the listing.
func (w *walker) wanted(entry item) bool {
	w.skipping.Lock()
	defer w.skipping.Unlock()
	leadsToAfter := w.opts.Recursive && entry.isSubfolder() && strings.HasPrefix(w.opts.After, entry.Path)
	isInRange := entry.Path > w.opts.After || leadsToAfter
	return isInRange && !hidden(entry.Info, w.opts)
}

// capacity returns how many bytes of entries the next folder may keep in memory.
func (w *walker) capacity() int {
	capacity := sortMemory
	for _, above := range w.open {
		capacity -= above.entries.held
	}
	return max(capacity, minSortMemory)
}

// readOnce fills f with the entries for which keep returns true. It calls the before function ahead of each entry, and
// stops if that returns an error. It may run on any goroutine.
func (w *walker) readOnce(ctx context.Context, f *folder, keep func(item) bool, before func() error) error {
	add := func(entry item) error {
		if !keep(entry) {
			return nil
		}
		if entry.isSubfolder() {
			f.subfolders++
		}
		return f.entries.add(entry)
	}
	links := sorter{limit: minSortMemory}
	defer links.close()
	var text []byte
	_, belowLink := w.followed.Load(f.path)
	err := w.ReadDir(ctx, f.path, func(info backend.Info) error {
		if err := before(); err != nil {
			return err
		}
		if info.Path == "" {
			return errcode.Errorf(errcode.ListFailed, "server listed an entry without a name")
		}
		if !w.ReportsLinks {
			text = fmt.Appendf(text[:0], "%s/%t/%d/%d", info.Path, info.Dir, info.Size, info.ModTime.Unix())
			f.count++
			f.sum += xxhash.Sum64(text)
		}
		entry := item{Info: info, Unsafe: !safeName(info.Path)}
		entry.Path = f.path + info.Path
		switch {
		case belowLink && !info.Link && w.refuses(entry.Path):
			return nil
		case info.Dir:
			if belowLink {
				w.followed.Store(entry.Path+"/", true)
			}
			return add(asFolder(entry))
		case w.mayFollow(entry) && (keep(entry) || keep(asFolder(entry))):
			return links.add(entry)
		}
		return add(entry)
	})
	if err == nil {
		err = links.finish()
	}
	if err != nil {
		return err
	}
	for entry, err := range links.sorted() {
		if err == nil {
			entry, err = w.follow(ctx, f.path, entry)
		}
		if err == nil {
			err = add(entry)
		}
		if err != nil {
			return err
		}
	}
	return f.entries.finish()
}

func proceed() error { return nil }

// interrupted returns the error for a listing whose context is done.
func interrupted(ctx context.Context) error {
	return &errcode.Error{Code: errcode.ListFailed, Message: "listing was interrupted", Err: ctx.Err()}
}

// Fail returns a listing that yields only err.
func Fail(err error) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) { yield(backend.Info{}, err) }
}
