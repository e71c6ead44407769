package filemove

import (
	"context"
	"os"
	"slices"
	"sync"

	"godwit/storage/backend"
)

// inode identifies a local file under all of its names.
type inode struct{ device, number uint64 }

// busyInodes maps each locked inode to a channel that is closed on unlock.
var busyInodes sync.Map

// lockInode serializes this process's removals of hard links to the same file. Renaming or removing one link changes
// the ctime of all of them, so a concurrent removal would mistake that for a write and keep its source.
func (f File) lockInode(ctx context.Context) (unlock func(), err error) {
	id, shared := f.sharedInode()
	if !shared {
		return func() {}, nil
	}
	done := make(chan struct{})
	for {
		holder, busy := busyInodes.LoadOrStore(id, done)
		if !busy {
			return func() {
				busyInodes.Delete(id)
				close(done)
			}, nil
		}
		released, _ := holder.(chan struct{})
		select {
		case <-released:
		case <-ctx.Done():
			return nil, backend.AsError(ctx.Err())
		}
	}
}

// areSeparateLinks reports whether two paths of one local file are known to be different hard links, so
// that removing one leaves the other.
func areSeparateLinks(a, b File) bool {
	_, sharedA := a.sharedInode()
	_, sharedB := b.sharedInode()
	if !sharedA || !sharedB {
		return false
	}
	folderA, errA := os.Stat(a.parent().At.Path())
	folderB, errB := os.Stat(b.parent().At.Path())
	if errA != nil || errB != nil {
		return false
	}
	if !os.SameFile(folderA, folderB) {
		return true
	}
	// Both names are in the same folder, so on a case-insensitive file system they may be two spellings of a single
	// entry. They are separate links only if both appear in the listing.
	entries, err := os.ReadDir(a.parent().At.Path())
	isOther := func(e os.DirEntry) bool { return e.Name() != a.name() && e.Name() != b.name() }
	return err == nil && len(slices.DeleteFunc(entries, isOther)) == 2
}
