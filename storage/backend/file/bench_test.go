package file_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/storagetest"
)

// BenchmarkObject builds, syncs and publishes one object of 512 MiB from
// memory, as a download at full speed does.
func BenchmarkObject(b *testing.B) {
	const size = 512 << 20
	for _, streams := range []int{1, 4} {
		b.Run(fmt.Sprintf("streams=%d", streams), func(b *testing.B) {
			objects := openObjects(b)
			b.SetBytes(size)
			for i := range b.N {
				buildObject(b, objects, filepath.Join(b.TempDir(), fmt.Sprint(i)), size, streams)
			}
		})
	}
}

// BenchmarkSmallObjects publishes objects of 64 KiB, 16 at a time.
func BenchmarkSmallObjects(b *testing.B) {
	objects := openObjects(b)
	folder := b.TempDir()
	b.ResetTimer()
	storagetest.InParallel(b, 16, b.N, func(_, i int) error {
		buildObject(b, objects, filepath.Join(folder, fmt.Sprint(i)), 64<<10, 1)
		return nil
	})
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "objects/s")
}

func buildObject(b *testing.B, objects *file.Backend, name string, size int64, streams int) {
	ctx := b.Context()
	up, err := objects.Begin(ctx, storagetest.At(name), backend.BeginOptions{Token: "bench", Size: size})
	if err != nil {
		b.Fatal(err)
	}
	partSize := min(size, objects.Limits().Preferred)
	parts := make([]backend.Part, size/partSize)
	storagetest.InParallel(b, streams, len(parts), func(_, i int) error {
		w, err := objects.OpenPart(ctx, up, i+1, int64(i)*partSize, partSize)
		if err != nil {
			return err
		}
		defer w.Discard()
		if _, err := w.ReadFrom(zeros{}); err != nil {
			return err
		}
		parts[i], err = w.Commit(ctx)
		return err
	})
	opts := backend.CompleteOptions{Token: "bench", Size: size}
	for _, part := range parts {
		opts.CRC64 = backend.CombineCRC64(opts.CRC64, part.CRC64, part.Size)
	}
	if _, err := objects.Complete(ctx, up, parts, opts); err != nil {
		b.Fatal(err)
	}
}

// zeros is a source that returns 64 KiB per read, as a socket does.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) { return min(len(p), 64<<10), nil }
