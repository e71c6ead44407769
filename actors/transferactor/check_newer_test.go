package transferactor

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"godwit/actors/internal/copying/ends"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// The download is a minute old, and has no recorded delay.
func TestQueuedDownloadReplacesOnlyTheFileThatItFound(t *testing.T) {
	old := time.Now().Add(-time.Hour)
	for name, c := range map[string]struct {
		meanwhile func(path string) error
		kept      bool
	}{
		"nothing":   {func(string) error { return nil }, false},
		"chmod":     {func(path string) error { return os.Chmod(path, 0o700) }, false},
		"hard link": {func(path string) error { return os.Link(path, path+".snapshot") }, false},
		"removal":   {os.Remove, false},
		"edit":      {func(path string) error { return os.WriteFile(path, []byte("edit"), 0o600) }, true},
		"rename of an old file": {func(path string) error {
			other := path + ".other"
			return errors.Join(os.WriteFile(other, []byte("mine"), 0o600), os.Chtimes(other, old, old), os.Rename(other, path))
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "a")
			files, err := file.New(file.Config{})
			if err := errors.Join(err, os.WriteFile(path, []byte("old"), 0o600), os.Chtimes(path, old, old)); err != nil {
				t.Fatal(err)
			}
			n := &newerCheck{stores: ends.Stores{Backends: &backend.Resolver{}}, at: backend.At(place.FileURL(path)), replaces: true}
			n.stores.Backends.Register(func(backend.Location, backend.Guard) (backend.Backend, error) { return files, nil }, "file")
			n.spec.Destination = n.at.End
			n.spec.RetryFor = time.Hour
			n.submission.Time = time.Now().Add(-time.Minute)
			found, err := files.Stat(t.Context(), n.at)
			if err := errors.Join(err, c.meanwhile(path)); err != nil {
				t.Fatal(err)
			}
			n.replaceable = backend.WithoutChangeTime(found.ETag)
			err = n.destination(t.Context(), 1000, nil)
			if kept := errcode.Has(err, errcode.DestChanged); kept != c.kept || (!kept && err != nil) {
				t.Errorf("got error %v, want kept = %t", err, c.kept)
			}
		})
	}
}
