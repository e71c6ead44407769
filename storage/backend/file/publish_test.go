package file

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// download is an upload whose only part is written.
type download struct {
	backend.Upload
	part backend.Part
}

// writeDownloads writes count downloads of size bytes to a folder.
func writeDownloads(t *testing.T, o *Backend, folder string, count int, size int64) (downloads []download) {
	for i := range count {
		at := storagetest.At(filepath.Join(folder, fmt.Sprint(i)))
		up, err := o.Begin(t.Context(), at, backend.BeginOptions{Token: "tok", Size: size})
		must(t, err)
		w, err := o.OpenPart(t.Context(), up, 1, 0, size)
		must(t, err)
		_, err = w.ReadFrom(bytes.NewReader(make([]byte, size)))
		must(t, err)
		part, err := w.Commit(t.Context())
		must(t, err)
		if _, err := os.Stat(filepath.Join(folder, journalName(up.ID))); err == nil && size <= preferredPart {
			t.Skip("the file system has no extended attributes")
		}
		downloads = append(downloads, download{up, part})
	}
	return downloads
}

// completeTogether completes the downloads while the disk is busy with another round, and calls done with each result.
func completeTogether(t *testing.T, o *Backend, d *slowDisk, downloads []download, done func(download, error)) {
	var calls sync.WaitGroup
	calls.Go(func() { _ = o.syncs.Sync(filepath.Dir(d.top)) })
	synctest.Wait()
	for _, dl := range downloads {
		calls.Go(func() {
			opts := backend.CompleteOptions{Token: "tok", Size: dl.part.Size, CRC64: dl.part.CRC64}
			_, err := o.Complete(t.Context(), dl.Upload, []backend.Part{dl.part}, opts)
			done(dl, err)
		})
	}
	calls.Wait()
}

// Each download is synced, renamed, and synced with its new folder before Complete returns. Only small ones on a local
// disk share the sync of their content.
func TestDownloadsShareFlushes(t *testing.T) {
	const small = 300 << 10
	const folderSyncs = 3 // the round that is under way, the new folder and its parent
	for _, c := range []struct {
		name          string
		volume        volume
		syncsVolume   bool
		count         int
		size          int64
		flushes       int
		volumeFlushes int
		unwritten     int64
	}{
		{"small", 1, true, minShared, small, folderSyncs + 1, 1, minShared * (small + syncOverhead)},
		{"already written", 1, true, minShared, preferredPart, folderSyncs + 1, 1, minShared * syncOverhead},
		{"alone", 1, true, 1, small, folderSyncs + 1, 0, 0},
		{"no syncfs", 1, false, minShared, small, folderSyncs + minShared, 0, 0},
		{"large", 1, true, minShared, preferredPart + 1, -1, 0, 0},
		{"network", 0, true, minShared, small, -1, 0, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o, d := newSlowDisk(t, c.syncsVolume)
				o.syncs.volumeOf = func(fs.FileInfo) volume { return c.volume }
				var volumeFlushes int
				var unwritten int64
				syncVolume := o.syncs.syncVolume
				if c.syncsVolume {
					o.syncs.syncVolume = func(v volume, dir string, n int64) error {
						volumeFlushes++
						unwritten += n
						return syncVolume(v, dir, n)
					}
				}
				downloads := writeDownloads(t, o, filepath.Join(d.top, "new"), c.count, c.size)
				completeTogether(t, o, d, downloads, func(dl download, err error) {
					if err != nil {
						t.Error(err)
					}
					d.expectDurable(dl.Name)
				})
				if c.flushes >= 0 && d.flushes != c.flushes {
					t.Errorf("%d flushes, want %d", d.flushes, c.flushes)
				}
				if volumeFlushes != c.volumeFlushes || unwritten != c.unwritten {
					t.Errorf("%d syncs of the volume for %d bytes, want %d for %d", volumeFlushes, unwritten, c.volumeFlushes, c.unwritten)
				}
			})
		})
	}
}

// A write error is reported only once, so a later attempt must not publish the bytes of a failed round.
func TestFailedRoundDiscardsDownloads(t *testing.T) {
	for _, count := range []int{1, minShared} {
		synctest.Test(t, func(t *testing.T) {
			o, d := newSlowDisk(t, true)
			var failure error = syscall.EIO
			o.syncs.syncFile = func(*os.File) error { return failure }
			o.syncs.syncVolume = func(volume, string, int64) error { return failure }
			downloads := writeDownloads(t, o, d.top, count, 100)
			for _, want := range []error{syscall.EIO, backend.ErrPartLost} {
				completeTogether(t, o, d, downloads, func(dl download, err error) {
					if _, statErr := os.Stat(dl.Name); !errors.Is(err, want) || statErr == nil {
						t.Errorf("%d files: Complete = %v, want %v; published: %t", count, err, want, statErr == nil)
					}
				})
				failure = nil
			}
		})
	}
}

func TestDownloadIsNotCompleteUntilItsFolderIsSynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, d := newSlowDisk(t, true)
		o.syncs.sync = func(string) error { return syscall.EIO }
		completeTogether(t, o, d, writeDownloads(t, o, d.top, 1, 100), func(_ download, err error) {
			if storage.KindOf(err) != storage.ErrUnknown {
				t.Errorf("Complete = %v, want ErrUnknown", err)
			}
		})
	})
}
