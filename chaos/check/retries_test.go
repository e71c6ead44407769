package check

import (
	"testing"
	"time"

	"godwit/chaos/history"
)

func TestPromisesOfRetriedGroups(t *testing.T) {
	type events = []history.Event
	ended := func(g history.Group, members ...string) history.Event {
		g.ID = "g"
		g.Members = members
		g.AllSucceeded = true
		g.Final = true
		return at(9, history.Event{Group: &g})
	}
	done := ended(history.Group{}, "t")
	rejected := ended(history.Group{RetryRejected: true}, "t")
	expired := ended(history.Group{Expired: true}, "t")
	complete := delivery(4, "w", "COMPLETED")
	refused := delivery(4, "w", "COMPLETED")
	refused.Delivery.Reply = "refused"
	noRecord := delivery(5, "w", "COMPLETED")
	noRecord.Delivery.Missing = []string{"t"}
	expiring := create("t", 1)
	expiring.Call.Retention = time.Minute
	notFound := func(s float64) events {
		return events{expiring, shown(2, "t", "COMPLETED", ""), call(s, "get", "t", "transfer.not_found", history.Refused)}
	}
	for _, tc := range []promiseCase{
		{"S25", "all members", Held, events{complete, done}},
		{"S25", "dropped member", Violated, events{complete, ended(history.Group{}, "t", "u")}},
		{"S25", "canceled member", Violated, events{delivery(4, "w", "CANCELED"), done}},
		{"S25", "canceled after a rollback", Held, events{rollback(1, 3), write(2, "a", 1, "COMPLETED"), delivery(4, "w", "CANCELED"), done}},
		{"S26", "missing record", Violated, events{noRecord, done}},
		{"S26", "missing record in a second attempt", Violated, events{refused, noRecord, done}},
		{"S26", "missing record in a duplicate", Held, events{complete, noRecord, done}},
		{"L3", "retry rejected after a cancellation", Held, events{create("t", 1), call(2, "cancel", "t", "", history.Unknown), rejected}},
		{"L3", "retry rejected without a cancellation", Violated, events{create("t", 1), rejected}},
		{"L3", "expired after its task", Held, events{complete, expired}},
		{"L3", "expired before its task", Violated, events{expired}},
		{"S1", "gone after the retention", Held, notFound(70)},
		{"S1", "gone within the retention", Violated, notFound(50)},
	} {
		tc.check(t)
	}
}
