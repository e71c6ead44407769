package shortage

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/node/config"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestShortages fills a disk and the memory, and frees them again.
func TestShortages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer stop()
		var disk, memory, changes atomic.Int64
		s := New(config.Config{MinFreeDisk: 50, MinFreeMemory: 10, FileRoots: []string{"/a", "/b"}}, func() { changes.Add(1) })
		s.disk = func(folder string) (float64, error) {
			if folder == "/b" {
				return 1000, nil
			}
			return float64(disk.Load()), nil
		}
		s.memory = func() (float64, error) { return float64(memory.Load()), nil }
		disk.Store(100)
		memory.Store(100)
		go func() { _ = s.Watch(ctx) }()
		for _, tt := range []struct {
			disk, memory int64
			file, s3     string
			changes      int64
		}{
			{100, 100, "", "", 0},
			{49, 100, "disk has less than 50 free", "", 1},
			{51, 100, "disk has less than 50 free", "", 1}, // a little more is not enough
			{55, 100, "", "", 2},
			{55, 9, "memory", "memory", 3},
			{55, 11, "", "", 4},
		} {
			disk.Store(tt.disk)
			memory.Store(tt.memory)
			synctest.Sleep(lookForRoom + time.Second)
			for destination, want := range map[string]string{"file:///a/f": tt.file, "file:///b/f": tt.s3, "s3://b/k": tt.s3} {
				why := s.Why(&request.Spec{Direction: request.Download, Destination: place.EndAt(destination)})
				if !strings.Contains(why, want) || (want == "" && why != "") {
					t.Errorf("%v of disk, %v of memory: %s waits for %q, want %q", tt.disk, tt.memory, destination, why, want)
				}
			}
			if changes := changes.Load(); changes != tt.changes {
				t.Errorf("%v of disk, %v of memory: told %d times, want %d", tt.disk, tt.memory, changes, tt.changes)
			}
		}
	})
}

func TestFreeMemory(t *testing.T) {
	if free, err := freeMemory(); err == nil && free < 1<<20 {
		t.Errorf("%v bytes of memory are left", free)
	}
}
