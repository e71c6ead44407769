package syncio

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"godwit/storage/disk"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// FolderWatch detects that a local destination folder was renamed or removed. No file fails in that case, because the
// next copy recreates the folder. It does not detect this for a subfolder, or across a restart or takeover; the next
// run then finds that the copies are missing. The zero value watches nothing.
type FolderWatch struct {
	destination *side
	// first is the folder as it was first seen, or nil.
	first fs.FileInfo
	// born is the folder's creation time, which distinguishes it from a new folder with the same inode.
	born time.Time
}

// WatchDestination starts watching the destination.
func (s *Syncer) WatchDestination() FolderWatch {
	if s.destination.Local == nil {
		return FolderWatch{}
	}
	return s.policy.watch(s.destination)
}

// Observe records the folder's identity the first time that it exists.
func (w *FolderWatch) Observe() {
	if w.destination != nil && w.first == nil {
		w.first, w.born = w.identify()
	}
}

func (w *FolderWatch) identify() (info fs.FileInfo, born time.Time) {
	path := w.destination.Name("")
	info, _ = os.Stat(path)
	return info, disk.BirthTime(path)
}

// MayBeReplaced reports whether the path now leads to something other than the observed folder. This is not conclusive,
// because overlay and network file systems can change a folder's identity.
func (w *FolderWatch) MayBeReplaced() bool {
	if w.first == nil {
		return false
	}
	now, born := w.identify()
	return !os.SameFile(w.first, now) || !born.Equal(w.born)
}

// CheckCopies confirms that the destination folder was renamed or removed, after [FolderWatch.MayBeReplaced] has
// suggested it. It returns an error if the copy of any synced entry is missing.
func (w *FolderWatch) CheckCopies(entries []plan.Entry) *errcode.Error {
	for _, e := range entries {
		if !e.IsInSync() {
			continue
		}
		if _, err := os.Lstat(w.destination.Name(e.Path)); errors.Is(err, fs.ErrNotExist) {
			return errcode.Errorf(errcode.DestMissing, "destination folder was renamed or removed during the run: %q is missing", e.Path)
		}
	}
	return nil
}
