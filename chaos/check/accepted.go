package check

import (
	"cmp"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
)

// accepted is a transfer whose creation was acknowledged.
type accepted struct {
	*history.Call
	requested, at time.Duration
	// shown is the last state reported by the API, or nil. ended is when the transfer was first seen in a terminal
	// state, or 0 if it never was.
	shown *history.Transfer
	ended time.Duration
	// deleted is set if the user deleted the transfer or may have. canceled is set if the user
	// requested cancellation.
	deleted, canceled bool
	// missing is when the API first reported the transfer as not found, or 0 if it never did.
	missing time.Duration
}

// doomed reports whether a transfer is expected to fail.
func (a *accepted) doomed() bool { return a.Size < 0 || a.Expect != "" }

// mayHaveExpired reports whether the transfer's record could have been deleted by the given time because its retention
// period expired. Check S26 separately verifies that the transfer's group no longer needed the record.
func (a *accepted) mayHaveExpired(at time.Duration) bool {
	return a.Retention > 0 && at >= a.requested+a.Retention
}

// acceptedTransfers returns all transfers whose creation was acknowledged, keyed by ID, along with what was observed
// about each.
func (v *view) acceptedTransfers() map[string]*accepted {
	all := map[string]*accepted{}
	for _, e := range v.Calls {
		if c := e.Call; c.Op == "create" && c.Outcome == history.OK && all[c.ID] == nil {
			all[c.ID] = &accepted{Call: c, requested: e.At, at: e.Until()}
		}
	}
	for _, e := range v.Calls {
		c := e.Call
		switch a := all[c.ID]; {
		case a == nil:
		case c.Op == "delete":
			a.deleted = true // even if rejected: an earlier attempt may have succeeded
			if a.missing >= e.At {
				a.missing = 0 // the not-found response was concurrent with this delete
			}
		case c.Op == "cancel" && c.Outcome != history.Refused:
			a.canceled = true
		case a.mayHaveExpired(e.Until()):
		case c.Code == "transfer.not_found" && e.At >= a.at && !a.deleted && !v.rolledBack(a.requested, a.at):
			a.missing = min(e.Until(), cmp.Or(a.missing, e.Until()))
		}
	}
	for _, e := range v.Transfers {
		t := e.Transfer
		a := all[t.ID]
		if a == nil || (a.shown != nil && a.shown.Final && !t.Final) {
			continue
		}
		a.shown = t
		if terminal(t.Status) && a.ended == 0 {
			a.ended = e.At
		}
	}
	return all
}

// nothingLost checks guarantee S1: an accepted transfer is never lost.
func nothingLost(v *view) Result {
	var r Result
	for _, id := range slices.Sorted(maps.Keys(v.accepted)) {
		switch a := v.accepted[id]; {
		case a.missing > 0:
			r.violate(a.missing, id, "it was accepted at %.1f s, and the API says that there is none", a.at.Seconds())
		case a.shown == nil && !a.deleted:
			r.violate(a.at, id, "it was accepted, and was never seen again")
		}
	}
	return r.of(len(v.accepted), "accepted transfers")
}

// allComplete checks guarantee L1: every valid transfer completes once the faults stop.
func allComplete(v *view) Result {
	var r Result
	judged := 0
	for id, a := range v.judgeable() {
		if a.doomed() {
			continue
		}
		judged++
		switch {
		case a.ended == 0:
			r.violate(a.at, id, "it was accepted at %.1f s and is %s at the end, %.0f s after the last fault", a.at.Seconds(), a.shown.Status,
				(v.End() - max(v.Healed(), a.at)).Seconds())
		case a.shown.Status != "COMPLETED" && !v.rightlyQuarantined(a):
			r.violate(a.ended, id, "it is %s: %s", a.shown.Status, a.shown.Code)
		}
	}
	return r.of(judged, "transfers that had to complete")
}

// quarantineDeaths is the number of times a transfer's owner must die before the transfer may be quarantined.
const quarantineDeaths = 6

// exitTime is the maximum delay between killing a node and recording its exit. A simulated node is disconnected
// immediately, so other nodes may take over while its goroutines are still exiting.
const exitTime = time.Second

// rightlyQuarantined reports whether a transfer was quarantined because enough nodes were killed while they owned it.
// This is expected, since the cluster cannot tell such a transfer from one that causes the crashes.
func (v *view) rightlyQuarantined(a *accepted) bool {
	if a.shown.Code != "internal.quarantined" {
		return false
	}
	deaths := 0
	for key, writes := range v.written {
		if idOf(key) != a.ID {
			continue
		}
		for i, e := range writes[:len(writes)-1] {
			life := v.LifeAt(e.Node, e.At)
			died := life != nil && life.Ended && life.End <= writes[i+1].End+exitTime
			if died && !e.Store.Released && !terminal(e.Store.Phase) {
				deaths++
			}
		}
	}
	return deaths >= quarantineDeaths
}

// doomedFail checks guarantee L2: a transfer that cannot succeed eventually fails.
func doomedFail(v *view) Result {
	var r Result
	judged := 0
	for id, a := range v.judgeable() {
		if !a.doomed() {
			continue
		}
		judged++
		if a.shown.Status != "FAILED" {
			r.violate(a.at, id, "it cannot succeed, and is %s at the end", a.shown.Status)
		}
	}
	return r.of(judged, "transfers that cannot succeed")
}

// judgeable yields, in ID order, the transfers whose outcome can be checked. It skips those that were never observed,
// and those that the user canceled or deleted before they finished.
func (v *view) judgeable() iter.Seq2[string, *accepted] {
	return func(yield func(string, *accepted) bool) {
		for _, id := range slices.Sorted(maps.Keys(v.accepted)) {
			a := v.accepted[id]
			if a.canceled || a.shown == nil || (a.deleted && a.ended == 0) {
				continue
			}
			if !yield(id, a) {
				return
			}
		}
	}
}

// code matches a stable error code.
var code = regexp.MustCompile(`^[a-z][a-z0-9_]*(\.[a-z0-9_]+)+$`)

// errorsHaveCodes checks guarantee S8: each error has a stable code that names its cause.
func errorsHaveCodes(v *view) Result {
	var r Result
	calls := 0
	failed := 0
	for _, e := range v.Calls {
		c := e.Call
		if c.Outcome != history.Refused {
			continue
		}
		calls++
		if !code.MatchString(c.Code) {
			r.violate(e.At, strings.TrimSpace(c.Op+" "+c.ID), "refused with the code %q", c.Code)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(v.accepted)) {
		a := v.accepted[id]
		if a.shown == nil || a.shown.Status != "FAILED" {
			continue
		}
		failed++
		switch {
		case !code.MatchString(a.shown.Code):
			r.violate(a.ended, id, "it failed with the code %q", a.shown.Code)
		case a.Expect != "" && a.shown.Code != a.Expect && !v.rightlyQuarantined(a):
			r.violate(a.ended, id, "it failed with %s, its cause is %s", a.shown.Code, a.Expect)
		}
	}
	return r.of(calls+failed, "refused calls and failed transfers")
}
