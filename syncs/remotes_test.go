package syncs_test

import (
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

func boxAt(host, user string) *remote.Remote {
	return &remote.Remote{Name: "box", Root: "sftp://" + host + "/", User: user}
}

// toBox returns a simulation whose sync writes to the remote box.
func toBox(t *testing.T, pages ...page) *simulation {
	w := newSimulation(t, pages...)
	w.remotes.Destination = boxAt("old", "ann")
	spec := settings()
	spec.Template.Destination = place.End{Place: place.Of("sftp://old/to/"), Account: place.Account{Remote: "box"}}
	spec.BackupDir = "sftp://old/kept/"
	w.start(spec)
	return w
}

func TestSyncFollowsItsRemote(t *testing.T) {
	for name, c := range map[string]struct {
		box     *remote.Remote
		rewrite bool
	}{
		"unchanged":    {box: boxAt("old", "ann")},
		"other server": {box: boxAt("new", "ann"), rewrite: true},
		"other user":   {box: boxAt("old", "bob"), rewrite: true},
	} {
		w := toBox(t, page{copies: 1})
		w.wantLast(syncs.StatusSucceeded)
		w.remotes.Destination = c.box
		for _, dry := range []bool{true, false} {
			w.apply(syncs.RequestRun{DryRun: dry})
			rewrites := 0
			var last syncs.Call
			w.until(func() bool {
				_, repeated := last.(syncs.RewriteIndex)
				last = w.call
				if call, ok := w.call.(syncs.RewriteIndex); ok && !repeated && call.Trust.Destination == plan.NoVersions {
					rewrites++
				}
				return w.planner != nil
			})
			spec := w.planner.Spec
			if (rewrites == 1) != c.rewrite || spec.Template.Destination.URL() != c.box.Root+"to/" || spec.BackupDir != c.box.Root+"kept/" {
				t.Errorf("%s: after %d rewrites the run uses %s and %s", name, rewrites, spec.Template.Destination.URL(), spec.BackupDir)
			}
			w.runUntilIdle()
			if dry && (w.record.SourceChange != nil || w.record.Spec.BackupDir != "sftp://old/kept/") {
				t.Errorf("%s: a dry run has changed the sync", name)
			}
		}
		w.wantLast(syncs.StatusSucceeded)
	}
}

func TestDeletionsOfAnotherServerCannotBeApproved(t *testing.T) {
	for _, box := range []*remote.Remote{boxAt("new", "ann"), boxAt("old", "bob")} {
		w := toBox(t, page{deletions: maxDeletions + 1})
		w.wantLast(syncs.StatusHeld)
		w.remotes.Destination = box
		w.list = func() []page { return []page{{}} }
		w.apply(syncs.Approve{})
		w.wantLast(syncs.StatusSucceeded)
		if held := w.record.Runs[1]; w.runs[1].deleted > 0 || !errcode.Has(held.Err, errcode.RemoteOutside) {
			t.Errorf("%d files were deleted, and the run is %+v", w.runs[1].deleted, held)
		}
	}
}

func TestForeignFilesOnAnotherServerNeedApproval(t *testing.T) {
	w := toBox(t, page{copies: 1, deletions: 1})
	w.wantLast(syncs.StatusSucceeded)
	w.remotes.Destination = boxAt("new", "ann")
	for range 2 {
		w.apply(syncs.RequestRun{})
		w.wantLast(syncs.StatusHeld)
	}
	w.apply(syncs.Approve{})
	w.wantLast(syncs.StatusSucceeded)
	w.apply(syncs.RequestRun{})
	w.wantLast(syncs.StatusSucceeded)
}

// TestRunThatEndsAgainHasAnotherEvent ends the same recorded run at several times, as after a restore.
func TestRunThatEndsAgainHasAnotherEvent(t *testing.T) {
	ids := map[string]bool{}
	for _, later := range []time.Duration{0, time.Millisecond, time.Hour} {
		w := newSimulation(t, page{copies: 1})
		w.start(settings())
		w.now = w.now.Add(later)
		id := w.wantLast(syncs.StatusSucceeded).TaskID
		if ids[id] {
			t.Errorf("the end after %v repeats the id %s", later, id)
		}
		ids[id] = true
	}
}
