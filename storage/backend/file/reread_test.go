package file

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// outsideEdits return the content that another program gives a file that is not empty.
var outsideEdits = []func(data []byte, at int) []byte{
	func(data []byte, at int) []byte { data[at]++; return data },
	func(data []byte, at int) []byte { return data[:at] },
	func(data []byte, _ int) []byte { return append(data, make([]byte, 1<<10)...) },
}

// editFromOutside changes a file in place, or replaces it as an editor does. It keeps the modification time.
func editFromOutside(t *testing.T, random *rand.Rand, path string) {
	before, err := os.Stat(path)
	must(t, err)
	data, err := os.ReadFile(path)
	must(t, err)
	data = outsideEdits[random.IntN(len(outsideEdits))](data, random.IntN(len(data)))
	if random.IntN(4) == 0 {
		must(t, os.Remove(path))
	}
	must(t, os.WriteFile(path, data, 0o600))
	must(t, os.Chtimes(path, time.Time{}, before.ModTime()))
}

func writePart(t *testing.T, o *Backend, up backend.Upload, number int, offset int64, data []byte) backend.Part {
	w, err := o.OpenPart(t.Context(), up, number, offset, int64(len(data)))
	must(t, err)
	_, err = w.ReadFrom(bytes.NewReader(data))
	must(t, err)
	part, err := w.Commit(t.Context())
	must(t, err)
	return part
}

func checkedOptions(data []byte) backend.CompleteOptions {
	return backend.CompleteOptions{Token: "t", Size: int64(len(data)), CRC64: crc64nvme.Checksum(data), Check: true}
}

// TestOutsideWriteIsNeverPublished edits the partial file after one of its parts or during its sync. Files without parts
// are written by Put.
func TestOutsideWriteIsNeverPublished(t *testing.T) {
	const partSize = 100
	random := rand.New(rand.NewPCG(seedtest.Seed(), 0))
	for i := range 200 {
		o, err := New(Config{})
		must(t, err)
		dir := speedtest.MemoryDir(t)
		path := filepath.Join(dir, "file")
		partCount := random.IntN(4)
		afterPart := 1 + random.IntN(partCount+1)
		want := bytes.Repeat([]byte{'a'}, max(partCount, 1)*partSize)
		edited := false
		edit := func() {
			partials, err := filepath.Glob(filepath.Join(dir, ".*.godwit-part"))
			must(t, err)
			editFromOutside(t, random, partials[0])
			edited = true
		}
		o.syncs.volumeOf = func(fs.FileInfo) volume { return 1 }
		o.syncs.syncFile = func(*os.File) error {
			if !edited {
				edit()
			}
			return nil
		}

		if partCount == 0 {
			_, err = o.Put(t.Context(), storagetest.At(path), want, checkedOptions(want))
		} else {
			up, beginErr := o.Begin(t.Context(), storagetest.At(path), backend.BeginOptions{Token: "t", Size: int64(len(want))})
			must(t, beginErr)
			var parts []backend.Part
			for n := range partCount {
				parts = append(parts, writePart(t, o, up, n+1, int64(n*partSize), want[:partSize]))
				if n+1 == afterPart {
					edit()
				}
			}
			_, err = o.Complete(t.Context(), up, parts, checkedOptions(want))
		}

		got, readErr := os.ReadFile(path)
		refused := errors.Is(err, backend.ErrPartLost) || errors.Is(err, backend.ErrNoUpload)
		switch {
		case !edited:
			t.Errorf("case %d: the file was not edited", i)
		case err == nil && bytes.Equal(got, want): // later parts or the final truncation undid the edit
		case !refused || readErr == nil:
			t.Errorf("case %d, edit after part %d of %d: got error %v and content %q", i, afterPart, partCount, err, got)
		}
	}
}

// readHook calls a function whenever the context is checked, which happens before each read.
type readHook struct {
	context.Context
	call func()
}

func (h readHook) Err() error {
	h.call()
	return nil
}

func TestChangeDuringTheLastRead(t *testing.T) {
	for name, tc := range map[string]struct {
		written string
		want    error
	}{
		"bytes that were already read": {"X", backend.ErrPartLost},
		"only the time":                {"", nil},
	} {
		t.Run(name, func(t *testing.T) {
			o, err := New(Config{})
			must(t, err)
			dir := speedtest.MemoryDir(t)
			data := make([]byte, 3*rereadBuffer)
			up, err := o.Begin(t.Context(), storagetest.At(filepath.Join(dir, "file")), backend.BeginOptions{Token: "t", Size: int64(len(data))})
			must(t, err)
			part := writePart(t, o, up, 1, 0, data)
			partial, err := os.OpenFile(filepath.Join(dir, up.ID), os.O_WRONLY, 0)
			must(t, err)
			defer partial.Close()

			synced := false
			reads := 0
			o.syncs.volumeOf = func(fs.FileInfo) volume { return 0 }
			o.syncs.syncFile = func(*os.File) error { synced = true; return nil }
			ctx := readHook{t.Context(), func() {
				if synced {
					reads++
				}
				if reads > 1 {
					_, err := partial.WriteAt([]byte(tc.written), 0)
					must(t, errors.Join(err, os.Chtimes(partial.Name(), time.Time{}, time.Unix(int64(reads), 0))))
				}
			}}
			if _, err := o.Complete(ctx, up, []backend.Part{part}, checkedOptions(data)); !errors.Is(err, tc.want) || reads < 2 {
				t.Errorf("Complete returned %v after %d reads, want %v", err, reads, tc.want)
			}
		})
	}
}
