package file

import (
	"errors"
	"os"
	"testing"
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

func TestUnwrittenPages(t *testing.T) {
	const counters = "nr_free_pages 1\nnr_dirty_threshold 500\nnr_dirty 30\nnr_writeback 4\nnr_writeback_temp 900\n"
	if pages, known := unwrittenPages([]byte(counters)); pages != 34 || !known {
		t.Errorf("got %d pages, %t", pages, known)
	}
	if _, known := unwrittenPages([]byte("nr_free_pages 1\nnr_dirty 30\n")); known {
		t.Error("a counter is missing, but the sum is known")
	}
}

func TestVolumeIsNotSyncedInDoubt(t *testing.T) {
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
			t.Errorf("%s: %v", name, err)
		}
	}
}
