package filecopy_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// interruptedStore cancels its caller at one step of an upload. Like a server, it gets no canceled requests.
type interruptedStore struct {
	backend.PartWriter
	step   string
	cancel context.CancelFunc
}

func (s interruptedStore) OpenPart(ctx context.Context, up backend.Upload, number int, offset, size int64) (backend.PartSink, error) {
	if s.step == "part" {
		s.cancel()
		return nil, ctx.Err()
	}
	return s.PartWriter.OpenPart(ctx, up, number, offset, size)
}

func (s interruptedStore) Complete(ctx context.Context, _ backend.Upload, _ []backend.Part, _ backend.CompleteOptions) (backend.Info, error) {
	s.cancel()
	return backend.Info{}, ctx.Err()
}

func (s interruptedStore) Abort(ctx context.Context, up backend.Upload) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.PartWriter.Abort(ctx, up)
}

func TestCanceledDuplicateLeavesNoUpload(t *testing.T) {
	for _, step := range []string{"part", "complete"} {
		t.Run(step, func(t *testing.T) {
			dir := t.TempDir()
			original := filepath.Join(dir, "original")
			if err := os.WriteFile(original, []byte("abc"), 0o600); err != nil {
				t.Fatal(err)
			}
			files, err := file.New(file.Config{Roots: []string{dir}})
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			from := filecopy.Source{Backend: files, At: backend.At(place.FileURL(original)), Version: content.Version{Size: 3}}
			to := filecopy.Target{Backend: interruptedStore{files, step, cancel}, At: backend.At(place.FileURL(original + ".copy"))}
			to.Token = "token"

			if err := filecopy.Duplicate(ctx, from, to); !errors.Is(err, context.Canceled) {
				t.Fatalf("got %v, want a cancellation", err)
			}
			if left, err := os.ReadDir(dir); len(left) != 1 {
				t.Errorf("got %v (%v), want only the original", left, err)
			}
		})
	}
}
