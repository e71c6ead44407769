package walk

import (
	"context"
	"strings"

	"godwit/transfer/errcode"
)

// loopRepeats is how many times a suspected symlink loop is followed to confirm it. It is less than Linux's limit of 40
// symlinks per path.
const loopRepeats = 32

// checkLoop returns an error if f is actually a symlink to one of its ancestors, even though the server reports it as a
// folder. It detects this by checking that f has the same entries as the ancestor, and that the entries are still the
// same after following the suspected loop many times.
func (w *walker) checkLoop(ctx context.Context, f *folder) error {
	probe := w.loopProbe(f)
	if probe == "" || f.noLoop {
		return nil
	}
	deep, err := w.read(ctx, probe, keepNone)
	switch {
	case err != nil && endsWalk(ctx, err):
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

// loopProbe returns a path for testing whether f is a symlink to an ancestor with the same entries. The path follows
// the suspected loop loopRepeats times. The result is "" if there is no such ancestor. Folders with a single entry need
// no check, because a loop through them yields nothing and stops at maxDepth.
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
