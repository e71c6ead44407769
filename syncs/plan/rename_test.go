package plan

import (
	"testing"
	"time"

	"godwit/transfer/place"
	"godwit/transfer/task"
)

func TestMoveRenames(t *testing.T) {
	for name, c := range map[string]struct {
		change         func(*Spec)
		files, folders bool
	}{
		"mv -r":      {func(*Spec) {}, true, true},
		"a filter":   {func(s *Spec) { s.Filter.Exclude = []string{"x"} }, true, false},
		"an archive": {func(s *Spec) { s.ArchiveDir = "file:///c/" }, false, false},
		"an inbox":   {func(s *Spec) { s.Task = &task.Spec{} }, false, false},
		"an outbox": {func(s *Spec) {
			s.Task = &task.Spec{}
			s.Outbox = true
		}, true, false},
	} {
		s := Spec{Options: Options{RemoveSource: true, RemoveSourceDirs: true}}
		s.Template.Source = place.EndAt("file:///a/")
		s.Template.Destination = place.EndAt("file:///b/")
		c.change(&s)
		files := s.Rules(1, time.Time{}).Renames
		folders := s.RenamesFolders()
		if files != c.files || folders != c.folders {
			t.Errorf("%s renames files: %v, and folders: %v", name, files, folders)
		}
	}
}
