// Package walk turns server responses into the listings that [backend.Lister] promises: in byte
// order, in bounded memory, and without unsafe names.
//
// [Tree] is for places that have folders, and [Keys] is for places that have a flat list of keys.
package walk

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

const (
	// maxDepth is how many levels of folders are read.
	maxDepth = 512
	// maxDeepFailures is how many folders below deepLevel may be unreadable. Each branch of an endless
	// tree fails somewhere down there, at maxDepth or at the limit for the length of a path.
	maxDeepFailures = 100
	deepLevel       = 30
	// loopRepeats is how many levels deep a folder must contain itself to be treated as a loop. It
	// is below the 40 links that Linux follows at most in a path.
	loopRepeats = 32
	// attempts is how many times a folder is read if the errors are transient.
	attempts      = 3
	retryDelay    = 200 * time.Millisecond
	maxRetryAfter = 30 * time.Second
)

// ErrChanged is the cause of an error that may be due to a change of the folder while it was read.
var ErrChanged = errors.New("the folder has changed")

// Tree is a place whose folders are read one at a time.
type Tree struct {
	// ReadDir calls add for each entry of a folder, in any order, and stops at an error of add. Dir
	// is "" for the listed folder, and otherwise a relative path that ends in a slash. The Path of
	// an entry is its name as the server reports it, without a final slash. ReadDir returns nil only
	// if it has certainly seen all entries. It is called again after a transient error, or one that
	// wraps [ErrChanged]. For a folder that does not exist it returns source.not_found.
	ReadDir func(ctx context.Context, dir string, add func(backend.Info) error) error
	// ReportsLinks is set if a link is never reported as a folder, so that there are no loops.
	ReportsLinks bool
}

// List implements [backend.Lister] for a tree. It reads no folder that sorts before opts.After.
func (t Tree) List(ctx context.Context, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) {
		w := &walker{Tree: t, opts: opts, yield: yield}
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
	// stopped is set when the caller wants no more entries.
	stopped bool
	// open holds the folders on the path from the listed folder to the current folder.
	open []*folder
	// deepFailures counts the unreadable folders below deepLevel.
	deepFailures int
}

// folder is a folder that has been read.
type folder struct {
	path    string
	entries *sorter
	// count and sum are a fingerprint of the folder's entries that does not depend on their order.
	count int
	sum   uint64

	recheck recheck
}

func (w *walker) emit(entry backend.Info, err error) {
	w.stopped = !w.yield(entry, err)
}

// visit yields the entries of a folder. It returns the errors that end the listing.
func (w *walker) visit(ctx context.Context, dir string) error {
	f, err := w.enter(ctx, dir)
	if dir != "" && isMissing(err) {
		if err = w.confirmGone(ctx, dir, err); err == nil {
			return nil
		}
	}
	if err != nil {
		if dir == "" || ctx.Err() != nil || !concernsFolder(err) {
			return err
		}
		if len(w.open) > deepLevel {
			w.deepFailures++
		}
		if w.deepFailures > maxDeepFailures {
			return errcode.Errorf(errcode.ListFailed,
				"the tree seems to have no end: more than %d folders that are over %d levels deep cannot be read; "+
					"exclude the folders that the server generates, below %q",
				maxDeepFailures, deepLevel, w.open[1].path)
		}
		w.emit(backend.Info{Path: dir, Dir: true, Size: unknownSize}, err)
		return nil
	}
	w.open = append(w.open, f)
	defer func() {
		w.open = w.open[:len(w.open)-1]
		f.entries.close()
	}()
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
		default:
			w.emit(entry.Info, nil)
		}
		if w.stopped {
			break
		}
	}
	return nil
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
		return nil, errcode.Errorf(errcode.ListFailed, "the folder is more than %d levels deep", maxDepth)
	}
	f, err := w.read(ctx, dir, w.wanted)
	if err != nil {
		return nil, err
	}
	if err := w.checkLoop(ctx, f); err != nil {
		f.entries.close()
		return nil, err
	}
	return f, nil
}

// checkLoop returns an error if f is really a link to an ancestor folder, although the server
// reports it as a folder. Such a link has the same entries as the ancestor, and still has them when
// the path from the ancestor to f is repeated many times.
func (w *walker) checkLoop(ctx context.Context, f *folder) error {
	same := func(other *folder) bool { return other.count == f.count && other.sum == f.sum }
	// Folders with a single entry need no check: a loop through them yields nothing, and ends at
	// maxDepth.
	if w.ReportsLinks || f.count < 2 {
		return nil
	}
	for _, above := range slices.Backward(w.open) {
		if !same(above) {
			continue
		}
		step := strings.TrimPrefix(f.path, above.path)
		deep, err := w.read(ctx, above.path+strings.Repeat(step, loopRepeats), func(item) bool { return false })
		switch {
		case err != nil && (ctx.Err() != nil || !concernsFolder(err)):
			return err
		case err == nil && same(deep):
			return errcode.Errorf(errcode.ListFailed, "the folder contains itself: it is probably a link to a folder above")
		}
		break
	}
	return nil
}

// wanted reports whether an entry, or something below it, belongs to the listing.
func (w *walker) wanted(entry item) bool {
	leadsToAfter := w.opts.Recursive && entry.Dir && !entry.Unsafe && strings.HasPrefix(w.opts.After, entry.Path)
	return (entry.Path > w.opts.After || leadsToAfter) && !hidden(entry.Info, w.opts)
}

// read reads a folder, retrying after transient errors, and keeps the entries that keep selects.
func (w *walker) read(ctx context.Context, dir string, keep func(item) bool) (*folder, error) {
	for attempt := 1; ; attempt++ {
		f, err := w.readOnce(ctx, dir, keep)
		e, _ := errors.AsType[*errcode.Error](err)
		if e == nil || attempt == attempts {
			return f, err
		}
		if !e.Code.Retryable() && !errors.Is(e, ErrChanged) {
			return nil, err
		}
		select {
		case <-time.After(max(retryDelay*time.Duration(attempt-1), min(e.RetryAfter, maxRetryAfter))):
		case <-ctx.Done():
			return nil, err
		}
	}
}

func (w *walker) readOnce(ctx context.Context, dir string, keep func(item) bool) (*folder, error) {
	room := sortMemory
	for _, above := range w.open {
		room -= above.entries.held
	}
	f := &folder{path: dir, entries: &sorter{limit: max(room, minSortMemory)}}
	var text []byte
	err := w.ReadDir(ctx, dir, func(info backend.Info) error {
		if info.Path == "" {
			return errcode.Errorf(errcode.ListFailed, "the server reports an entry without a name")
		}
		text = fmt.Appendf(text[:0], "%s/%t/%d/%d", info.Path, info.Dir, info.Size, info.ModTime.Unix())
		f.count++
		f.sum += xxhash.Sum64(text)
		entry := item{Info: info, Unsafe: !safeName(info.Path)}
		entry.Path = dir + info.Path
		if info.Dir {
			entry.Path += "/"
			entry.Size = unknownSize
		}
		if !keep(entry) {
			return nil
		}
		return f.entries.add(entry)
	})
	if err != nil {
		f.entries.close()
		return nil, err
	}
	return f, nil
}

// interrupted returns the error for a listing whose context has ended.
func interrupted(ctx context.Context) error {
	return &errcode.Error{Code: errcode.ListFailed, Message: "the listing was interrupted", Err: ctx.Err()}
}

// Fail returns a listing that consists of an error.
func Fail(err error) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) { yield(backend.Info{}, err) }
}
