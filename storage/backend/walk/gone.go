package walk

import (
	"context"
	"errors"
	"path"
	"slices"

	"github.com/cespare/xxhash/v2"

	"godwit/transfer/errcode"
)

// maxContradictions is how many new listings of a folder may still have a subfolder that is reported
// as missing. After that the folder is not listed again: FTP servers report each forbidden folder as
// missing, and a folder may have thousands.
const maxContradictions = 3

// recheck is what new listings of an open folder have shown.
type recheck struct {
	// names has the sorted hashes of the names in the last new listing. It is valid if done is set.
	names []uint64
	done  bool
	// contradictions counts the listings that did not explain a missing subfolder.
	contradictions int
}

// lacks reports whether the last new listing has no entry of any type with the name of dir.
func (r *recheck) lacks(dir string) bool {
	_, found := slices.BinarySearch(r.names, hashName(dir))
	return r.done && !found
}

func hashName(entry string) uint64 { return xxhash.Sum64String(path.Base(entry)) }

func isMissing(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Code == errcode.SourceMissing
}

// confirmGone returns nil if dir, a subfolder of the current folder that is reported as missing, has
// really been removed. Servers report a folder that they refuse to show in the same way, and all
// folders are missing once a disk is unmounted. The error never has the code source.not_found, so that
// no caller takes it for evidence of absence.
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

// isGone reports whether a new listing of the open folder at a level lacks its subfolder dir, while
// the listed folder still has entries.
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
		// The listed folder is read last, so that it shows an unmount that has emptied the parent.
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
