package check

import (
	"testing"
	"time"

	"godwit/chaos/history"
)

func TestPromisesAboutBrokenNodes(t *testing.T) {
	type events = []history.Event
	during := func(f history.Fault) history.Event {
		f.Nodes = []string{"b"}
		return history.Event{At: 10 * time.Second, End: 200 * time.Second, Fault: &f}
	}
	seen := func(s float64, id, status, owner string, done int64) history.Event {
		return at(s, history.Event{Transfer: &history.Transfer{ID: id, Status: status, Owner: owner, Done: done, Held: status == "IDLE"}})
	}
	ended := func(s float64, id, owner string) history.Event { return seen(s, id, "COMPLETED", owner, 9) }
	run := func(s float64, ended bool) history.Event {
		return at(s, history.Event{Advance: &history.Advance{Sync: "s", Ended: ended}})
	}
	task := func(s float64, final bool) history.Event {
		return at(s, history.Event{Group: &history.Group{ID: "g", Task: "k", Final: final}})
	}
	table := func(s float64, owner string) history.Event {
		shards := map[string][]int{"c": {0}, owner: {1}}
		return at(s, history.Event{Store: &history.Store{Op: "put", Key: history.OwnersKey, Record: true, Status: 200, Shards: shards}})
	}
	one := during(history.Fault{Permanent: true})
	all := during(history.Fault{Everywhere: true})
	first := create("t", 9)
	second := create("u", 9)
	late := call(201, "create", "v", "", history.OK)
	unmounted := during(history.Fault{Kind: history.FaultNoShare})
	toFile := call(20, "create", "t", "", history.OK)
	toFile.Call.ToFile = true
	completes := func(s float64, node string) history.Event {
		e := write(s, node, 1, "COMPLETED")
		e.Node = node
		return e
	}
	for _, tc := range []promiseCase{
		{"S23", "another node completes it", Held, events{unmounted, toFile, completes(30, "a"), completes(40, "b")}},
		{"S23", "the share is back", Held, events{unmounted, toFile, completes(210, "b")}},
		{"S23", "the share is gone", Violated, events{unmounted, toFile, completes(30, "b")}},
		{"S24", "nothing is left", Held, events{at(10, history.Event{Sweep: &history.Sweep{}})}},
		{"S24", "a journal is left", Violated, events{at(10, history.Event{Sweep: &history.Sweep{Leftovers: []string{".t.1.godwit-journal"}}})}},
		{"L9", "it moves in time", Held, events{one, first, seen(69, "t", "RUNNING", "a", 1), ended(120, "t", "a")}},
		{"L9", "it moves late", Violated, events{one, first, ended(71, "t", "a")}},
		{"L9", "it waits for the repair", Violated, events{one, first, seen(20, "t", "RUNNING", "b", 1)}},
		{"L9", "only its status changes", Violated, events{one, first, seen(40, "t", "PAUSED", "a", 0), ended(80, "t", "a")}},
		{"L9", "its user holds it", Held, events{one, first, seen(20, "t", "IDLE", "b", 0), ended(150, "t", "a")}},
		{"L9", "its user has started it", Violated, events{one, first, seen(20, "t", "IDLE", "b", 0), seen(30, "t", "RUNNING", "b", 0)}},
		{"L9", "a healthy node is busy", Held, events{one, first, second, seen(5, "t", "QUEUED", "a", 0), ended(50, "u", "a"), ended(99, "t", "a")}},
		{"L9", "the broken node is busy", Violated, events{one, first, second, seen(5, "t", "QUEUED", "b", 0), ended(50, "u", "b"), ended(99, "t", "a")}},
		{"L9", "a run advances", Held, events{one, run(20, false), run(70, false), run(120, true)}},
		{"L9", "a run hangs", Violated, events{one, run(20, false), run(90, true)}},
		{"L9", "a task is delivered", Held, events{one, task(20, false), task(50, true)}},
		{"L9", "a task keeps failing", Violated, events{one, task(20, false), task(50, false), task(90, true)}},
		{"L9", "no node is healthy", NotJudged, events{all, first}},
		{"L10", "work returns", Held, events{one, late, ended(230, "v", "b")}},
		{"L10", "work stays away", Violated, events{one, first, late, ended(230, "v", "a"), ended(240, "t", "b")}},
		{"L11", "there and back", Held, events{all, table(1, "a"), table(20, "b"), table(30, "a"), table(40, "a"), table(210, "b")}},
		{"L12", "nothing happens", Held, events{at(10, history.Event{Day: &history.Day{}})}},
		{"L12", "a node is impaired", Violated, events{at(10, history.Event{Day: &history.Day{Harm: []string{"a is cut off"}}})}},
		{"L11", "in circles", Violated, events{all, table(1, "a"), table(20, "b"), table(30, "a"), table(40, "b")}},
	} {
		tc.check(t)
	}
}
