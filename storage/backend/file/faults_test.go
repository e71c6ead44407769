package file_test

import (
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/storagetest"
)

// TestObjectAtEveryFault makes the k-th store call for an object fail in one of three ways, for
// every k. A caller that follows the contract must still get the object exactly once, with no other
// files left behind.
func TestObjectAtEveryFault(t *testing.T) {
	speedtest.Slow(t)
	content := strings.Repeat("0123456789", 300_000)
	for name, fault := range map[string]storagetest.Fault{
		"refused": storagetest.Refused(), "lost request": storagetest.LostRequest(), "lost reply": storagetest.LostReply(),
	} {
		for k := 1; ; k++ {
			folder := speedtest.MemoryDir(t)
			faults := storagetest.NewFaults(t, storagetest.FailAt(k, fault))
			store := &retryingStore{t: t, PartWriter: faults.Objects(openObjects(t))}
			store.build(filepath.Join(folder, "file"), content)
			if got := readFile(t, filepath.Join(folder, "file")); got != content {
				t.Errorf("%s at call %d: %d bytes that differ", name, k, len(got))
			}
			if left := leftovers(t, folder); len(left) > 0 {
				t.Errorf("%s at call %d left %q", name, k, left)
			}
			if len(faults.Calls()) < k {
				break
			}
		}
	}
}

// retryingStore repeats failed calls.
type retryingStore struct {
	backend.PartWriter
	t *testing.T
}

// retryOnce makes a call, and repeats it after an error: the second call must succeed.
func retryOnce[T any](t *testing.T, run func(attempt int) (T, error)) T {
	t.Helper()
	result, err := run(0)
	if err != nil {
		if _, ok := errors.AsType[*storage.Error](err); !ok {
			t.Fatalf("not a store's error: %v", err)
		}
		if result, err = run(1); err != nil {
			t.Fatal(err)
		}
	}
	return result
}

func (s *retryingStore) build(name, content string) {
	ctx := s.t.Context()
	up := retryOnce(s.t, func(attempt int) (backend.Upload, error) {
		return s.Begin(ctx, storagetest.At(name), backend.BeginOptions{
			Token: "token", Size: int64(len(content)), Retry: attempt > 0, Since: time.Now(),
		})
	})
	const partSize = 1 << 20
	var parts []backend.Part
	for offset := 0; offset < len(content); offset += partSize {
		parts = append(parts, retryOnce(s.t, func(int) (backend.Part, error) {
			return s.part(up, len(parts)+1, int64(offset), content[offset:min(offset+partSize, len(content))])
		}))
	}
	retryOnce(s.t, func(int) (any, error) { return nil, s.Sync(ctx, up) })
	if listed := retryOnce(s.t, func(int) ([]backend.Part, error) { return s.ListParts(ctx, up) }); !slices.Equal(listed, parts) {
		s.t.Errorf("listed %+v, committed %+v", listed, parts)
	}
	back := retryOnce(s.t, func(int) (io.ReadCloser, error) { return s.ReadBack(ctx, up, int64(len(content))) })
	if read, err := io.ReadAll(back); err != nil || string(read) != content {
		s.t.Errorf("read back %d bytes, %v", len(read), err)
	}
	_ = back.Close()
	retryOnce(s.t, func(int) (backend.Info, error) {
		return s.Complete(ctx, up, parts, backend.CompleteOptions{
			Token: "token", Size: int64(len(content)), CRC64: crc64nvme.Checksum([]byte(content)),
		})
	})
	retryOnce(s.t, func(int) (any, error) { return nil, s.Abort(ctx, up) })
}

func (s *retryingStore) part(up backend.Upload, number int, offset int64, content string) (backend.Part, error) {
	w, err := s.OpenPart(s.t.Context(), up, number, offset, int64(len(content)))
	if err != nil {
		return backend.Part{}, err
	}
	defer w.Discard()
	if _, err := w.ReadFrom(strings.NewReader(content)); err != nil {
		return backend.Part{}, err
	}
	return w.Commit(s.t.Context())
}
