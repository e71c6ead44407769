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

// FolderWatch notices that a local destination folder was renamed or removed. The next copy creates the folder
// again, so no file fails. It does not notice that for a subfolder, or across a restart or a takeover; the next run
// then finds that the copies are missing. The zero value watches nothing.
type FolderWatch struct {
	destination *side
	// first is the folder as it was first seen, or nil.
	first fs.FileInfo
	// born tells it from a new folder that has the same inode.
	born time.Time
}

// WatchDestination begins to watch the destination.
func (s *Syncer) WatchDestination() FolderWatch {
	if s.destination.Local == nil {
		return FolderWatch{}
	}
	return s.policy.watch(s.destination)
}

// Observe remembers the folder the first time that it exists.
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

// MayBeReplaced reports whether the path has stopped leading to the observed folder. That is no proof,
// because overlay and network file systems can change the identity of a folder.
func (w *FolderWatch) MayBeReplaced() bool {
	if w.first == nil {
		return false
	}
	now, born := w.identify()
	return !os.SameFile(w.first, now) || !born.Equal(w.born)
}

// CheckCopies fails if the copy of a finished entry is missing. It is called if MayBeReplaced is true.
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
