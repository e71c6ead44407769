package filemove

import (
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestLargeFileIsLeftAsideLonger(t *testing.T) {
	for size, want := range map[int64]time.Duration{10: 3 * time.Second, 400 << 20: 103 * time.Second, 2 << 30: maxTimeout} {
		synctest.Test(t, func(t *testing.T) {
			aside := setAside(t, copied(t, t.TempDir()+"/a", ""))
			must(t, os.Truncate(aside.At.Path(), size))
			start := time.Now()
			AwaitRemoval(t.Context(), aside)
			if waited := time.Since(start); waited < want || waited > want+lastPause {
				t.Errorf("a file of %d bytes gets %v, want %v", size, waited, want)
			}
		})
	}
}
