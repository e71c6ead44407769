package syncs_test

import (
	"fmt"
	"testing"

	"godwit/syncs"
)

func arrivedEntry(path string) syncs.Entry {
	return syncs.Entry{Path: path, Outcome: syncs.New, Run: 1, Synced: &syncs.Synced{Arrived: 1, Proven: true}}
}

func TestConfirmation(t *testing.T) {
	for name, c := range map[string]struct {
		confirmation     syncs.Confirmation
		action           syncs.Action
		removed          bool
		state            syncs.CopyState
		named, mayBeGone bool
	}{
		"a copy that is there":       {state: syncs.CopyPresent, named: true, mayBeGone: true},
		"a lost copy":                {state: syncs.CopyLost},
		"a lost copy without source": {state: syncs.CopyLost, removed: true},
		"a disk that is not mounted": {state: syncs.CopyUnknown},
		"the same after the removal": {state: syncs.CopyUnknown, removed: true, named: true},
		"the same during it":         {state: syncs.CopyUnknown, action: syncs.RemoveSource, named: true},
		"the same in the last run":   {state: syncs.CopyUnknown, confirmation: syncs.Confirmation{LastRun: true}, named: true},
		"an earlier event is open":   {state: syncs.CopyPresent, confirmation: syncs.Confirmation{Blocked: true}},
	} {
		e := arrivedEntry("a")
		e.Action = c.action
		e.Removed = c.removed
		c.confirmation.Decide(&e, c.state)
		next := syncs.Rules{Run: 2, MayHaveRecipient: true}
		if e.ArrivedIn(1) != c.named || next.CopyMayBeGone(&e) != c.mayBeGone {
			t.Errorf("%s: named %t, may be gone %t", name, e.ArrivedIn(1), next.CopyMayBeGone(&e))
		}
	}
}

func TestAbortedRunFillsOneEvent(t *testing.T) {
	confirmation := syncs.Confirmation{Run: 1, OneEvent: true}
	named := 0
	for i := range 1500 {
		e := arrivedEntry(fmt.Sprint(i))
		confirmation.Decide(&e, syncs.CopyPresent)
		if e.ArrivedIn(1) {
			named++
		}
	}
	if named != 1000 {
		t.Errorf("%d files are named", named)
	}
}

// Earlier versions record arrivals without looking at their copies.
func TestUnconfirmedArrivalNeedsItsCopy(t *testing.T) {
	e := arrivedEntry("a")
	rules := syncs.Rules{Run: 2, MayHaveRecipient: true}
	if rules.Delivered(&e) {
		t.Error("the file counts as delivered")
	}
}

func TestEventDoesNotReplaceTheProof(t *testing.T) {
	e := arrivedEntry("a")
	e.Synced.Announced = true
	e.Synced.Proven = false
	rules := syncs.Rules{Run: 2, MayHaveRecipient: true}
	if rules.CopyMayBeGone(&e) {
		t.Error("a copy that nobody could read counts as delivered")
	}
}
