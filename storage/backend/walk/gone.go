package walk

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/cespare/xxhash/v2"

	"godwit/transfer/errcode"
)

// maxContradictions limits how often a folder is listed again in vain. When a subfolder is reported as missing, its
// parent is relisted to confirm that it is gone. After this many failures to confirm, we stop checking, because FTP
// servers report every forbidden folder as missing, and a folder may contain thousands of them.
const maxContradictions = 3

// recheck holds the results of relisting a folder to confirm that a subfolder is gone.
type recheck struct {
	// names holds the sorted hashes of the names in the latest relisting. It is valid only if done is set.
	names []uint64
	done  bool
	// contradictions counts how often listing the folder again failed to confirm that a missing subfolder is gone.
	contradictions int
}

// lacks reports whether an earlier relisting of the parent folder has already shown that dir is gone.
func (r *recheck) lacks(dir string) bool {
	_, found := slices.BinarySearch(r.names, hashName(dir))
	return r.done && !found
}

func hashName(entry string) uint64 { return xxhash.Sum64String(path.Base(entry)) }

func isMissing(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Code == errcode.SourceMissing
}

// confirmGone returns nil if dir, a subfolder of the current folder that was reported as missing, was really removed.
// The check is needed because servers also report inaccessible folders as missing, and all folders appear missing once
// a disk is unmounted. The error never has the code source.not_found, so that callers do not conclude that the folder
// was deleted.
func (w *walker) confirmGone(ctx context.Context, dir string, missing error) error {
	gone, err := w.isGone(ctx, len(w.open)-1, dir)
	if gone {
		return nil
	}
	if err != nil && !concernsFolder(err) {
		return err
	}
	cause, _ := errors.AsType[*errcode.Error](missing)
	e := errcode.Errorf(errcode.ListFailed,
		"cannot read listed folder: %s; check its permissions and that its disk is mounted, or exclude it from the sync", cause.Message)
	e.Status = cause.Status
	return e
}

// isGone confirms that the subfolder dir was removed by listing its parent, w.open[level], again. It reports false if
// the top-level folder is empty, because an unmounted disk would look the same.
func (w *walker) isGone(ctx context.Context, level int, dir string) (bool, error) {
	parent := w.open[level]
	if parent.recheck.lacks(dir) {
		return true, nil
	}
	if parent.recheck.contradictions == maxContradictions {
		return false, nil
	}
	names, err := w.readNames(ctx, parent.path)
	var valid bool
	switch {
	case isMissing(err) && level > 0:
		valid, err = w.isGone(ctx, level-1, parent.path)
	case err != nil:
	case level == 0:
		valid = len(names) > 0
	default:
		// Read the top-level folder last, to detect an unmount that made the parent look empty.
		var top []uint64
		top, err = w.readNames(ctx, "")
		valid = len(top) > 0
	}
	if valid {
		parent.recheck.names = names
		parent.recheck.done = true
	}
	if parent.recheck.lacks(dir) {
		return true, nil
	}
	parent.recheck.contradictions++
	return false, err
}

// readNames returns the sorted hashes of the names in a folder, without godwit's temporary files.
func (w *walker) readNames(ctx context.Context, dir string) ([]uint64, error) {
	var names []uint64
	f, err := w.read(ctx, dir, func(entry item) bool {
		if entry.Dir || !Temporary(path.Base(entry.Path)) {
			names = append(names, hashName(entry.Path))
		}
		return false
	})
	if err != nil {
		return nil, err
	}
	f.close()
	slices.Sort(names)
	return names, nil
}
