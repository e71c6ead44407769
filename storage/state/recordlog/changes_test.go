package recordlog

import (
	"slices"
	"testing"

	"godwit/storage/disk"
)

func TestChangesAreThoseOfOtherProcesses(t *testing.T) {
	for _, compacts := range []bool{false, true} {
		root := t.TempDir()
		own := openLog(t, root)
		other := openLog(t, root)
		create(t, other, "unchanged", "1")
		deleted := create(t, other, "deleted", "1")
		wantBody(t, own, "deleted", "1")
		own.TrackChanges()
		create(t, own, "own", "1")
		create(t, other, "new", "1")
		if err := other.Delete(t.Context(), "deleted", deleted); err != nil {
			t.Fatal(err)
		}
		if compacts {
			if err := other.Compact(); err != nil {
				t.Fatal(err)
			}
		}
		if got, want := slices.Sorted(slices.Values(own.Changes())), []string{"deleted", "new"}; !slices.Equal(got, want) {
			t.Errorf("compacts %v: Changes() = %q, want %q", compacts, got, want)
		}
		if got := own.Changes(); len(got) > 0 {
			t.Errorf("compacts %v: the second call returns %q", compacts, got)
		}
	}
}

func TestHeldWritesLeaveTheLockToOthers(t *testing.T) {
	root := t.TempDir()
	held := openLog(t, root)
	other := openLog(t, root)
	release := held.HoldWrites()
	written := make(chan error)
	go func() {
		_, err := held.Create(t.Context(), "a", nil)
		written <- err
	}()
	create(t, other, "a", "1")
	if free, err := disk.TryLock(other.lock); !free || err != nil {
		t.Errorf("TryLock = %v, %v while the writes are held", free, err)
	}
	_ = disk.Unlock(other.lock)
	release()
	if err := <-written; err == nil {
		t.Error("the held write came first")
	}
}
