package syncs

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"godwit/syncs/plan"
	"godwit/transfer/task"
)

func inbox(runs ...Run) *State {
	return &State{Spec: plan.Spec{Name: "s", Options: plan.Options{RemoveSource: true}, Task: &task.Spec{Kind: task.Webhook}}, Runs: runs}
}

func TestEventsNameEachArrivalOnce(t *testing.T) {
	entries := []plan.Entry{{Path: "earlier", Synced: &plan.Synced{Arrived: 1}}, {Path: "failed"}}
	const filesInEvent = 1000
	var want, got []string
	for i := range 2*filesInEvent + 1 {
		want = append(want, fmt.Sprint(i))
		entries = append(entries, plan.Entry{Path: want[i], Synced: &plan.Synced{Arrived: 2}})
	}
	_, _, arrivals := inbox().tasks(&Run{Number: 2})
	ids := map[string]bool{}
	for event := range arrivals.Events(func(yield func([]plan.Entry, error) bool) { yield(entries, nil) }) {
		var data struct{ Files []arrival }
		if err := json.Unmarshal([]byte(event.Spec.Text), &data); err != nil {
			t.Fatal(err)
		}
		ids[event.ID] = true
		for _, file := range data.Files {
			got = append(got, file.Path)
		}
	}
	if len(ids) != 3 || !slices.Equal(got, want) {
		t.Errorf("the events %v name %d files, want 3 events with %d", ids, len(got), len(want))
	}
}

func TestWhichRunsOfAMoveAreReported(t *testing.T) {
	troubled := Run{FolderErrorCount: 1}
	for name, c := range map[string]struct {
		state *State
		want  bool
	}{
		"nothing":               {inbox(Run{}, troubled), false},
		"canceled with a file":  {inbox(Run{Status: StatusCanceled, Counts: plan.Counts{Arrived: 1}}), true},
		"the same trouble":      {inbox(troubled, Run{Scope: Scope{Partial: true}}, troubled), false},
		"more trouble":          {inbox(Run{FolderErrorCount: 2}, troubled), true},
		"trouble after success": {inbox(troubled, Run{}, troubled), true},
	} {
		if got := c.state.isReported(true); got != c.want {
			t.Errorf("%s: reported is %v", name, got)
		}
	}
}

func TestEventTellsThatTheSourceHasChanged(t *testing.T) {
	e := &plan.Entry{Path: "a", Synced: &plan.Synced{Arrived: 1}}
	before := arrivalOf(e)
	e.Supersede(plan.Unstable)
	if after := arrivalOf(e); before.SourceChanged || !after.SourceChanged {
		t.Errorf("got %+v, and after a change %+v", before, after)
	}
}

func TestNoEventWithoutFilesFollowsAnOpenEvent(t *testing.T) {
	state := inbox()
	state.OpenEvents = []EventSeries{{First: "earlier", Part: 1, NamesFiles: true}}
	_, _, arrivals := state.tasks(&Run{Number: 2, Status: StatusFailed})
	for event := range arrivals.Events(pagesOf(nil)) {
		t.Errorf("a run without files creates the event %s while another is open; want none", event.ID)
	}
}
