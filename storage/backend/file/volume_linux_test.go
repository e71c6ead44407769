package file

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

func TestReleaseReportsErrors(t *testing.T) {
	for release, want := range map[string]bool{
		"":                   false,
		"4.18.0-553.el8":     false,
		"5.8.0":              false,
		"5.15.0-119-generic": false,
		"5.17.0":             true,
		"6.1.0-25-amd64":     true,
		"10.0":               true,
	} {
		if got := releaseReportsErrors(release); got != want {
			t.Errorf("%q: got %t", release, got)
		}
	}
}

func TestSumCounters(t *testing.T) {
	const counters = "nr_free_pages 1\nnr_dirty_threshold 500\nnr_dirty 30\nnr_writeback 4\nnr_writeback_temp 900\n"
	if pages, known := sumCounters([]byte(counters), "nr_dirty", "nr_writeback"); pages != 34 || !known {
		t.Errorf("got %d pages, %t", pages, known)
	}
	if _, known := sumCounters([]byte("nr_free_pages 1\nnr_dirty 30\n"), "nr_dirty", "nr_writeback"); known {
		t.Error("a counter is missing, but the sum is known")
	}
}

func TestVolumeIsNotSyncedIfUncertain(t *testing.T) {
	dir := t.TempDir()
	info, err := os.Stat(dir)
	must(t, err)
	v := volumeOf(info)
	const plenty = 1 << 60
	for name, err := range map[string]error{
		"another volume":        syncVolume(v+1, dir, plenty),
		"missing directory":     syncVolume(v, dir+"/missing", plenty),
		"other file system":     syncVolume(0, "/proc", plenty),
		"much data from others": syncVolume(v, dir, -plenty),
	} {
		if !errors.Is(err, errSyncSeparately) {
			t.Errorf("%s: syncVolume = %v, want %v", name, err, errSyncSeparately)
		}
	}
}

func TestBusyNeighborIsNotWrittenInEveryRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var budget foreignBudget
		sharedRounds := func(foreign ...int64) (n int) {
			for i := range 100 {
				if size := foreign[i%len(foreign)]; budget.allows(size) {
					budget.spend(size)
					n++
				}
				time.Sleep(10 * time.Millisecond)
			}
			return n
		}
		if n := sharedRounds(32 << 20); n != 2 {
			t.Errorf("the neighbor's file was written %d times, want 2", n)
		}
		if n := sharedRounds(0); n != 100 {
			t.Errorf("%d of 100 rounds are shared after the neighbor has stopped", n)
		}
		time.Sleep(foreignPeriod)
		if n := sharedRounds(32<<20, -32<<20); n != 100 {
			t.Errorf("%d of 100 rounds are shared if they write each other's files", n)
		}
	})
}

func TestRefusalsDifferFromWriteErrors(t *testing.T) {
	for _, errno := range []unix.Errno{unix.EACCES, unix.EPERM, unix.ENOSYS, unix.EINVAL, unix.EOPNOTSUPP} {
		if !isRefusal(errno, func(int) error { return errno }) {
			t.Errorf("%v from a sandbox counts as a write error", errno)
		}
	}
	for _, err := range []error{nil, unix.EIO, unix.ENOSPC, unix.ENODATA, unix.EINVAL} {
		if isRefusal(err, func(int) error { return unix.EBADF }) {
			t.Errorf("%v from the disk counts as a refusal", err)
		}
	}
}
