//go:build integration

package uitest

import (
	"slices"
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestRetryTheFailedFilesOfAMove(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("retry")
	title := "Move of " + name + " to archive"
	s.write(t, name+"/"+name+"/first", name+"/"+name+"/both", name+"/archive/both")
	p := visit(t, s, "#/files/move"+s.between(name+"/"+name, name+"/archive"))
	p.press("Dry run")
	p.press("Move now")
	p.shows(".summary", "Incomplete")
	p.pictures("move")
	p.press("Activity")
	p.rowShows(title, "1 failed")
	p.pictures("copies")
	p.press(title)

	s.write(t, name+"/"+name+"/later")
	p.press("Edit " + title)
	p.fill("ifExists", "OVERWRITE")
	p.press("Save")
	p.press("Retry failed files " + title)
	p.shows("dialog .changed", "both")
	p.pictures("retry")
	p.press("Retry failed files now: replace 1 file and remove 1 file from the source")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{"archive/both": name + "/both", "archive/later": ""})

	p.press("Files of run #1")
	p.shows(".outcomes", "Files of run 1")
	p.shows(".outcomes .files", "both")
	p.press("Removed 1")
	p.shows(".outcomes .files", "first")
	p.pictures("history")
}

func TestEditKeepsOtherSettingsOfASync(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("edited")
	filter := &pb.SyncFilter{Exclude: []string{"*.tmp"}, MinSize: 1}
	s.createSync(t, &pb.Sync{Name: name, Cron: "0 3 29 2 *", Filter: filter}, s.place(name+"/from/"))
	p := visit(t, s, "#/syncs/"+name)
	edit := func(field, text, shown string) *pb.Sync {
		p.press("Edit " + name)
		p.fill(field, text)
		p.pictures("edit")
		p.press("Save")
		p.shows("main", shown)
		got, err := s.Sync(t.Context(), name)
		check(t, err)
		return got
	}
	p.press("Edit " + name)
	p.fill("cron", "no time")
	p.press("Save")
	p.blames("cron", "")
	p.press("Go back")
	got := edit("cron", "0 4 29 2 *", "0 4 29 2 *\nserver time")
	if got.GetPaused() || got.GetFilter().GetMinSize() != 1 || !slices.Equal(got.GetFilter().GetExclude(), filter.GetExclude()) {
		t.Errorf("after a new schedule, the sync is %v", got)
	}
	edit("cron", "CRON_TZ=Asia/Tokyo 0 5 29 2 *", "0 5 29 2 *\nTokyo time")
	edit("cron", "0 6 29 2 *", "0 6 29 2 *\nTokyo time")
	if got := edit("deletes", "ALL", "all files that the source does not have"); !got.GetPaused() {
		t.Error("the schedule would delete files without a preview")
	}
}

func TestDroppingAnExclusionPausesAMirror(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("mirror")
	filter := &pb.SyncFilter{Exclude: []string{"*.keep"}}
	s.createSync(t, &pb.Sync{Name: name, Cron: "0 3 29 2 *", Filter: filter, Delete: pb.Sync_ALL}, s.place(name+"/from/"))
	p := visit(t, s, "#/syncs/"+name)
	p.press("Edit " + name)
	p.until(`document.querySelector('dialog [name=exclude]')?.value === '*.keep'`)
	p.fill("exclude", "*.tmp")
	p.shows("dialog", "review a dry run first")
	p.press("Save")
	p.shows("body", "Saved and paused")
	got, err := s.Sync(t.Context(), name)
	check(t, err)
	if !got.GetPaused() || !slices.Equal(got.GetFilter().GetExclude(), []string{"*.tmp"}) {
		t.Errorf("the sync is %v", got)
	}
}
