package file

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
	"godwit/transfer/place"
)

// namesIn returns the names in a folder.
func namesIn(t *testing.T, folder string) (names []string) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		t.Error(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

// beginUpload writes a partial file and its journal, and returns the function that completes the upload.
func beginUpload(t *testing.T, o *Backend, path string) (complete func() error) {
	content := []byte("the content")
	size := int64(len(content))
	up, err := o.Begin(t.Context(), storagetest.At(path), backend.BeginOptions{Token: "tok", Size: -1})
	must(t, err)
	must(t, os.WriteFile(filepath.Join(filepath.Dir(path), up.ID), content, 0o600))
	part := backend.Part{Number: 1, Size: size, CRC64: crc64nvme.Checksum(content)}
	part.ETag = partETag(part.CRC64)
	must(t, os.WriteFile(filepath.Join(filepath.Dir(path), journalName(up.ID)), encodeEntry(part), 0o600))
	return func() error {
		_, err := o.Complete(t.Context(), up, []backend.Part{part}, backend.CompleteOptions{Token: "tok", Size: size, CRC64: part.CRC64})
		return err
	}
}

// folderChanges has the calls that rename or remove a file. Each function prepares its call.
var folderChanges = map[string]func(t *testing.T, o *Backend, path string) func() error{
	"rename": func(t *testing.T, o *Backend, path string) func() error {
		return func() error { return o.Rename(t.Context(), storagetest.At(path), storagetest.At(path+"-new")) }
	},
	"set aside": func(t *testing.T, o *Backend, path string) func() error {
		return func() error {
			return o.Rename(t.Context(), storagetest.At(path), storagetest.At(path+place.AsideSuffix))
		}
	},
	"unlink": func(t *testing.T, o *Backend, path string) func() error {
		return func() error { return o.Unlink(t.Context(), storagetest.At(path)) }
	},
	"remove": func(t *testing.T, o *Backend, path string) func() error {
		return func() error { return o.Remove(t.Context(), storagetest.At(path)) }
	},
	"complete": func(t *testing.T, o *Backend, path string) func() error {
		return beginUpload(t, o, path+"-new")
	},
}

// On FAT, a change waits for the sync that is under way. Other file systems make it at once.
func TestChangesOnFATDoNotOverlapSyncs(t *testing.T) {
	for name, prepare := range folderChanges {
		for _, fat := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s/FAT=%t", name, fat), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					o, err := New(Config{})
					must(t, err)
					defer time.Sleep(2 * folderIdleTimeout)
					folder := t.TempDir()
					path := filepath.Join(folder, "file")
					must(t, os.WriteFile(path, []byte("content"), 0o600))
					change := prepare(t, o, path)
					before := namesIn(t, folder)

					release := make(chan struct{})
					o.syncs.volumeOf = func(fs.FileInfo) volume { return 1 }
					o.syncs.isFAT = func(*os.File) bool { return fat }
					o.syncs.sync = func(string) error { <-release; return nil }
					var calls sync.WaitGroup
					for _, call := range []func() error{func() error { return o.syncs.Sync(folder) }, change} {
						calls.Go(func() {
							if err := call(); err != nil {
								t.Error(err)
							}
						})
						synctest.Wait()
					}
					if during := namesIn(t, folder); slices.Equal(during, before) != fat {
						t.Errorf("the folder has %q during the sync, and had %q before", during, before)
					}
					close(release)
					calls.Wait()
					if slices.Equal(namesIn(t, folder), before) {
						t.Error("the folder did not change")
					}
				})
			})
		}
	}
}

// The system reports a write error only once, so the success of a later sync must not hide it.
func TestChangeOnFATReportsAFailedSync(t *testing.T) {
	for name, prepare := range folderChanges {
		o, err := New(Config{})
		must(t, err)
		path := filepath.Join(t.TempDir(), "file")
		must(t, os.WriteFile(path, []byte("content"), 0o600))
		change := prepare(t, o, path)
		broken := errors.New("broken")
		next := broken
		o.syncs.volumeOf = func(fs.FileInfo) volume { return 1 }
		o.syncs.isFAT = func(*os.File) bool { return true }
		o.syncs.sync = func(string) error {
			err := next
			next = nil
			return err
		}
		if err := change(); !errors.Is(err, broken) || storage.KindOf(err) != storage.ErrUnknown {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A power loss after Complete must not bring the journal back.
func TestJournalIsRemovedBeforeTheLastSync(t *testing.T) {
	o, err := New(Config{})
	must(t, err)
	folder := t.TempDir()
	complete := beginUpload(t, o, filepath.Join(folder, "file"))
	if names := namesIn(t, folder); len(names) != 2 {
		t.Fatalf("the upload has no journal: %q", names)
	}
	var synced []string
	o.syncs.sync = func(string) error { synced = namesIn(t, folder); return nil }
	must(t, complete())
	if !slices.Equal(synced, []string{"file"}) {
		t.Errorf("the last sync saw %q", synced)
	}
}

// afterBoot returns a backend as it is during one boot, which is a number.
func afterBoot(t *testing.T, fat bool, boot int) *Backend {
	o, err := New(Config{})
	must(t, err)
	o.syncs.isFAT = func(*os.File) bool { return fat }
	o.bootTag = func() string { return fmt.Sprintf("~%08x", boot) }
	return o
}

func TestPartialFileThatGrewOnFATIsLeftAloneAfterReboot(t *testing.T) {
	const large = preferredPart + 1
	for _, tc := range []struct {
		name, base        string
		fat, reboot, lost bool
		size              int64
	}{
		{"small", "file", true, true, true, 100},
		{"unknown size", "file", true, true, true, -1},
		{"long name", strings.Repeat("n", maxName), true, true, true, 100},

		{"small, same boot", "file", true, false, false, 100},
		{"unknown size, same boot", "file", true, false, false, -1},
		{"reserved", "file", true, true, false, large},
		{"reserved, name like a tag", "file~00000001" + partSuffix, true, true, false, large},
		{"not FAT", "file", false, true, false, 100},
	} {
		t.Run(tc.name, func(t *testing.T) {
			folder := t.TempDir()
			at := storagetest.At(filepath.Join(folder, tc.base))
			opts := backend.BeginOptions{Token: "tok", Size: tc.size, Retry: true}
			up, err := afterBoot(t, tc.fat, 1).Begin(t.Context(), at, opts)
			must(t, err)
			next := afterBoot(t, tc.fat, 1)
			if tc.reboot {
				next = afterBoot(t, tc.fat, 2)
			}
			if _, err := next.ListParts(t.Context(), up); errors.Is(err, backend.ErrNoUpload) != tc.lost {
				t.Errorf("ListParts = %v, want lost: %t", err, tc.lost)
			}
			must(t, next.Abort(t.Context(), up))
			again, err := next.Begin(t.Context(), at, opts)
			must(t, err)
			must(t, next.Abort(t.Context(), again))
			if names := namesIn(t, folder); slices.Contains(names, up.ID) != tc.lost {
				t.Errorf("the folder has %q, want %s kept: %t", names, up.ID, tc.lost)
			}
		})
	}
}

func TestPutOnFATRemovesOnlyPartialFilesOfThisBoot(t *testing.T) {
	folder := t.TempDir()
	earlier := taggedPartialName("file", "tok", "~00000001")
	for _, name := range []string{earlier, taggedPartialName("file", "tok", "~00000002")} {
		must(t, os.WriteFile(filepath.Join(folder, name), []byte("half"), 0o600))
	}
	content := []byte("content")
	opts := backend.CompleteOptions{Token: "tok", Size: int64(len(content)), CRC64: crc64nvme.Checksum(content)}
	_, err := afterBoot(t, true, 2).Put(t.Context(), storagetest.At(filepath.Join(folder, "file")), content, opts)
	must(t, err)
	if names := namesIn(t, folder); !slices.Equal(names, []string{earlier, "file"}) {
		t.Errorf("the folder has %q", names)
	}
}
