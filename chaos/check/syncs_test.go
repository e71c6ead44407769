package check

import (
	"slices"
	"testing"

	"godwit/chaos/history"
)

type files = map[string]int

func change(s float64, c history.Change) history.Event {
	c.Sync = "m"
	c.Prefix = "dst/"
	return at(s, history.Event{Change: &c})
}

func run(s float64, number int, status string, found files, counts history.Counts) history.Event {
	return at(s, history.Event{Sync: &history.Sync{ID: "m", Run: number, Status: status, Task: "first", Files: found, Counts: counts}})
}

func object(s float64, op, path string, condition history.Store) history.Event {
	condition.Op = op
	condition.Key = "dst/" + path
	condition.Status = 200
	return at(s, history.Event{Store: &condition})
}

func reported(s float64, number int, webhook, reply string) history.Event {
	return at(s, history.Event{Delivery: &history.Delivery{Group: "m", Run: number, Webhook: webhook, Reply: reply}})
}

func fault(s float64, kind string) history.Event {
	return at(s, history.Event{Fault: &history.Fault{Kind: kind, Nodes: []string{"a"}}})
}

// lease returns a write of the lease of the node "a".
func lease(s float64, writer string, body history.Store) history.Event {
	body.Op = "put"
	body.Key = history.LeasePrefix + "a"
	body.Record = true
	body.Status = 200
	body.Told = 200
	e := at(s, history.Event{Store: &body})
	e.Node = writer
	return e
}

func table(s float64, writer string, owners ...string) history.Event {
	e := lease(s, writer, history.Store{Owners: owners})
	e.Store.Key = history.OwnersKey
	return e
}

// afterFirstRun returns a history in which a sync has copied a and b beside the foreign file x, and a has
// then changed while b was removed.
func afterFirstRun(second history.Change, more ...history.Event) []history.Event {
	second.Version = 2
	second.Written = []string{"a"}
	second.Removed = []string{"b"}
	return append([]history.Event{
		change(1, history.Change{Version: 1, Written: []string{"a", "b"}, Foreign: []string{"x"}}),
		run(2, 1, "COMPLETED", files{"a": 1, "b": 1, "x": 1}, history.Counts{New: 2, Extra: 1}),
		reported(2, 1, "first", "taken"),
		change(3, second),
	}, more...)
}

func TestPromisesOfSyncs(t *testing.T) {
	type events = []history.Event
	right := history.Counts{Changed: 1, Deleted: 1, Extra: 1}
	second := func(status string, found files, more ...history.Event) events {
		return afterFirstRun(history.Change{}, append(more, run(9, 2, status, found, right))...)
	}
	failing := func(status string, found files) events {
		return afterFirstRun(history.Change{Failing: []string{"bad"}}, run(9, 2, status, found, right), reported(9, 2, "second", "taken"))
	}
	equal := files{"a": 2, "x": 1}
	kept := files{"a": 2, "b": 1, "x": 1}
	creates := history.Store{IfNoneMatch: "*"}
	replaces := history.Store{IfMatch: "v"}
	for _, tc := range []promiseCase{
		{"S11", "equal", Held, second("COMPLETED", equal)},
		{"S11", "old", Violated, second("COMPLETED", files{"a": 1, "x": 1})},
		{"S11", "damaged", Violated, second("COMPLETED", files{"a": history.Damaged, "x": 1})},
		{"S11", "missing", Violated, second("COMPLETED", files{"x": 1})},
		{"S11", "kept", Violated, second("COMPLETED", kept)},
		{"S11", "kept after a write in time", Violated, second("COMPLETED", kept, object(8, "put", "b", creates))},
		{"S11", "brought back by a delayed write", Held, second("COMPLETED", kept, fault(8, "cut.store"), object(8, "put", "b", creates))},
		{"S11", "a file fails alone", Held, failing("INCOMPLETE", kept)},
		{"S11", "a file fails with another", Violated, failing("INCOMPLETE", files{"a": 1, "b": 1, "x": 1})},
		{"S11", "completed without a file", Violated, failing("COMPLETED", equal)},
		{"S12", "deleted", Held, second("COMPLETED", equal, object(4, "delete", "b", replaces))},
		{"S12", "a foreign file", Violated, second("COMPLETED", files{"a": 2})},
		{"S12", "a file of the source", Violated, second("RUNNING", files{"x": 1})},
		{"S12", "deleted and copied again", Violated, second("COMPLETED", equal, object(4, "delete", "a", replaces))},
		{"S12", "held back", Held, failing("INCOMPLETE", kept)},
		{"S12", "in spite of a failure", Violated, failing("INCOMPLETE", equal)},
		{"S13", "replaced", Held, second("COMPLETED", equal, object(4, "put", "a", replaces))},
		{"S13", "older again", Violated, second("COMPLETED", equal, run(10, 2, "COMPLETED", files{"a": 1, "x": 1}, right))},
		{"S13", "a blind write", Violated, second("COMPLETED", equal, object(4, "put", "a", history.Store{}))},
		{"S13", "a blind deletion", Violated, second("COMPLETED", equal, object(4, "delete", "b", history.Store{}))},
		{"S14", "right", Held, second("COMPLETED", equal)},
		{"S14", "a deletion too many", Violated, second("COMPLETED", kept)},
		{"S14", "a failure too few", Violated, failing("INCOMPLETE", equal)},
		{"S15", "repeated", Held, afterFirstRun(history.Change{}, reported(4, 1, "first", "taken"), reported(5, 2, "second", "taken"))},
		{"S15", "two ids", Violated, afterFirstRun(history.Change{}, reported(4, 1, "other", "taken"))},
		{"S15", "two runs", Violated, afterFirstRun(history.Change{}, reported(4, 2, "first", "taken"))},
		{"S16", "its own", Held, events{at(1, history.Event{Access: &history.Access{Namespace: "a", Of: "a"}})}},
		{"S16", "another's", Violated, events{at(1, history.Event{Access: &history.Access{Namespace: "a", Of: "b"}})}},
		{"L6", "completed", Held, second("COMPLETED", equal, reported(9, 2, "second", "dropped"))},
		{"L6", "a file fails", Held, failing("INCOMPLETE", kept)},
		{"L6", "incomplete without a cause", Violated, second("INCOMPLETE", equal, reported(9, 2, "second", "taken"))},
		{"L6", "no end", Violated, second("RUNNING", equal)},
		{"L6", "not reported", Violated, second("COMPLETED", equal, reported(9, 2, "second", "refused"))},
	} {
		tc.check(t)
	}
}

func TestPromisesOfLeases(t *testing.T) {
	type events = []history.Event
	renewed := lease(1, "a", history.Store{Incarnation: "a1"})
	revoked := history.Store{Incarnation: "a1", Released: true, Revoked: true}
	refused := revoked
	refused.PortRefused = true
	shared := table(2, "a", "a1", "b1")
	for _, tc := range []promiseCase{
		{"S17", "in time", Held, events{renewed, object(5, "put", "a", history.Store{})}},
		{"S17", "an object", Violated, events{renewed, object(9, "put", "a", history.Store{})}},
		{"S17", "a record", Violated, events{renewed, write(9, "a", 1, "RUNNING")}},
		{"S17", "held up on its way", Held, events{renewed, fault(8, "cut.store"), write(9, "a", 1, "RUNNING")}},
		{"S17", "cut off from other nodes", Violated, events{renewed, fault(8, "cut.full"), write(9, "a", 1, "RUNNING")}},
		{"S18", "given", Held, events{renewed, shared, table(3, "a", "b1")}},
		{"S18", "expired", Held, events{renewed, shared, lease(9, "b", revoked), table(10, "b", "b1")}},
		{"S18", "refused", Held, events{renewed, shared, lease(3, "b", refused), table(4, "b", "b1")}},
		{"S18", "restarted", Held, events{renewed, shared, lease(3, "a", history.Store{Incarnation: "a2"}), table(4, "b", "b1")}},
		{"S18", "not revoked", Violated, events{renewed, shared, table(10, "b", "b1")}},
		{"S18", "revoked afterwards", Violated, events{renewed, shared, table(9, "b", "b1"), lease(10, "b", revoked)}},
		{"S18", "renewal undone", Held, events{renewed, shared, rollback(7, 9), lease(8, "a", *renewed.Store), lease(10, "b", revoked)}},
		{"S18", "renewed after a rollback", Violated, events{renewed, shared, rollback(6, 7), lease(8, "a", *renewed.Store), lease(10, "b", revoked)}},
		{"S18", "revoked early", Violated, events{renewed, shared, lease(3, "b", revoked)}},
	} {
		tc.check(t)
	}
}

// TestGoals checks that each goal is reached by a history with its state, and by none of the others.
func TestGoals(t *testing.T) {
	type events = []history.Event
	renewed := lease(1, "a", history.Store{Incarnation: "a1"})
	restarted := lease(3, "a", history.Store{Incarnation: "a2"})
	revoked := lease(2, "b", history.Store{Incarnation: "a1", Released: true, Revoked: true})
	released := lease(2, "a", history.Store{Incarnation: "a1", Released: true})
	record := func(s float64, id, owner string, epoch uint64, phase string) history.Event {
		e := write(s, owner, epoch, phase)
		e.Store.Key = "shards/001/t/" + id
		e.Store.Told = 200
		return e
	}
	moved := func(phase string, end history.Event) events {
		return events{renewed, record(1, "r", "a", 1, phase), end, record(4, "r", "b", 2, "ENDED")}
	}
	started := process(0, history.StepStart, false)
	for _, tc := range []struct {
		events events
		want   []string
	}{
		{nil, nil},
		{moved("RUNNING", released), nil},
		{moved("RUNNING", restarted), []string{"a running transfer is taken over"}},
		{moved(history.BatchCopying, restarted), []string{"a batch is taken over while it copies"}},
		{moved(history.BatchDeleting, restarted), []string{"a batch is taken over while it deletes"}},
		{moved(history.SyncRemoving, restarted), []string{"an inbox is taken over between copy and removal"}},
		{
			events{{Inbox: &history.Inbox{Arrived: []history.File{{Path: "a", Number: 1}, {Path: "a", Number: 2}}}}},
			[]string{"a file arrives under a name that was used before"},
		},
		{
			events{started, renewed, process(1.5, history.StepEnd, true), process(1.8, history.StepStart, false), revoked, restarted},
			[]string{"a lease is revoked"},
		},
		{events{started, renewed, revoked, restarted}, []string{"a lease is revoked", "a node outlives its revoked lease"}},
		{events{write(1, "a", 1, "RUNNING")}, []string{"the reply to a conditional write is lost"}},
		{events{record(1, "p", "a", 1, history.BatchCopying), record(1, "q", "a", 1, history.BatchCopying)}, []string{"a run has several batches"}},
		{events{record(1, "sync.m.0", "a", 1, "COMPLETED")}, []string{"a file of a sync becomes a transfer"}},
		{
			afterFirstRun(history.Change{}, change(4, history.Change{Version: 3}), run(9, 3, "COMPLETED", nil, history.Counts{})),
			[]string{"a source changes during a run"},
		},
		{
			afterFirstRun(history.Change{}, run(9, 2, "INCOMPLETE", files{"b": 1}, history.Counts{})),
			[]string{"a failed file holds back deletions"},
		},
	} {
		coverage := Reached(history.New(tc.events), nil)
		var got []string
		for _, g := range Goals {
			if coverage[g.Name] > 0 {
				got = append(got, g.Name)
			}
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("reached %q, want %q", got, tc.want)
		}
	}
}

func TestMissingCoverage(t *testing.T) {
	all := Coverage{}
	for _, g := range Goals {
		all.Add(Coverage{g.Name: 1})
	}
	h := history.New(nil)
	for _, c := range All[1:] {
		all.Add(Reached(h, []Outcome{{Check: c, Result: Result{Judged: "1"}}, {Check: All[0]}}))
	}
	if got := all.Missing(judgedWithin); len(got) != 1 {
		t.Errorf("without %s: %q", All[0].ID, got)
	}
	if got := all.Missing(judgedWithin, All[0].ID); len(got) != 0 {
		t.Errorf("with all that is needed: %q", got)
	}
	delete(all, Goals[0].Name)
	if got := all.Missing(Goals[0].Within); len(got) != 1 {
		t.Errorf("without a goal: %q", got)
	}
	if got := all.Missing(Goals[0].Within - 1); len(got) != 0 {
		t.Errorf("after too few faults: %q", got)
	}
}
