package syncs_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/request"
)

// usb returns the disks of a sync whose destination is on a disk with a UUID, which may be "".
func usb(uuid string) request.Disks {
	return request.Disks{Destination: request.Disk{MountPoint: "/usb", UUID: uuid}}
}

func card(uuid string) request.Disks {
	return request.Disks{Source: request.Disk{MountPoint: "/card", UUID: uuid}}
}

// checkMounts responds as the disks of the simulation would.
func (w *simulation) checkMounts(c *syncs.CheckMounts) syncs.Result {
	if c.Spec.Template.Disks().Differ(w.disks) {
		return syncs.CallFailed{Err: errAway}
	}
	return syncs.MountsChecked{Disks: w.disks, Remotes: w.remotes}
}

// command gives the command of a long-retry sync, which finds the present disks.
func (w *simulation) command(changes ...func(*plan.Spec)) {
	spec := settings()
	spec.Template.RetryFor = retryFor
	for _, change := range changes {
		change(&spec)
	}
	w.apply(syncs.Create{Spec: &spec, Run: true, Replace: true, Disks: w.disks})
}

func TestWaitingRunBelongsToItsDisks(t *testing.T) {
	const waits, completes, canceled = syncs.StatusRunning, syncs.StatusSucceeded, syncs.StatusCanceled
	nothing := func(*simulation) {}
	resume := func(w *simulation) { w.apply(syncs.Resume{}) }
	repeat := func(w *simulation) { w.command() }
	run := func(w *simulation) { w.apply(syncs.RequestRun{Disks: w.disks}) }
	for name, c := range map[string]struct {
		first, then request.Disks
		every       time.Duration
		action      func(*simulation)
		want        syncs.Status
	}{
		"another destination":         {usb("a"), usb("b"), 0, nothing, waits},
		"another source":              {card("a"), card("b"), 0, nothing, waits},
		"another disk after a crash":  {usb("a"), usb("b"), 0, (*simulation).crash, waits},
		"another disk and a resume":   {usb("a"), usb("b"), 0, resume, waits},
		"another disk and a command":  {usb("a"), usb("b"), 0, repeat, canceled},
		"another disk and a sync run": {card("a"), card("b"), 0, run, canceled},

		"the same disk":                    {usb("a"), usb("a"), 0, nothing, completes},
		"the same disk after a crash":      {usb("a"), usb("a"), 0, (*simulation).crash, completes},
		"the same disk and a command":      {usb("a"), usb("a"), 0, repeat, completes},
		"the same disk and a sync run":     {card("a"), card("a"), 0, run, completes},
		"a disk that has lost its UUID":    {usb("a"), usb(""), 0, repeat, completes},
		"a disk that has gained a UUID":    {usb(""), usb("a"), 0, repeat, completes},
		"a folder that has gained a disk":  {request.Disks{}, usb("a"), 0, nothing, completes},
		"another disk of a scheduled sync": {usb("a"), usb("b"), 24 * time.Hour, nothing, completes},
	} {
		for _, planned := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, planned %t", name, planned), func(t *testing.T) {
				w := newSimulation(t, page{copies: 1})
				w.disks = c.first
				if planned {
					w.batchErr = errAway
				} else {
					w.listingErr = errAway
				}
				w.command(func(s *plan.Spec) { s.Every = c.every })
				w.pass(10 * time.Minute)

				w.batchErr = nil
				w.listingErr = nil
				w.disks = c.then
				c.action(w)
				w.pass(20 * time.Minute)
				first := w.sync.Shown().Numbered(1)
				if first.Status != c.want || (first.Reason == request.ReasonOtherDisk) != (c.want == canceled) {
					t.Fatalf("the first run is %s, with the reason %q, want %s", first.Status, first.Reason, c.want)
				}
				if c.want == waits {
					w.disks = c.first
					w.pass(20 * time.Minute)
				}
				if last := w.sync.Last(); last.Status != completes || last.Disks.Differ(w.disks) {
					t.Errorf("the last run is %s on %v, want it completed on %v", last.Status, last.Disks, w.disks)
				}
			})
		}
	}
}

func TestQueuedRunBelongsToItsDisks(t *testing.T) {
	for next, want := range map[string]syncs.Status{"a": syncs.StatusSucceeded, "b": syncs.StatusCanceled} {
		w := newSimulation(t, page{copies: 1})
		w.disks = card("a")
		w.batchErr = errAway
		w.command()
		w.pass(10 * time.Minute)
		w.command()
		queued := w.sync.QueuedRun
		w.disks = card(next)
		w.command()
		w.batchErr = nil
		w.pass(20 * time.Minute)
		if got := w.sync.Shown().Numbered(queued).Status; got != want || w.sync.Last().Status != syncs.StatusSucceeded {
			t.Errorf("card %s: the run of the repeated command is %s, want %s; the last is %s", next, got, want, w.sync.Last().Status)
		}
	}
}

func TestSuccessorDistrustsTheIndexOfAnotherDisk(t *testing.T) {
	for _, c := range []struct {
		indexed, found string
		all, want      bool
	}{{"a", "b", false, true}, {"a", "b", true, false}, {"a", "a", false, false}, {"", "b", false, false}, {"a", "", false, false}} {
		earlier := syncs.State{Spec: settings(), IndexDisk: c.indexed}
		spec := settings()
		spec.Delete = plan.DeleteOwn
		if c.all {
			spec.Delete = plan.DeleteAll
		}
		spec.Template.SetDisks(usb(c.found))
		if got := earlier.Handover(&spec).DestinationMoved; got != c.want {
			t.Errorf("%+v: the destination has moved: %t", c, got)
		}
	}
}

// The process dies before the run has looked at its disks.
func TestRunBelongsToTheDisksOfItsRequest(t *testing.T) {
	w := newSimulation(t, page{copies: 1})
	w.disks = usb("a")
	w.command()
	w.disks = usb("b")
	w.pass(time.Minute)
	w.wantFirstRun("on another disk", syncs.StatusRunning, errAway.Code, 0)
}

func TestOnlyAPersonRepeatsAFailedRunOnAnotherDisk(t *testing.T) {
	for want, again := range map[syncs.Status]syncs.RequestRun{
		syncs.StatusFailed:    {KeepSubmission: true},
		syncs.StatusSucceeded: {Disks: usb("b")},
	} {
		w := newSimulation(t, page{copies: 1})
		w.disks = usb("a")
		w.listingErr = errAway
		w.command(func(s *plan.Spec) { s.Template.RetryFor = 0 })
		w.pass(time.Minute)
		w.listingErr = nil
		w.disks = usb("b")
		w.apply(again)
		w.pass(time.Minute)
		if last := w.sync.Last(); last.Number != 2 || last.Status != want {
			t.Errorf("after %+v, run %d is %s, want run 2 %s", again, last.Number, last.Status, want)
		}
	}
}

func TestCommandWithoutADiskTakesTheNextOne(t *testing.T) {
	w := newSimulation(t, page{copies: 1})
	w.disks = usb("a")
	w.command()
	w.pass(time.Minute)
	w.disks = request.Disks{}
	w.command()
	w.disks = usb("b")
	w.pass(time.Minute)
	if last := w.sync.Last(); last.Number != 2 || last.Status != syncs.StatusSucceeded {
		t.Errorf("run %d is %s", last.Number, last.Status)
	}
}

func TestEachDiskHasItsIndex(t *testing.T) {
	feed := func(s *plan.Spec) {
		s.Outbox = true
		s.Delete = ""
		s.Task = nil
	}
	for name, c := range map[string]struct {
		// disks has a letter for the disk of each run, or a question mark for one without a UUID.
		disks  string
		change func(*plan.Spec)
		// want is the number of the run whose index the last run uses.
		want int
	}{
		"two disks take turns":           {disks: "abab", want: 2},
		"three disks take turns":         {disks: "abca", want: 1},
		"a disk without a UUID returns":  {disks: "a?a?", want: 2},
		"two disks have shared an index": {disks: "?ab", want: 1},
		"the last disk that is kept":     {disks: "abcdefghijklmnopa", want: 1},

		"one disk":                 {disks: "aaa", want: 2},
		"an index without a UUID":  {disks: "?a", want: 1},
		"a new disk":               {disks: "aab", want: 2},
		"a disk that is forgotten": {disks: "abcdefghijklmnopqa", want: 17},
		"a feed":                   {disks: "abab", change: feed, want: 3},
	} {
		t.Run(name, func(t *testing.T) {
			w := newSimulation(t)
			var left []plan.Table
			var used plan.Table
			for i, letter := range c.disks {
				w.list = func() []page { return slices.Repeat([]page{{copies: 1}}, i+1) } // each index has its own length
				w.disks = usb(string(letter))
				if letter == '?' {
					w.disks = usb("")
				}
				if c.change == nil {
					w.command()
				} else {
					w.command(c.change)
				}
				w.until(func() bool { return w.planner != nil })
				used = w.planner.Index
				w.pass(time.Minute)
				left = append(left, w.sync.Index)
			}
			if !slices.Equal(used, left[c.want-1]) {
				t.Errorf("the last run has used the index of run %d, want that of run %d", len(used), c.want)
			}
		})
	}
}
