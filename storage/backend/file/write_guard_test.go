package file

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// overwrite changes the first byte of a file, and sets its modification time to the previous one plus shift. That makes
// the result independent of the resolution of the clock.
func overwrite(t *testing.T, path string, shift time.Duration) {
	t.Helper()
	before, err := os.Stat(path)
	must(t, err)
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	must(t, err)
	_, err = f.WriteString("X")
	must(t, errors.Join(err, f.Close()))
	must(t, os.Chtimes(path, time.Time{}, before.ModTime().Add(shift)))
}

// TestCheckIfModified damages the first of two parts. Damage that keeps the file's size and time reveals whether
// Complete read the file.
func TestCheckIfModified(t *testing.T) {
	edit := func(t *testing.T, path string) { overwrite(t, path, time.Minute) }
	editUnnoticed := func(t *testing.T, path string) { overwrite(t, path, 0) }
	truncate := func(t *testing.T, path string) { must(t, os.Truncate(path, 0)) }
	for name, tt := range map[string]struct {
		damage           func(*testing.T, string)
		afterPart        int
		restart, noCheck bool
		want             error
	}{
		"edited between parts":         {damage: edit, afterPart: 1, want: backend.ErrPartLost},
		"edited after the last part":   {damage: edit, afterPart: 2, want: backend.ErrPartLost},
		"truncated between parts":      {damage: truncate, afterPart: 1, want: backend.ErrPartLost},
		"completed by another process": {damage: editUnnoticed, afterPart: 2, restart: true, want: backend.ErrPartLost},
		"not read after own writes":    {damage: editUnnoticed, afterPart: 1},
		"not read without the option":  {damage: edit, afterPart: 1, noCheck: true},
	} {
		t.Run(name, func(t *testing.T) {
			o, err := New(Config{})
			must(t, err)
			dir := t.TempDir()
			up, err := o.Begin(t.Context(), storagetest.At(filepath.Join(dir, "file")), backend.BeginOptions{Token: "t", Size: 10})
			must(t, err)
			var parts []backend.Part
			for i, content := range []string{"01234", "56789"} {
				w, err := o.OpenPart(t.Context(), up, i+1, int64(5*i), 5)
				must(t, err)
				_, err = w.ReadFrom(strings.NewReader(content))
				must(t, err)
				part, err := w.Commit(t.Context())
				must(t, err)
				parts = append(parts, part)
				if part.Number == tt.afterPart {
					tt.damage(t, filepath.Join(dir, up.ID))
				}
			}
			if tt.restart {
				o, err = New(Config{})
				must(t, err)
			}
			_, err = o.Complete(t.Context(), up, parts, backend.CompleteOptions{
				Token:           "t",
				Size:            10,
				CRC64:           crc64nvme.Checksum([]byte("0123456789")),
				CheckIfModified: !tt.noCheck,
			})
			if !errors.Is(err, tt.want) {
				t.Errorf("Complete returned %v, want %v", err, tt.want)
			}
		})
	}
}

func TestWriteGuardsAreBounded(t *testing.T) {
	guards := newWriteGuards()
	for i := range maxWriteGuards + 10 {
		guards.get(backend.Upload{ID: strconv.Itoa(i)}, false)
	}
	if got := len(guards.byUpload); got != maxWriteGuards {
		t.Errorf("got %d guards, want %d", got, maxWriteGuards)
	}
}
