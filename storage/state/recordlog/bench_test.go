package recordlog_test

import (
	"fmt"
	"testing"

	"godwit/storage"
	"godwit/storage/storagetest"
)

// BenchmarkRecords writes durable records of 1 KiB: each writer swaps its own
// key. "one" puts all keys into one folder, "many" spreads them over 64.
func BenchmarkRecords(b *testing.B) {
	for _, writers := range []int{1, 16, 64, 256} {
		for _, folders := range []int{1, 64} {
			b.Run(fmt.Sprintf("swap/writers=%d/folders=%d", writers, folders), func(b *testing.B) {
				benchmarkSwap(b, writers, folders)
			})
		}
		b.Run(fmt.Sprintf("create/writers=%d", writers), func(b *testing.B) {
			benchmarkCreate(b, writers)
		})
	}
}

func benchmarkSwap(b *testing.B, writers, folders int) {
	records := openRecords(b, b.TempDir())
	body := make([]byte, 1024)
	versions := make([]storage.Version, writers)
	key := func(w int) string { return fmt.Sprintf("shards/%03d/t/%d", w%folders, w) }
	storagetest.InParallel(b, writers, writers, func(w, _ int) (err error) {
		versions[w], err = records.Create(b.Context(), key(w), body)
		return err
	})
	b.ResetTimer()
	storagetest.InParallel(b, writers, b.N, func(w, _ int) (err error) {
		versions[w], err = records.CompareAndSwap(b.Context(), key(w), body, versions[w])
		return err
	})
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "records/s")
}

func benchmarkCreate(b *testing.B, writers int) {
	records := openRecords(b, b.TempDir())
	body := make([]byte, 1024)
	b.ResetTimer()
	storagetest.InParallel(b, writers, b.N, func(w, i int) error {
		_, err := records.Create(b.Context(), fmt.Sprintf("shards/%03d/t/%d.%d", i%64, w, i), body)
		return err
	})
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "records/s")
}
