package syncs_test

import (
	"strings"
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// attention returns the code for the recorded sync, or "".
func (w *simulation) attention() errcode.Code {
	if e := w.record.Attention(w.record.Current(), w.now); e != nil {
		return e.Code
	}
	return ""
}

func TestAttentionAcrossRuns(t *testing.T) {
	type step struct {
		request syncs.Event
		finds   page
		want    errcode.Code
	}
	whole := syncs.RequestRun{}
	partial := syncs.RequestRun{Files: []string{"a"}}
	ack := syncs.Acknowledge{}
	failure := page{folderErr: true}
	kept := page{keptFiles: 1}
	held := page{deletions: maxDeletions + 1}
	for name, steps := range map[string][]step{
		"a whole run clears a failure": {{whole, failure, errcode.SyncIncomplete}, {whole, page{}, ""}},
		"other runs do not": {
			{whole, failure, errcode.SyncIncomplete},
			{partial, page{}, errcode.SyncIncomplete},
			{syncs.RequestRun{DryRun: true}, page{}, errcode.SyncIncomplete},
			{partial, kept, errcode.SyncIncomplete},
			{syncs.Acknowledge{Run: 4}, page{}, errcode.SyncIncomplete},
			{ack, page{}, ""},
			{partial, page{}, ""},
		},
		"a retry of what has failed": {
			{whole, failure, errcode.SyncIncomplete},
			{syncs.RequestRun{Files: []string{"a"}, Retry: true}, page{}, ""},
		},
		"a retry does not end a doubt": {
			{whole, page{folderErr: true, keptFiles: 1}, errcode.SyncIncomplete},
			{syncs.RequestRun{Files: []string{"a"}, Retry: true}, page{}, errcode.NotDeleted},
		},
		"each failure asks": {{whole, failure, errcode.SyncIncomplete}, {ack, page{}, ""}, {whole, failure, errcode.SyncIncomplete}},
		"a late acknowledgment": {
			{whole, failure, errcode.SyncIncomplete},
			{whole, failure, errcode.SyncIncomplete},
			{syncs.Acknowledge{Run: 1}, page{}, errcode.SyncIncomplete},
			{syncs.Acknowledge{Run: 2}, page{}, ""},
		},
		"a doubt asks once while it recurs": {
			{whole, kept, errcode.NotDeleted},
			{whole, kept, errcode.NotDeleted},
			{ack, page{}, ""},
			{whole, kept, ""},
			{partial, page{}, ""},
			{whole, failure, errcode.SyncIncomplete},
			{whole, kept, ""},
			{whole, page{keptFiles: 2, excludesListed: true}, errcode.ListedExcluded},
			{whole, page{}, ""},
			{whole, kept, errcode.NotDeleted},
			{partial, page{}, errcode.NotDeleted},
			{ack, page{}, ""},
			{whole, kept, ""},
		},
		"deletions that can no longer be approved": {{whole, held, errcode.NeedsApproval}, {partial, page{}, errcode.SyncIncomplete}},
		"an approved run ends again": {
			{whole, page{deletions: maxDeletions + 1, keptFiles: 1}, errcode.NeedsApproval},
			{ack, page{}, ""},
			{syncs.Approve{OnlyDeletions: true}, page{}, errcode.NotDeleted},
		},
		"a sync that has never run": {{ack, page{}, errcode.WorkNotStarted}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t)
			w.apply(syncs.Create{Spec: new(settings())})
			for i, s := range steps {
				w.list = func() []page { return []page{s.finds} }
				if err := w.apply(s.request); err != nil {
					t.Fatalf("step %d: %v", i, err)
				}
				w.runUntilIdle()
				w.crash()
				if got := w.attention(); got != s.want {
					t.Fatalf("after step %d, %+v, the attention is %q, want %q", i, s.request, got, s.want)
				}
			}
		})
	}
}

func TestIdlePollKeepsAWarning(t *testing.T) {
	w := newSimulation(t)
	spec := settings()
	spec.Outbox = true
	spec.Delete = ""
	w.apply(syncs.Create{Spec: &spec})
	for _, finds := range []page{{excludesListed: true}, {}, {}} {
		w.list = func() []page { return []page{finds} }
		w.apply(syncs.RequestRun{})
		w.runUntilIdle()
		if got := w.attention(); got != errcode.ListedExcluded {
			t.Fatalf("after a run that finds %+v, the attention is %q, want the doubt of the first run", finds, got)
		}
	}
}

func TestFailureOutlastsTheKeptRuns(t *testing.T) {
	w := newSimulation(t, page{folderErr: true})
	w.start(settings())
	w.wantLast(syncs.StatusIncomplete)
	w.list = func() []page { return []page{{}} }
	for range 2 * syncs.MaxRuns {
		w.apply(syncs.RequestRun{Files: []string{"a"}})
		w.wantLast(syncs.StatusSucceeded)
	}
	if e := w.record.Attention(w.record.Last(), w.now); e == nil || strings.Count(e.Message, "run 1:") != 1 {
		t.Errorf("the attention is %v, want the failure of run 1", e)
	}
}

func TestAttentionOfUnfinishedAndLateSyncs(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	ago := func(hours time.Duration) time.Time { return now.Add(-hours * time.Hour) }
	hourly := plan.Spec{Every: time.Hour}
	expecting := plan.Spec{ExpectEvery: time.Hour}
	completed := syncs.Run{Status: syncs.StatusSucceeded}
	paused := syncs.Run{Status: syncs.StatusPaused}
	denied := errcode.Errorf(errcode.Login, "refused")
	for name, c := range map[string]struct {
		state syncs.State
		run   syncs.Run
		want  errcode.Code
	}{
		"running":               {run: syncs.Run{Status: syncs.StatusRunning}},
		"canceled":              {run: syncs.Run{Status: syncs.StatusCanceled}},
		"failed":                {run: syncs.Run{Status: syncs.StatusFailed, Err: denied}, want: errcode.Login},
		"paused by an error":    {run: syncs.Run{Status: syncs.StatusPaused, Err: denied}, want: errcode.Login},
		"paused by a user":      {state: syncs.State{Paused: true}, run: paused, want: errcode.WorkPaused},
		"interrupted":           {run: paused, want: errcode.WorkInterrupted},
		"a paused schedule":     {state: syncs.State{Spec: hourly, Paused: true}, run: completed, want: errcode.WorkPaused},
		"paused without a plan": {state: syncs.State{Paused: true}, run: completed},
		"overdue":               {state: syncs.State{Spec: hourly, NextRun: now, LastSuccess: ago(5)}, run: completed, want: errcode.SyncOverdue},
		"known to be overdue": {
			state: syncs.State{Spec: hourly, NextRun: now, LastSuccess: ago(5), Acknowledged: syncs.Acknowledged{At: ago(1)}},
			run:   completed,
		},
		"overdue again": {
			state: syncs.State{Spec: hourly, NextRun: now, LastSuccess: ago(5), Acknowledged: syncs.Acknowledged{At: ago(6)}},
			run:   completed,
			want:  errcode.SyncOverdue,
		},
		"known to be silent": {
			state: syncs.State{Spec: expecting, Expectation: syncs.Expectation{Since: ago(3)}, Acknowledged: syncs.Acknowledged{At: ago(1)}},
			run:   completed,
		},
		"silent again": {
			state: syncs.State{Spec: expecting, Expectation: syncs.Expectation{Since: ago(3)}, Acknowledged: syncs.Acknowledged{At: ago(4)}},
			run:   completed,
			want:  errcode.SyncSilent,
		},
	} {
		var got errcode.Code
		if e := c.state.Attention(&c.run, now); e != nil {
			got = e.Code
		}
		if got != c.want {
			t.Errorf("%s: the attention is %q, want %q", name, got, c.want)
		}
	}
}

func TestTasksReportAWarningUntilItIsSeen(t *testing.T) {
	w := newSimulation(t, page{excludesListed: true})
	spec := settings()
	spec.Notifications = []request.Notification{{Channel: "ops", Success: "fine"}}
	for _, unseen := range []bool{true, false} {
		clear(w.tasks)
		w.start(spec)
		run := w.wantLast(syncs.StatusSucceeded)
		event := w.tasks[run.TaskID].Text
		if strings.Contains(event, `"attention":{"code":"sync.listed_excluded","message":"filter excludes`) != unseen {
			t.Errorf("the event of run %d is %s", run.Number, event)
		}
		delete(w.tasks, run.TaskID)
		if len(w.tasks) != 1 {
			t.Fatalf("the notifications are %+v, want one", w.tasks)
		}
		for _, notice := range w.tasks {
			if strings.HasPrefix(notice.Text, "fine (needs attention: filter excludes") != unseen {
				t.Errorf("the notification of run %d is %q", run.Number, notice.Text)
			}
		}
		w.apply(syncs.Acknowledge{})
	}
}
