package file

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// resumedUpload returns an upload with one committed part and no reserved space, as it is after a remount.
func resumedUpload(t *testing.T, o *Backend, size int64) (up backend.Upload, path string) {
	folder := t.TempDir()
	at := storagetest.At(filepath.Join(folder, "file"))
	up, err := o.Begin(t.Context(), at, backend.BeginOptions{Token: "tok", Size: size})
	must(t, err)
	path = filepath.Join(folder, up.ID)
	must(t, os.Truncate(path, 0))
	w, err := o.OpenPart(t.Context(), up, 1, 0, preferredPart)
	must(t, err)
	_, err = w.ReadFrom(strings.NewReader(strings.Repeat("x", preferredPart)))
	must(t, err)
	_, err = w.Commit(t.Context())
	must(t, err)
	return up, path
}

func TestResumedFileOnFATReservesClustersBeforeItGrows(t *testing.T) {
	const large = 2 * preferredPart
	probe, err := os.Create(filepath.Join(t.TempDir(), "probe"))
	must(t, err)
	defer probe.Close()
	if reserve(probe, large) != nil || !isReserved(probe, large) {
		t.Skip("the file system cannot reserve space")
	}
	second := backend.Part{Number: 2, Offset: preferredPart}
	for _, tc := range []struct {
		name       string
		fat, syncs bool
		size       int64
		part       backend.Part
	}{
		{"next part", true, true, large, second},

		{"written part", true, false, large, backend.Part{Number: 1}},
		{"unknown size", true, false, -1, second},
		{"not FAT", false, false, large, second},
	} {
		t.Run(tc.name, func(t *testing.T) {
			o := afterBoot(t, tc.fat, 1)
			up, path := resumedUpload(t, o, tc.size)
			partial, err := os.Open(path)
			must(t, err)
			defer partial.Close()
			var got, want []string
			o.syncs.syncFile = func(f *os.File) error {
				if !isReserved(partial, large) {
					t.Error("synced before the clusters were reserved")
				}
				if f.Name() == up.ID {
					got = append(got, "entry")
				} else {
					got = append(got, "table")
				}
				return nil
			}
			for range 2 { // the second writer finds the space reserved
				w, err := o.ContinuePart(t.Context(), up, tc.part, preferredPart)
				must(t, err)
				w.Discard()
			}
			if tc.syncs {
				want = []string{"table", "entry"}
			}
			if !slices.Equal(got, want) {
				t.Errorf("synced %q, want %q", got, want)
			}
		})
	}
}

func TestFailedSyncOfClustersForgetsParts(t *testing.T) {
	o := afterBoot(t, true, 1)
	up, _ := resumedUpload(t, o, 2*preferredPart)
	hits := 0
	o.syncs.syncFile = func(*os.File) error {
		hits++
		return syscall.EIO
	}
	_, err := o.OpenPart(t.Context(), up, 2, preferredPart, preferredPart)
	if hits == 0 || !errors.Is(err, backend.ErrPartLost) {
		t.Fatalf("OpenPart = %v after %d failed syncs, want ErrPartLost", err, hits)
	}
	if parts, err := o.ListParts(t.Context(), up); err != nil || len(parts) > 0 {
		t.Errorf("ListParts = %v, %v, want no parts", parts, err)
	}
}
