package syncs

import (
	"testing"

	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

func TestIgnoreErrorsDeletesOnlyOutsideFolderErrors(t *testing.T) {
	for name, c := range map[string]struct {
		folderErrs []plan.FolderError
		unknown    int64
		want       plan.Step
	}{
		"a failed file":          {want: plan.StepDelete},
		"unreadable folder":      {folderErrs: []plan.FolderError{{Folder: "private/"}}, want: plan.StepDelete},
		"the whole listing":      {folderErrs: []plan.FolderError{{}}},
		"missing disk":           {folderErrs: []plan.FolderError{{Folder: "disk/"}}},
		"too many folder errors": {unknown: 1},
	} {
		run := &Run{Step: plan.StepRetry, Mounts: []string{"/srv/disk"}, FolderErrorCount: c.unknown}
		run.AddFolderErrors(c.folderErrs)
		run.Cursor.Listed = plan.Listed{Source: 5, Destination: 5}
		run.Counts.Deletable.Files = 1
		run.Counts.Done[plan.Failed].Files = 1
		if step, _, _ := Next(&plan.Spec{}, run); step != "" {
			t.Errorf("%s: step %s without the option", name, step)
		}
		step, status, _ := Next(&plan.Spec{Options: plan.Options{IgnoreErrors: true}}, run)
		if step != c.want || (step == "" && status != StatusIncomplete) {
			t.Errorf("%s: step %q, status %q", name, step, status)
		}
	}
}

// The status for approval promises that everything was copied.
func TestRunWithIgnoredErrorsDoesNotWaitForApproval(t *testing.T) {
	run := &Run{Step: plan.StepRetry}
	run.Cursor.Listed = plan.Listed{Source: 5, Destination: 500}
	run.Counts.Deletable.Files = 495
	run.Counts.Done[plan.Failed].Files = 1
	if step, status, _ := Next(&plan.Spec{Options: plan.Options{IgnoreErrors: true}}, run); step != "" || status != StatusIncomplete {
		t.Errorf("step %q, status %q", step, status)
	}
}

// A file that was renamed to a name that the destination cannot have has its only copy under the old name.
func TestMisnamedFileHoldsBackDeletionsThatMayLoseItsCopy(t *testing.T) {
	for name, c := range map[string]struct {
		size      int64
		backupDir string
		options   plan.Options
		deletable int64
		want      plan.Step
	}{
		"with content":            {size: 3, deletable: 1},
		"of unknown size":         {size: content.UnknownSize, deletable: 1},
		"empty":                   {deletable: 1, want: plan.StepDelete},
		"backup folder":           {size: 3, backupDir: "file:///old/", deletable: 1, want: plan.StepDelete},
		"backup suffix":           {size: 3, options: plan.Options{BackupSuffix: "~"}, deletable: 1, want: plan.StepDelete},
		"ignored errors":          {size: 3, options: plan.Options{IgnoreErrors: true}, deletable: 1, want: plan.StepDelete},
		"no waiting for approval": {deletable: 495},
	} {
		spec := &plan.Spec{Delete: plan.DeleteOwn, BackupDir: c.backupDir, Options: c.options}
		spec.Template.Source = place.EndAt("file:///from/")
		spec.Template.Destination = place.EndAt("ftp://example.com/to/")
		e, _ := spec.Rules(1, epoch).Decide("Icon\r", &content.Version{Size: c.size}, nil, nil)
		run := &Run{Step: plan.StepRetry}
		run.Cursor.Listed = plan.Listed{Source: 5, Destination: 500}
		run.Counts.Count(&e, 1)
		run.Counts.Deletable.Files = c.deletable
		if step, status, reason := Next(spec, run); step != c.want || (step == "" && status != StatusIncomplete) {
			t.Errorf("%s: step %q, status %q: %s", name, step, status, reason)
		}
	}
}
