package syncactor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
)

func inFeed(t *testing.T, test func(*inbox)) {
	inInbox(t, func(in *inbox) {
		in.spec.RemoveSource = false
		in.spec.Outbox = true
		in.sweeps = true
		test(in)
	})
}

func TestFeedRemembersFilesThroughAnEmptyListing(t *testing.T) {
	inFeed(t, func(in *inbox) {
		in.put("a", "b")
		in.start()
		in.want(in.request(), syncs.StatusSucceeded, "a b", "a b")
		in.change(func() {
			in.from.unlink(inboxDir + "a")
			in.from.unlink(inboxDir + "b")
		})
		in.want(in.request(), syncs.StatusSucceeded, "", "a b")
		in.put("a", "c")
		in.change(func() { in.from.write(inboxDir+"b", "b", time.Now()) })
		run := in.request()
		in.want(run, syncs.StatusSucceeded, "a b c", "a b c")
		if warnings := syncs.Warnings(&in.spec, run); len(warnings) > 0 {
			in.Errorf("the run warns %q; want no warning", warnings)
		}
	})
}

// Neither the size nor the time shows the second version.
func TestFeedDeliversAVersionOfTheSameSecond(t *testing.T) {
	inFeed(t, func(in *inbox) {
		written := time.Now()
		in.change(func() { in.from.write(inboxDir+"a", "1", written) })
		in.start()
		in.want(in.request(), syncs.StatusSucceeded, "1", "a")
		in.change(func() { in.from.write(inboxDir+"a", "2", written) })
		in.want(in.request(), syncs.StatusSucceeded, "2", "a a")
		in.want(in.request(), syncs.StatusSucceeded, "2", "a a")
	})
}

func TestCanceledFeedNamesItsArrivalsOnce(t *testing.T) {
	inFeed(t, func(in *inbox) {
		in.put("a", "b", "large")
		in.stalls = "large"
		in.start()
		in.request()
		in.empty()
		if _, err := in.sys.Syncs().Cancel(in.Context(), "s"); err != nil {
			in.Fatal(err)
		}
		in.want(in.after(time.Minute), syncs.StatusCanceled, "a b large", "a b")
		in.change(func() { in.stalls = "" })
		in.want(in.request(), syncs.StatusSucceeded, "a b large", "a b large")
	})
}

func TestFeedNamesTheCopiesOfAMirror(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.spec.RemoveSource = false
		in.put("changed", "collected", "there")
		in.start()
		in.want(in.request(), syncs.StatusSucceeded, "changed collected there", "")
		in.change(func() {
			in.to.unlink(arrivalDir + "collected")
			in.from.write(inboxDir+"changed", "new", time.Now())
		})
		in.spec.Outbox = true
		spec, invalid := plan.Normalize(in.spec)
		if invalid != nil {
			in.Fatalf("Normalize of the sync with an outbox: %v", invalid)
		}
		if _, err := in.sys.Syncs().Create(in.Context(), &spec, true, false); err != nil {
			in.Fatal(err)
		}
		in.want(in.request(), syncs.StatusIncomplete, "collected new there", "there")
		in.empty()
		in.want(in.request(), syncs.StatusSucceeded, "collected new there", "there changed")
	})
}

func TestFeedDeliversTheWholeSetOfANewDoneFile(t *testing.T) {
	for pattern, doneFile := range map[string]string{"READY": "READY", "{name}.done": "d/a.done"} {
		t.Run(pattern, func(t *testing.T) {
			inFeed(t, func(in *inbox) {
				in.spec.DoneFile = pattern
				set := strings.Join(slices.Sorted(slices.Values([]string{"d/a", doneFile})), " ")
				in.put("d/a", doneFile)
				in.start()
				in.want(in.request(), syncs.StatusSucceeded, set, set)
				in.putLater("d/a", 1)
				in.want(in.request(), syncs.StatusSucceeded, set, set)
				in.putLater(doneFile, 2)
				in.want(in.request(), syncs.StatusSucceeded, set, set+" "+set)
				in.want(in.request(), syncs.StatusSucceeded, set, set+" "+set)
			})
		})
	}
}

// The recipient is late. An equal copy of the first set must not stand in for the file of the second.
func TestOutboxDeliversTheWholeSetAfterALateCollection(t *testing.T) {
	for _, removes := range []bool{false, true} {
		t.Run(fmt.Sprint("removes ", removes), func(t *testing.T) {
			inFeed(t, func(in *inbox) {
				in.spec.RemoveSource = removes
				in.spec.DoneFile = "READY"
				in.spec.Task = nil
				in.put("READY", "constant", "daily")
				in.start()
				in.request()
				in.putLater("constant", 1)
				in.change(func() { in.from.write(inboxDir+"daily", "tuesday", preservedTime.Add(time.Hour)) })
				in.putLater("READY", 2)
				in.request()
				in.empty()
				run := in.request()
				in.change(func() {
					if got := in.to.files(); run.Status != syncs.StatusSucceeded || len(got) != 3 {
						in.Errorf("the run is %s, and has delivered %q; want the whole set", run.Status, got)
					}
				})
			})
		})
	}
}

// The recipient leaves its files in place, and the partner repeats an upload.
func TestOutboxAdoptsARepeatedFileWithItsOwnDoneFile(t *testing.T) {
	for _, removes := range []bool{false, true} {
		t.Run(fmt.Sprint("removes ", removes), func(t *testing.T) {
			inFeed(t, func(in *inbox) {
				in.spec.RemoveSource = removes
				in.spec.DoneFile = "{name}.done"
				in.spec.Task = nil
				left := "a a.done"
				if removes {
					left = ""
				}
				in.put("a", "a.done")
				in.start()
				in.want(in.request(), syncs.StatusSucceeded, left, "")
				in.putLater("a", 1)
				in.putLater("a.done", 2)
				in.want(in.request(), syncs.StatusSucceeded, left, "")
				in.want(in.request(), syncs.StatusSucceeded, left, "")

				// Other content still waits for the recipient.
				in.change(func() { in.from.write(inboxDir+"a", "b", preservedTime.Add(3*time.Hour)) })
				in.putLater("a.done", 4)
				in.want(in.request(), syncs.StatusIncomplete, "a.done b", "")
			})
		})
	}
}
