package syncio_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"godwit/storage/disk"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/request"
)

// delayed gives the next runs an order that is older than all files that [side.edit] or a sync writes. So are those of
// [side.put], except on a disk and in a bucket, which date every write.
func (p *pair) delayed() {
	p.spec.Submission.Time = time.Now().Add(-time.Minute)
	p.spec.Submission.Delayed = true
}

// edit stores a file with the present time.
func (p *side) edit(name, content string) {
	p.put(name, content)
	if p.folder != "" {
		must(p.T, os.Chtimes(filepath.Join(p.folder, name), time.Now(), time.Now()))
	}
}

var destinationKinds = []string{"file", "s3", "webdav", "sftp", "ftp"}

func TestRunThatHasWaitedKeepsNewerFiles(t *testing.T) {
	for _, scheme := range destinationKinds {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, "file", scheme)
			p.from.put("edited", "first")
			p.from.put("own", "first")
			p.run("edited=new", "own=new")
			for _, name := range []string{"edited", "own", "same size", "unknown"} {
				p.from.put(name, "ordered")
			}
			p.delayed()
			p.to.edit("edited", "a day's work")
			p.to.edit("same size", "ORDERED")
			p.to.edit("unknown", "a day's work")
			p.run("edited=dest.changed", "own=changed", "same size=dest.changed", "unknown=dest.changed")
			p.to.expect(map[string]string{"edited": "a day's work", "own": "ordered", "same size": "ORDERED", "unknown": "a day's work"})

			p.spec.Submission = plan.Submission{}
			p.run("edited=changed", "same size=changed", "unknown=changed")
			p.to.expect(p.from.files())
		})
	}
}

func TestRunThatHasWaitedReplacesOlderFiles(t *testing.T) {
	for _, scheme := range destinationKinds {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, "file", scheme)
			p.spec.Delete = plan.DeleteAll
			p.from.put("a", "ordered")
			p.to.put("a", "old")
			p.to.put("stale", "old")
			p.delayed()
			p.spec.Submission.Time = time.Now()
			p.run("a=changed", "stale=deleted")
		})
	}
}

func TestRunThatHasWaitedKeepsAnEditDuringItsDownload(t *testing.T) {
	p := newPair(t, "http", "webdav")
	p.from.put("a", "ordered")
	p.to.put("a", "old")
	p.delayed()
	edit := func(context.Context, int) error {
		p.to.edit("a", "a day's work")
		return nil
	}
	p.finish(p.plan(), syncio.Hooks{Transferred: edit}, "a=dest.changed")
}

// A crash has hidden the result of a write, which is newer than the order.
func TestRunThatHasWaitedRecognizesItsUnrecordedCopy(t *testing.T) {
	for _, scheme := range destinationKinds {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, "file", scheme)
			p.from.put("a", "ordered")
			p.to.put("a", "old")
			p.delayed()
			entries := p.plan()
			p.to.edit("a", "ordered")
			must(t, p.Apply(t.Context(), entries, syncio.Hooks{Resumed: true}))
			if !entries[0].IsInSync() {
				t.Errorf("the file is %s: %v", entries[0].Outcome, entries[0].Err)
			}
		})
	}
}

func TestRunThatHasWaitedCompletesItsCopyInPlace(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.spec.Template.Outgoing.InPlace = true
	p.from.put("cut off", "ordered")
	p.from.put("edited", "ordered")
	p.delayed()
	p.to.edit("cut off", "ord")
	p.to.edit("edited", "my")
	p.run("cut off=changed", "edited=dest.changed")
}

func TestSnapshotOfHardLinksIsNoEdit(t *testing.T) {
	p := newPair(t, "file", "file")
	p.from.put("changed", "first")
	p.from.put("removed", "first")
	p.run("changed=new", "removed=new")
	p.delayed()
	snapshot := t.TempDir()
	for name := range p.to.files() {
		must(t, os.Link(filepath.Join(p.to.folder, name), filepath.Join(snapshot, name)))
	}
	p.from.put("changed", "ordered")
	p.from.remove("removed")
	p.run("changed=changed", "removed=deleted")
}

func TestRunThatHasWaitedDeletesNoNewerFile(t *testing.T) {
	for _, scheme := range destinationKinds {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, "file", scheme)
			p.spec.Delete = plan.DeleteAll
			p.from.put("own", "first")
			p.run("own=new")
			p.from.remove("own")
			p.delayed()
			p.to.edit("notes", "a day's work")
			p.run("notes=skipped", "own=deleted")
		})
	}
}

// resume makes the next runs repeat the order of the first.
func (p *pair) resume() {
	p.delayed()
	p.spec.Submission.Resumed = true
	p.spec.Submission.FirstRun = 1
}

func TestResumedRunKeepsReplacedCopy(t *testing.T) {
	p := newPair(t, "file", "sftp")
	p.from.put("a", "first")
	p.run("a=new")
	p.resume()
	p.to.put("a", "a copy with an old time")
	p.run("a=dest.changed")
	p.run("a=dest.changed")
}

func TestResumedRunRestoresMissingCopyOnce(t *testing.T) {
	for _, source := range []string{"file", "http"} {
		t.Run(source, func(t *testing.T) {
			p := newPair(t, source, "sftp")
			p.from.put("a", "first")
			p.run("a=new")
			p.resume()
			p.to.remove("a")
			p.run("a=repaired")
			p.to.remove("a")
			p.run("a=sync.dest_emptied")
			p.run("a=sync.dest_emptied")

			p.spec.Submission.FirstRun = p.number + 1 // the command is repeated, and has to wait again
			p.run("a=repaired")
		})
	}
}

// isSlow gives the next runs a retry period and an order that is a minute old, but no recorded wait.
func (p *pair) isSlow() {
	p.spec.Template.RetryFor = time.Hour
	p.spec.Submission.Time = time.Now().Add(-time.Minute)
}

func TestSlowRunKeepsNewerFiles(t *testing.T) {
	for _, scheme := range destinationKinds {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, "file", scheme)
			p.spec.Delete = plan.DeleteAll
			p.from.put("edited", "ordered")
			p.isSlow()
			p.to.edit("edited", "a day's work")
			p.run("edited=dest.changed")
			p.to.remove("edited")
			p.to.edit("notes", "a day's work")
			p.run("edited=new", "notes=skipped")
		})
	}
}

// [side.put] gives a file an old modification time and, on a disk, a new status time, as chmod does.
func TestSlowRunReplacesOlderFiles(t *testing.T) {
	for _, scheme := range []string{"file", "webdav", "sftp", "ftp"} {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, "file", scheme)
			p.spec.Delete = plan.DeleteAll
			p.isSlow()
			for _, name := range []string{"a", "dated ahead"} {
				p.from.put(name, "ordered")
				p.to.put(name, "old")
			}
			if scheme == "file" {
				p.run("a=changed", "dated ahead=changed")
				return
			}
			p.to.put("stale", "old")
			ahead := time.Now().Add(2 * time.Hour)
			must(t, os.Chtimes(filepath.Join(p.to.folder, "dated ahead"), ahead, ahead))
			p.run("a=changed", "dated ahead=changed", "stale=deleted")
		})
	}
}

func TestSlowRunDoesNotDeleteNewFileWithOldDate(t *testing.T) {
	p := newPair(t, "file", "file")
	p.spec.Delete = plan.DeleteAll
	p.isSlow()
	p.from.put("a", "ordered")
	p.to.put("unpacked", "a day's work")
	if disk.BirthTime(filepath.Join(p.to.folder, "unpacked")).IsZero() {
		t.Skip("the file system has no creation times")
	}
	p.run("a=new", "unpacked=skipped")
}

func TestMoveThatHasWaitedLeavesLaterSources(t *testing.T) {
	for _, scheme := range []string{"webdav", "sftp", "ftp"} {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, scheme, "file")
			p.from.recognize()
			p.spec.Delete = ""
			p.spec.RemoveSource = true
			p.spec.IfExists = request.IfExistsFail
			p.from.put("ordered", "first")
			p.delayed()
			p.from.edit("later", "the next card")
			p.run("later=source.changed", "ordered=new")
			p.to.expect(map[string]string{"ordered": "first"})
		})
	}
}
