package telemetry

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"
)

// TestDiskSpaceOfAFileSystemThatHangs checks that a hanging file system is omitted, and is queried
// only once.
func TestDiskSpaceOfAFileSystemThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDiskSpace([]string{"/good", "/hangs", "/gone", "/good/"})
		hangs := make(chan struct{})
		calls := atomic.Int32{}
		d.space = func(folder string) (free, size float64, err error) {
			switch folder {
			case "/hangs":
				calls.Add(1)
				<-hangs
			case "/gone":
				return 0, 0, errors.New("no such folder")
			}
			return 7, 9, nil
		}
		count := func() int {
			out := make(chan prometheus.Metric, 8)
			d.Collect(out)
			return len(out) / 2 // the free space and the size
		}
		first := count()
		second := count()
		if first != 1 || second != 1 || calls.Load() != 1 {
			t.Errorf("%d and %d folders, %d calls", first, second, calls.Load())
		}
		close(hangs)
		synctest.Wait()
		if got := count(); got != 2 {
			t.Errorf("%d folders when all answer", got)
		}
	})
}
