package syncactor_test

import (
	"slices"
	"testing"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/entity/entitytest"
	"godwit/actors/record"
	"godwit/internal/speedtest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/task"
)

// duringRun starts a node on which the first run has listed the source and is still copying.
func (f *fixture) duringRun(onDemand bool) {
	f.settings.Template.RateLimit = 1024
	f.onDemand = onDemand
	f.write(f.from, "f", 20, 1000)
	f.start()
	f.mustSync(f.startSync())
	entitytest.Settle(5 * time.Second)
	if run := f.state().Active(); run == nil || !run.Planned {
		f.Fatalf("the run is %+v", run)
	}
}

func TestSyncFollowsAnEarlierRunWithOneForAllCallers(t *testing.T) {
	speedtest.Slow(t)
	for name, request := range map[string]func(*fixture) (*syncs.State, error){
		"create": (*fixture).startSync,
		"run": func(f *fixture) (*syncs.State, error) {
			return f.syncs.Run(f.Context(), "s", false)
		},
		"resume": func(f *fixture) (*syncs.State, error) {
			f.mustSync(f.syncs.Pause(f.Context(), "s"))
			return f.syncs.Resume(f.Context(), "s")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				f.duringRun(false)
				f.write(f.from, "later", 1, 10)
				for range 3 {
					if own := f.mustSync(request(f)).Requested(); own.Number != 2 || own.Status != syncs.StatusRunning {
						f.Errorf("the caller gets run %d, which is %s", own.Number, own.Status)
					}
				}
				if run := f.awaitRun(syncs.StatusSucceeded); run.Number != 2 {
					f.Errorf("the last run is %d", run.Number)
				}
				f.wantEqualFolders()
			})
		})
	}
}

// A command that waits for its run must learn that it has to resume, when the process that ran the
// node has ended.
func TestSyncKeepsTheQueuedRunOfAnotherCommand(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.duringRun(true)
		own := f.mustSync(f.startSync()).Requested().Number
		f.host.Kill()
		f.start()
		if run := f.state().Numbered(own); run.Status != syncs.StatusPaused {
			f.Errorf("the queued run is %s", run.Status)
		}
		f.mustSync(f.syncs.Resume(f.Context(), "s"))
		if run := f.awaitRun(syncs.StatusSucceeded); run.Number != own {
			f.Errorf("the last run is %d, want %d", run.Number, own)
		}
	})
}

func TestSyncCancelsTheQueuedRunOfOtherSettings(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.duringRun(false)
		own := f.mustSync(f.startSync()).Requested().Number
		f.settings.Filter.Exclude = []string{"f*"}
		f.runSync(syncs.StatusSucceeded)
		if run := f.state().Numbered(own); run.Status != syncs.StatusCanceled {
			f.Errorf("the run of the first caller is %s, although its files were excluded", run.Status)
		}
	})
}

func TestSyncReportsAnApprovalWithTheRunThatFollows(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.write(f.to, "extra", 3, 10)
		f.start()
		f.runSync(syncs.StatusHeld)
		f.mustSync(f.syncs.Approve(f.Context(), "s", 0))
		run := f.awaitRun(syncs.StatusSucceeded)
		if paths := f.reported(0, plan.Deleted); len(paths) != 3 || run.Total().Done[plan.Deleted].Files != 3 {
			f.Errorf("the report has %q, and the counts are %+v", paths, run.Total())
		}
		f.runSync(syncs.StatusSucceeded)
		if paths := f.reported(0, plan.Deleted); len(paths) != 0 {
			f.Errorf("the report of the next run has %q", paths)
		}
		f.wantReport(1, "deleted extra000, deleted extra001, deleted extra002")
		if keys, err := f.records.List(f.Context(), "pages/", "", 10); len(keys) != 1 {
			f.Errorf("left: %v, %v; want only that report", keys, err)
		}
	})
}

// A job that is chained to a sync must not start on the files of a run that was paused for a day.
func TestSyncAnnouncesAResumedRunWithTheRunThatFollows(t *testing.T) {
	speedtest.Slow(t)
	for name, c := range map[string]struct {
		paused bool
		tasks  int
	}{
		"resumed": {true, 1},
		"joined":  {false, 2},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				f.duringRun(false)
				if c.paused {
					f.mustSync(f.syncs.Pause(f.Context(), "s"))
				}
				f.write(f.from, "later", 1, 10)
				f.settings.Task = &task.Spec{Kind: task.Notification, Channel: "ops"}
				run := f.runSync(syncs.StatusSucceeded)
				if paths := f.reported(0, plan.New); len(paths) != 21 {
					f.Errorf("the report has %q", paths)
				}
				tasks, _, err := f.host.Entities(f.Context(), entity.Query{Kind: record.KindTask, Limit: 10})
				if err != nil || len(tasks) != c.tasks {
					f.Errorf("%d tasks, %v; want %d", len(tasks), err, c.tasks)
				}
				if !slices.Contains(tasks, run.TaskID) {
					f.Errorf("the task of the last run is not among %q", tasks)
				}
			})
		})
	}
}
