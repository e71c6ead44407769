package plan

import (
	"testing"
	"time"
)

func TestIsBackupMatchesAnyRun(t *testing.T) {
	r := &Rules{BackupsInPlace: true, Started: time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)}
	r.BackupSuffix = ".{time}.bak"
	if got := r.BackupPath("a/b"); got != "a/b.2026-03-04T050607Z.bak" {
		t.Errorf("the backup is %s", got)
	}
	for path, want := range map[string]bool{
		"b.2019-12-31T235959Z.bak":  true,
		"b-2019-12-31T235959Z.bak":  false,
		"b.2019-12-31T235959Z":      false,
		"b.not-a-time-but-long.bak": false,
		"b.bak":                     false,
	} {
		if r.isBackup(path) != want {
			t.Errorf("%s is a backup: %v", path, !want)
		}
	}
}
