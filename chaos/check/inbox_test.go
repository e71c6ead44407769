package check

import (
	"testing"
	"time"

	"godwit/chaos/history"
)

func TestPromisesOfInbox(t *testing.T) {
	type events = []history.Event
	type list = []history.File
	wrote := func(s float64, f history.File) history.Event {
		return at(s, history.Event{Write: &history.Write{File: f}})
	}
	told := func(webhook, reply string, named ...history.File) history.Event {
		return at(20, history.Event{Delivery: &history.Delivery{Group: "in", Run: 1, Webhook: webhook, Reply: reply, Files: named}})
	}
	half := history.File{Path: "a", Number: 1, Size: 50, CRC: "half"}
	whole := history.File{Path: "a", Number: 1, Size: 100, CRC: "whole"}
	reused := history.File{Path: "a", Number: 2, Size: 100, CRC: "reused"}
	longer := history.File{Path: "a", Number: 2, Size: 150}
	renamed := history.File{Path: "b", Number: 2, Size: 100}
	either := history.File{Path: "a", Size: 100}
	both := list{whole, reused}
	ends := func(left, arrived list, more ...history.Event) events {
		inbox := &history.Inbox{ID: "in", StableFor: 2 * time.Second, Status: "COMPLETED", Left: left, Arrived: arrived}
		return append(more, wrote(1, half), wrote(2, whole), wrote(9, reused), at(30, history.Event{Inbox: inbox}))
	}
	part := told("y", "taken", reused)
	part.Delivery.Part = 2
	for _, tc := range []promiseCase{
		{"S15", "two parts", Held, events{told("x", "taken", whole), part}},
		{"S19", "no inbox", NotJudged, nil},
		{"S19", "one on each side", Held, ends(list{reused}, list{whole})},
		{"S19", "replaced", Violated, ends(nil, list{reused})},
		{"S19", "appended bytes are lost", Violated, ends(nil, both, wrote(15, longer))},
		{"S19", "appended too late", Held, ends(nil, both, at(15, history.Event{Write: &history.Write{File: longer, Late: true}}))},
		{"S20", "once", Held, ends(nil, both)},
		{"S20", "unfinished", Violated, ends(nil, list{half, whole})},
		{"S20", "twice", Violated, ends(nil, list{whole, whole})},
		{"S20", "damaged", Violated, ends(nil, list{{Path: "a", Number: history.Damaged, Size: 100}})},
		{"S20", "appended after a rest", Held, ends(nil, list{reused, longer}, wrote(15, longer))},
		{"S20", "renamed after a rest", Held, ends(nil, list{reused, renamed}, wrote(15, renamed))},
		{"S21", "repeated with one id", Held, ends(nil, both, told("x", "dropped", both...), told("x", "taken", both...))},
		{"S21", "without a checksum", Held, ends(nil, both, told("x", "taken", either), told("y", "taken", whole))},
		{"S21", "two ids", Violated, ends(nil, both, told("x", "taken", both...), told("y", "taken", whole))},
		{"S21", "one for the other", Violated, ends(nil, both, told("x", "taken", whole), told("y", "taken", whole))},
		{"S21", "one id with two lists", Violated, ends(nil, both, told("x", "taken", both...), told("x", "taken", whole))},
		{"S21", "two ids after a rollback", Held, ends(nil, both, rollback(3, 4), told("x", "taken", both...), told("y", "taken", whole))},
		{"S21", "invented after a rollback", Violated, ends(nil, both, rollback(3, 4), told("x", "taken", whole, reused, renamed))},
		{"S21", "refused", Violated, ends(nil, both, told("x", "refused", both...))},
		{"L7", "empty", Held, ends(nil, both)},
		{"L7", "not empty", Violated, ends(list{reused}, both)},
		{"L7", "incomplete", Violated, events{at(1, history.Event{Inbox: &history.Inbox{Status: "INCOMPLETE"}})}},
	} {
		tc.check(t)
	}
}
