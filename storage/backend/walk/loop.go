package walk

import (
	"context"
	"strings"

	"godwit/transfer/errcode"
)

// loopRepeats is how many levels deep a folder must contain itself to be treated as a loop. It is below Linux's limit
// of 40 symlinks per path.
const loopRepeats = 32

// checkLoop returns an error if f is really a link to an ancestor folder, although the server
// reports it as a folder. Such a link has the same entries as the ancestor, and still has them when
// the path from the ancestor to f is repeated many times.
func (w *walker) checkLoop(ctx context.Context, f *folder) error {
	probe := w.loopProbe(f)
	if probe == "" || f.noLoop {
		return nil
	}
	deep, err := w.read(ctx, probe, keepNone)
	switch {
	case err != nil && (ctx.Err() != nil || !concernsFolder(err)):
		return err
	case err == nil && f.hasSameEntries(deep):
		return errcode.Errorf(errcode.ListFailed, "folder loop detected: probably a symlink to a parent folder")
	}
	return nil
}

// rulesOutLoop reports whether f is certainly not a loop. It runs during prefetching, on any goroutine, and leaves
// uncertain cases to checkLoop.
func (w *walker) rulesOutLoop(ctx context.Context, f *folder) bool {
	probe := w.loopProbe(f)
	if probe == "" {
		return true
	}
	deep := newFolder(f, probe, minSortMemory)
	if err := w.readOnce(ctx, deep, keepNone, proceed); err != nil {
		return isMissing(err)
	}
	return !f.hasSameEntries(deep)
}

// loopProbe returns the path to read to test whether f is a loop, or "" if no ancestor has the same entries. Folders
// with a single entry need no check: a loop through them yields nothing and stops at maxDepth.
func (w *walker) loopProbe(f *folder) string {
	if w.ReportsLinks || f.count < 2 {
		return ""
	}
	for above := f.parent; above != nil; above = above.parent {
		if f.hasSameEntries(above) {
			return above.path + strings.Repeat(strings.TrimPrefix(f.path, above.path), loopRepeats)
		}
	}
	return ""
}

func (f *folder) hasSameEntries(other *folder) bool {
	return other.count == f.count && other.sum == f.sum
}

func keepNone(item) bool { return false }
