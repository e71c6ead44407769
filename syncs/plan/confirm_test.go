package plan_test

import (
	"fmt"
	"testing"

	"godwit/syncs/plan"
)

func arrivedEntry(path string) plan.Entry {
	return plan.Entry{Path: path, Outcome: plan.New, Run: 1, Synced: &plan.Synced{Arrived: 1, Proven: true}}
}

func TestConfirmation(t *testing.T) {
	for name, c := range map[string]struct {
		confirmation     plan.Confirmation
		action           plan.Action
		removed          bool
		state            plan.CopyState
		named, mayBeGone bool
	}{
		"a copy that is there":       {state: plan.CopyPresent, named: true, mayBeGone: true},
		"a lost copy":                {state: plan.CopyLost},
		"a lost copy without source": {state: plan.CopyLost, removed: true},
		"a disk that is not mounted": {state: plan.CopyUnknown},
		"the same after the removal": {state: plan.CopyUnknown, removed: true, named: true},
		"the same during it":         {state: plan.CopyUnknown, action: plan.RemoveSource, named: true},
		"the same in the last run":   {state: plan.CopyUnknown, confirmation: plan.Confirmation{LastRun: true}, named: true},
		"an earlier event is open":   {state: plan.CopyPresent, confirmation: plan.Confirmation{Blocked: true}},
	} {
		e := arrivedEntry("a")
		e.Action = c.action
		e.Removed = c.removed
		c.confirmation.Decide(&e, c.state)
		next := plan.Rules{Run: 2, MayHaveRecipient: true}
		if e.ArrivedIn(1) != c.named || next.CopyMayBeGone(&e) != c.mayBeGone {
			t.Errorf("%s: named %t, may be gone %t", name, e.ArrivedIn(1), next.CopyMayBeGone(&e))
		}
	}
}

func TestAbortedRunSendsSingleEvent(t *testing.T) {
	confirmation := plan.Confirmation{Run: 1, OneEvent: true}
	named := 0
	for i := range 1500 {
		e := arrivedEntry(fmt.Sprint(i))
		confirmation.Decide(&e, plan.CopyPresent)
		if e.ArrivedIn(1) {
			named++
		}
	}
	if named != 1000 {
		t.Errorf("%d files are named", named)
	}
}

// Older versions record deliveries without checking that the copies exist.
func TestUnconfirmedDeliveryRequiresCopy(t *testing.T) {
	e := arrivedEntry("a")
	rules := plan.Rules{Run: 2, MayHaveRecipient: true}
	if rules.Delivered(&e) {
		t.Error("the file counts as delivered")
	}
}

func TestAnnouncedCopyStillRequiresVerification(t *testing.T) {
	e := arrivedEntry("a")
	e.Synced.Announced = true
	e.Synced.Proven = false
	rules := plan.Rules{Run: 2, MayHaveRecipient: true}
	if rules.CopyMayBeGone(&e) {
		t.Error("a copy that nobody could read counts as delivered")
	}
}
