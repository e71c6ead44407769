package walk

import (
	"context"
	"errors"
	"iter"
	"strings"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// lookahead is the number of keys that must arrive in sorted order before the first one is yielded. It spans two pages
// of an S3 listing, so that a server that sorts only within each page is detected.
const lookahead = 2000

// Keys yields the entries from a server that returns a flat list of all paths, usually in byte order. The server may
// omit paths up to and including after. Folder paths end in a slash.
type Keys func(ctx context.Context, after string) iter.Seq2[backend.Info, error]

// errUnsorted indicates that out-of-order keys were found before any key was yielded.
var errUnsorted = errors.New("keys are not sorted")

// List implements [backend.Lister] for keys. If the first keys are out of order, all keys are
// sorted before any is yielded. A later key that is out of order causes the error list.unsorted.
func (k Keys) List(ctx context.Context, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) {
		stopped := false
		emit := func(entry backend.Info) bool {
			path := entry.Path
			if entry.Dir {
				path = strings.TrimSuffix(path, "/")
			}
			isOmittedFolder := entry.Dir && opts.Recursive && !opts.Folders
			switch {
			case entry.Path <= opts.After || isOmittedFolder:
			case hidden(entry, opts) || inSkipped(path, opts):
			case strings.HasSuffix(path, "/") && entry.Size > 0:
				stopped = !yield(entry, folderWithContent())
			case !safePath(path):
				stopped = !yield(entry, unsafeName())
			default:
				stopped = !yield(entry, nil)
			}
			return !stopped
		}
		err := errUnsorted
		if !opts.SortFirst {
			err = k.stream(ctx, opts.After, emit)
		}
		if errors.Is(err, errUnsorted) {
			err = k.sort(ctx, emit)
		}
		if err != nil && !stopped {
			yield(backend.Info{}, err)
		}
	}
}

// inSkipped reports whether a path is in a skipped folder.
func inSkipped(path string, opts backend.ListOptions) bool {
	for i := 0; opts.Skip != nil && i < len(path); i++ {
		if path[i] == '/' && opts.Skip(path[:i+1]) {
			return true
		}
	}
	return false
}

// stream emits keys as they arrive and checks their order.
func (k Keys) stream(ctx context.Context, after string, emit func(backend.Info) bool) error {
	var first []backend.Info
	flush := func() bool {
		for _, entry := range first {
			if !emit(entry) {
				return false
			}
		}
		first = first[:0]
		return true
	}
	last := ""
	count := 0
	for entry, err := range k(ctx, after) {
		switch {
		case err != nil:
			return err
		case entry.Path == last:
			continue
		case entry.Path < last && count < lookahead:
			return errUnsorted
		case entry.Path < last:
			return errcode.Errorf(errcode.ListUnsorted, "server listed %q after %q", entry.Path, last)
		}
		last = entry.Path
		count++
		first = append(first, entry)
		if count >= lookahead && !flush() {
			return nil
		}
	}
	flush()
	return nil
}

// sort reads all keys from the beginning and emits them in order. It does not ask the server to skip any, because a
// server that does not sort its keys might skip the wrong ones.
func (k Keys) sort(ctx context.Context, emit func(backend.Info) bool) error {
	all := &sorter{limit: sortMemory}
	defer all.close()
	for entry, err := range k(ctx, "") {
		if err == nil {
			err = all.add(item{Info: entry})
		}
		if err != nil {
			return err
		}
	}
	if err := all.finish(); err != nil {
		return err
	}
	for entry, err := range all.sorted() {
		if err != nil || !emit(entry.Info) {
			return err
		}
	}
	return nil
}
