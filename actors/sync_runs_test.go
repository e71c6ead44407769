package actors_test

import (
	"testing"
	"time"

	"godwit/actors"
	"godwit/transfer/syncs"
	"godwit/transfer/task"
)

// duringRun returns a node on which the first run has listed the source and is still copying.
func duringRun(b *bubble, onDemand bool) (*batchFixture, *actors.System) {
	f := newBatchFixture(b, 1024)
	b.config = func(c *actors.Config) {
		c.Backends = f.backends
		c.OnDemand = onDemand
	}
	f.write(f.from, "f", 20, 1000)
	sys := b.node()
	f.mustSync(f.startSync(sys))
	settle(5 * time.Second)
	if run := f.state(sys).Active(); run == nil || !run.Planned {
		b.Fatalf("the run is %+v", run)
	}
	return f, sys
}

func TestSyncFollowsAnEarlierRunWithOneForAllCallers(t *testing.T) {
	for name, request := range map[string]func(*batchFixture, *actors.System) (*syncs.State, error){
		"create": (*batchFixture).startSync,
		"run": func(f *batchFixture, sys *actors.System) (*syncs.State, error) {
			return sys.Syncs().Run(f.Context(), "s", false)
		},
		"resume": func(f *batchFixture, sys *actors.System) (*syncs.State, error) {
			f.mustSync(sys.Syncs().Pause(f.Context(), "s"))
			return sys.Syncs().Resume(f.Context(), "s")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 1, func(b *bubble) {
				f, sys := duringRun(b, false)
				f.write(f.from, "later", 1, 10)
				for range 3 {
					if own := f.mustSync(request(f, sys)).Requested(); own.Number != 2 || own.Status != syncs.StatusRunning {
						b.Errorf("the caller gets run %d, which is %s", own.Number, own.Status)
					}
				}
				if run := f.awaitRun(sys, syncs.StatusSucceeded); run.Number != 2 {
					b.Errorf("the last run is %d", run.Number)
				}
				f.wantEqualFolders()
			})
		})
	}
}

// A command that waits for its run must learn that it has to resume, when the process that ran the
// node has ended.
func TestSyncKeepsTheQueuedRunOfAnotherCommand(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f, sys := duringRun(b, true)
		own := f.mustSync(f.startSync(sys)).Requested().Number
		sys.Abandon()
		sys = b.node()
		if run := f.state(sys).Numbered(own); run.Status != syncs.StatusPaused {
			b.Errorf("the queued run is %s", run.Status)
		}
		f.mustSync(sys.Syncs().Resume(b.Context(), "s"))
		if run := f.awaitRun(sys, syncs.StatusSucceeded); run.Number != own {
			b.Errorf("the last run is %d, want %d", run.Number, own)
		}
	})
}

func TestSyncCancelsTheQueuedRunOfOtherSettings(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f, sys := duringRun(b, false)
		own := f.mustSync(f.startSync(sys)).Requested().Number
		f.settings.Filter.Exclude = []string{"f*"}
		f.runSync(sys, syncs.StatusSucceeded)
		if run := f.state(sys).Numbered(own); run.Status != syncs.StatusCanceled {
			b.Errorf("the run of the first caller is %s, although its files were excluded", run.Status)
		}
	})
}

func TestSyncReportsAnApprovalWithTheRunThatFollows(t *testing.T) {
	inBubble(t, 1, func(b *bubble) {
		f := newBatchFixture(b, 0)
		f.write(f.to, "extra", 3, 10)
		sys := b.node()
		f.runSync(sys, syncs.StatusHeld)
		f.mustSync(sys.Syncs().Approve(b.Context(), "s", 0))
		run := f.awaitRun(sys, syncs.StatusSucceeded)
		if paths := f.reported(sys, 0, syncs.Deleted); len(paths) != 3 || run.Total().Done[syncs.Deleted].Files != 3 {
			b.Errorf("the report has %q, and the counts are %+v", paths, run.Total())
		}
		f.runSync(sys, syncs.StatusSucceeded)
		if paths := f.reported(sys, 0, syncs.Deleted); len(paths) != 0 {
			b.Errorf("the report of the next run has %q", paths)
		}
		if keys, err := f.records.List(b.Context(), "pages/", "", 10); len(keys) != 0 {
			b.Errorf("left: %v, %v", keys, err)
		}
	})
}

// A job that is chained to a sync must not start on the files of a run that was paused for a day.
func TestSyncAnnouncesAResumedRunWithTheRunThatFollows(t *testing.T) {
	for name, c := range map[string]struct {
		paused bool
		tasks  int
	}{
		"resumed": {true, 1},
		"joined":  {false, 2},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, 1, func(b *bubble) {
				f, sys := duringRun(b, false)
				if c.paused {
					f.mustSync(sys.Syncs().Pause(b.Context(), "s"))
				}
				f.write(f.from, "later", 1, 10)
				f.settings.Task = &task.Spec{Kind: task.Notification, Channel: "ops"}
				run := f.runSync(sys, syncs.StatusSucceeded)
				if paths := f.reported(sys, 0, syncs.New); len(paths) != 21 {
					b.Errorf("the report has %q", paths)
				}
				tasks, _, err := sys.Tasks(b.Context(), "", 10)
				if err != nil || len(tasks) != c.tasks {
					b.Errorf("%d tasks, %v; want %d", len(tasks), err, c.tasks)
				}
				if _, err := sys.Task(b.Context(), run.TaskID); err != nil {
					b.Errorf("the last run has no task: %v", err)
				}
			})
		})
	}
}
