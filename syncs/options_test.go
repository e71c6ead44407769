package syncs

import (
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

func TestBackupsOfEveryRunAreRecognized(t *testing.T) {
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

func TestIgnoreErrorsDeletesOnlyOutsideFolderErrors(t *testing.T) {
	for name, c := range map[string]struct {
		folderErrs []FolderError
		unknown    int64
		want       Step
	}{
		"a failed file":          {want: StepDelete},
		"unreadable folder":      {folderErrs: []FolderError{{Folder: "private/"}}, want: StepDelete},
		"the whole listing":      {folderErrs: []FolderError{{}}},
		"missing disk":           {folderErrs: []FolderError{{Folder: "disk/"}}},
		"too many folder errors": {unknown: 1},
	} {
		run := &Run{Step: StepRetry, Mounts: []string{"/srv/disk"}, FolderErrorCount: c.unknown}
		run.AddFolderErrors(c.folderErrs)
		run.Cursor.Listed = Listed{Source: 5, Destination: 5}
		run.Counts.Deletable.Files = 1
		run.Counts.Done[Failed].Files = 1
		if step, _, _ := Next(&Spec{}, run); step != "" {
			t.Errorf("%s: step %s without the option", name, step)
		}
		step, status, _ := Next(&Spec{Options: Options{IgnoreErrors: true}}, run)
		if step != c.want || (step == "" && status != StatusIncomplete) {
			t.Errorf("%s: step %q, status %q", name, step, status)
		}
	}
}

// The status for approval promises that everything was copied.
func TestRunWithIgnoredErrorsDoesNotWaitForApproval(t *testing.T) {
	run := &Run{Step: StepRetry}
	run.Cursor.Listed = Listed{Source: 5, Destination: 500}
	run.Counts.Deletable.Files = 495
	run.Counts.Done[Failed].Files = 1
	if step, status, _ := Next(&Spec{Options: Options{IgnoreErrors: true}}, run); step != "" || status != StatusIncomplete {
		t.Errorf("step %q, status %q", step, status)
	}
}

// A file that was renamed to a name that the destination cannot have has its only copy under the old name.
func TestMisnamedFileHoldsBackDeletionsThatMayLoseItsCopy(t *testing.T) {
	for name, c := range map[string]struct {
		size      int64
		backupDir string
		options   Options
		deletable int64
		want      Step
	}{
		"with content":            {size: 3, deletable: 1},
		"of unknown size":         {size: content.UnknownSize, deletable: 1},
		"empty":                   {deletable: 1, want: StepDelete},
		"backup folder":           {size: 3, backupDir: "file:///old/", deletable: 1, want: StepDelete},
		"backup suffix":           {size: 3, options: Options{BackupSuffix: "~"}, deletable: 1, want: StepDelete},
		"ignored errors":          {size: 3, options: Options{IgnoreErrors: true}, deletable: 1, want: StepDelete},
		"no waiting for approval": {deletable: 495},
	} {
		spec := &Spec{Delete: DeleteOwn, BackupDir: c.backupDir, Options: c.options}
		spec.Template.Source = place.EndAt("file:///from/")
		spec.Template.Destination = place.EndAt("ftp://example.com/to/")
		e, _ := spec.Rules(1, epoch).Decide("Icon\r", &content.Version{Size: c.size}, nil, nil)
		run := &Run{Step: StepRetry}
		run.Cursor.Listed = Listed{Source: 5, Destination: 500}
		run.Counts.Count(&e, 1)
		run.Counts.Deletable.Files = c.deletable
		if step, status, reason := Next(spec, run); step != c.want || (step == "" && status != StatusIncomplete) {
			t.Errorf("%s: step %q, status %q: %s", name, step, status, reason)
		}
	}
}
