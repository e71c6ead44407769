package check

import (
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/chaos/history"
)

// Helpers for writing histories in these tests. Times are in seconds.

func at(s float64, e history.Event) history.Event {
	e.At = time.Duration(s * float64(time.Second))
	e.End = time.Duration((s + 0.1) * float64(time.Second))
	e.Node = "a"
	return e
}

func create(id string, size int64) history.Event {
	return at(1, history.Event{Call: &history.Call{Op: "create", ID: id, Outcome: history.OK, Size: size, PartSize: 10}})
}

func call(s float64, op, id, code string, outcome history.Outcome) history.Event {
	return at(s, history.Event{Call: &history.Call{Op: op, ID: id, Outcome: outcome, Code: code}})
}

func shown(s float64, id, status, code string) history.Event {
	return at(s, history.Event{Transfer: &history.Transfer{ID: id, Status: status, Final: terminal(status), Code: code, Epoch: 1}})
}

func look(s float64, l history.Look) history.Event {
	l.ID = "t"
	l.There = true
	l.Final = true
	return at(s, history.Event{Look: &l})
}

func served(bytes int64) history.Event {
	return at(2, history.Event{Serve: &history.Serve{ID: "t", Generation: 1, Bytes: bytes, Status: 206}})
}

// givenUp is a request whose connection is closed when it arrives.
func givenUp(s float64) history.Event {
	e := at(s, served(0))
	e.End = e.At
	return e
}

func member(id string) history.Event {
	return at(1, history.Event{Call: &history.Call{Op: "create", ID: id, Outcome: history.OK, Group: "one"}})
}

// answered returns an origin's response that takes two seconds.
func answered(s float64, id string) history.Event {
	e := at(s, history.Event{Serve: &history.Serve{ID: id}})
	e.End = e.At + 2*time.Second
	return e
}

func write(s float64, owner string, epoch uint64, phase string) history.Event {
	return at(s, history.Event{Store: &history.Store{
		Op: "put", Key: "shards/001/t/t", Record: true, IfMatch: "v", Status: 200, Epoch: epoch, Owner: owner, Incarnation: owner + "1", Phase: phase,
	}})
}

func delivery(s float64, webhook, status string) history.Event {
	return at(s, history.Event{Delivery: &history.Delivery{Group: "g", Webhook: webhook, Reply: "taken", Members: map[string]string{"t": status}}})
}

func group(task string, final bool) history.Event {
	return at(9, history.Event{Group: &history.Group{ID: "g", Status: "DONE", TaskStatus: task, Final: final}})
}

func process(s float64, step string, wanted bool) history.Event {
	return at(s, history.Event{Process: &history.Process{Step: step, Wanted: wanted}})
}

// rollback returns a fault that undoes the writes between two times.
func rollback(from, to int) history.Event {
	return history.Event{At: time.Duration(from) * time.Second, End: time.Duration(to)*time.Second + history.ReplicaRest, Fault: &history.Fault{Kind: history.FaultRollback}}
}

// promiseCase is a history together with the verdict that it must get for one promise.
type promiseCase struct {
	id, name string
	want     State
	events   []history.Event
}

func (tc promiseCase) check(t *testing.T) {
	t.Helper()
	h := history.New(slices.Clone(tc.events))
	h.Run = history.Run{Memory: 2, Waste: 1, Serialized: "one", Simulated: true, OriginConnections: 1, OriginRate: 2}
	outcomes := Judge(h)
	v := outcomes[slices.IndexFunc(outcomes, func(v Outcome) bool { return v.ID == tc.id })]
	if v.State() != tc.want {
		t.Errorf("%s, %s, is %s: %v", tc.id, tc.name, v.State(), v.Violations)
	}
	for _, violation := range v.Violations {
		if strings.Contains(violation.String(), "%!") {
			t.Errorf("the violation of %s reads %q, want no formatting error in it", tc.id, violation)
		}
	}
}

// TestPromises runs each check on histories that keep its promise and on histories that break it.
// This catches a check that never reports a violation.
func TestPromises(t *testing.T) {
	type events = []history.Event
	blind := write(2, "a", 1, "RUNNING")
	blind.Store.IfMatch = ""
	completed := events{create("t", 100), served(100), shown(5, "t", "COMPLETED", ""), look(5, history.Look{Size: 100, Generation: 1})}
	for _, tc := range []promiseCase{
		{"S1", "it is there", Held, completed},
		{"S1", "it is denied", Violated, events{create("t", 1), shown(2, "t", "RUNNING", ""), call(3, "get", "t", "transfer.not_found", history.Refused)}},
		{"S1", "it is denied, and then deleted", Violated, events{create("t", 1), call(3, "get", "t", "transfer.not_found", history.Refused), call(4, "delete", "t", "", history.OK)}},
		{"S1", "it is deleted during a call", Held, events{create("t", 1), call(3, "get", "t", "transfer.not_found", history.Refused), call(3.05, "delete", "t", "", history.OK)}},
		{"S1", "never seen again", Violated, events{create("t", 1)}},
		{"S2", "whole", Held, completed},
		{"S2", "short", Violated, events{create("t", 100), shown(5, "t", "COMPLETED", ""), look(5, history.Look{Size: 99, Generation: 1})}},
		{"S2", "of another generation", Violated, events{create("t", 100), served(100), shown(5, "t", "COMPLETED", ""), look(5, history.Look{Size: 100, Generation: 2})}},
		{"S3", "taken over", Held, events{write(1, "a", 1, "RUNNING"), write(2, "b", 2, "RUNNING"), write(3, "b", 2, "COMPLETED")}},
		{"S3", "two owners", Violated, events{write(1, "a", 1, "RUNNING"), write(2, "b", 1, "RUNNING")}},
		{"S3", "who was succeeded", Violated, events{write(1, "a", 1, "RUNNING"), write(2, "b", 2, "RUNNING"), write(3, "a", 1, "RUNNING")}},
		{"S3", "completed, and not", Violated, events{write(1, "a", 1, "COMPLETED"), write(2, "a", 1, "RUNNING")}},
		{"S3", "without a condition", Violated, events{blind}},
		{"S4", "once", Held, completed},
		{"S4", "over and over", Violated, events{create("t", 100), served(117)}},
		{"S4", "a little more", Held, events{create("t", 100), served(116)}},
		{"S5", "repeated", Held, events{delivery(1, "w", "COMPLETED"), delivery(2, "w", "COMPLETED")}},
		{"S5", "two ids", Violated, events{delivery(1, "w", "COMPLETED"), delivery(2, "x", "COMPLETED")}},
		{"S5", "too early", Violated, events{delivery(1, "w", "RUNNING")}},
		{"S6", "it stays", Held, completed},
		{"S6", "it runs again", Violated, events{shown(1, "t", "COMPLETED", ""), shown(2, "t", "FAILED", "x.y")}},
		{"S6", "canceled, and there", Violated, events{served(1), shown(1, "t", "CANCELED", ""), look(2, history.Look{})}},
		{"S7", "whole", Held, completed},
		{"S7", "half", Violated, events{look(1, history.Look{Wrong: "half"})}},
		{"S8", "a code", Held, events{call(1, "get", "t", "transfer.not_found", history.Refused)}},
		{"S8", "a sentence", Violated, events{call(1, "get", "t", "no such thing", history.Refused)}},
		{"S9", "little", Held, events{at(1, history.Event{Sample: &history.Sample{Resident: 1}})}},
		{"S9", "much", Violated, events{at(1, history.Event{Sample: &history.Sample{Resident: 3}})}},
		{"S10", "one by one", Held, events{member("a"), member("b"), answered(2, "a"), answered(4, "b")}},
		{"S10", "two at once", Violated, events{member("a"), member("b"), answered(2, "a"), answered(2, "b")}},
		{"L1", "completed", Held, completed},
		{"L1", "it stands", Violated, events{create("t", 1), shown(2, "t", "RUNNING", "")}},
		{"L2", "failed", Held, events{create("t", -1), shown(2, "t", "FAILED", "http.status")}},
		{"L2", "completed", Violated, events{create("t", -1), shown(2, "t", "COMPLETED", "")}},
		{"S22", "one after another", Held, events{answered(1, "a"), answered(3, "b"), answered(5, "c")}},
		{"S22", "two at a time", Violated, events{answered(1, "a"), answered(2.5, "b")}},
		{"S22", "three in a second", Violated, events{at(1, served(1)), at(1.4, served(1)), at(1.9, served(1))}},
		{"S22", "one is held by a route", Held, events{fault(0.9, "broken.route"), at(1, served(1)), at(1.4, served(1)), at(1.9, served(1))}},
		{"S22", "a held one was given up", Held, events{answered(0.5, "a"), fault(0.9, "broken.route"), givenUp(1)}},
		{"S22", "a held one is served", Violated, events{answered(0.5, "a"), fault(0.9, "broken.route"), answered(1, "b")}},
		{"S22", "after the repair of a route", Violated, events{fault(0.8, "broken.route"), at(1, served(1)), at(1.4, served(1)), at(1.9, served(1))}},
		{"S22", "around a restart of all nodes", Held, events{at(1, served(1)), process(1.2, history.StepStart, false), at(1.4, served(1)), at(1.9, served(1))}},
		{"L3", "delivered", Held, events{delivery(1, "w", "COMPLETED"), group("SUCCEEDED", true)}},
		{"L3", "nothing came", Violated, events{group("SUCCEEDED", true)}},
		{"L3", "no end", Violated, events{group("PENDING", false)}},
		{"L4", "killed", Held, events{process(1, history.StepStart, false), process(2, history.StepEnd, true)}},
		{"L4", "it died", Violated, events{process(1, history.StepStart, false), process(2, history.StepEnd, false)}},
	} {
		tc.check(t)
	}
	for _, v := range Judge(history.New(nil)) {
		if v.State() != NotJudged {
			t.Errorf("%s is %s of nothing", v.ID, v.State())
		}
	}
}

func TestTakeoverIsMeasured(t *testing.T) {
	for _, kind := range []string{history.FaultKill, history.FaultMachine} {
		h := history.New([]history.Event{
			write(1, "a", 1, "RUNNING"), write(4, "b", 2, "RUNNING"),
			at(2, history.Event{Fault: &history.Fault{Kind: kind, Nodes: []string{"a"}}}),
		})
		all := Measures(h)
		if len(all) != 1 || len(all[0].Values) != 1 || all[0].Values[0] < 2 || all[0].Values[0] > 2.2 {
			t.Errorf("Measures after the fault %s = %+v, want one measure with one value from 2 to 2.2", kind, all)
		}
		if machine := strings.Contains(all[0].Name, "machine"); machine != (kind == history.FaultMachine) {
			t.Errorf("%s is measured as %q", kind, all[0].Name)
		}
	}
}
