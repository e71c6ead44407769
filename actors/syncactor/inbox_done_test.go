package syncactor_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/syncs"
)

// putDelivery gives the source files and their done file, and checks their order after each call to a server.
func (in *inbox) putDelivery(doneFile string, names ...string) {
	in.put(append(names, doneFile)...)
	in.afterCall = func() {
		from := in.from.files()
		to := in.to.files()
		for _, name := range names {
			if to[arrivalDir+doneFile] != "" && to[arrivalDir+name] != name && in.taken[name] != name {
				in.Errorf("%s has arrived before %s", doneFile, name)
			}
			if from[inboxDir+doneFile] == "" && from[inboxDir+name] != "" {
				in.Errorf("%s was removed before %s", doneFile, name)
			}
		}
	}
}

func TestDoneFileOutlastsInterruptions(t *testing.T) {
	speedtest.Slow(t)
	for _, events := range []bool{false, true} {
		for _, obstacle := range []string{"cancel at large", "cancel at READY", "full at a file", "full at READY"} {
			t.Run(fmt.Sprint(obstacle, ", events ", events), func(t *testing.T) {
				inInbox(t, func(in *inbox) { interruptDelivery(in, obstacle, events) })
			})
		}
	}
}

func interruptDelivery(in *inbox, obstacle string, events bool) {
	in.spec.DoneFile = "READY"
	in.sweeps = true
	named := "READY a large"
	if !events {
		in.spec.Task = nil
		named = ""
	}
	in.putDelivery("READY", "a", "large")
	stalls, cancels := strings.CutPrefix(obstacle, "cancel at ")
	switch {
	case cancels:
		in.stalls = stalls
	case obstacle == "full at READY":
		in.room = 2
	default:
		in.room = 1
	}
	in.start()
	for range 3 { // more runs than the index remembers a moved file for
		in.request()
		if !cancels {
			continue
		}
		if _, err := in.sys.Syncs().Cancel(in.Context(), "s"); err != nil {
			in.Fatal(err)
		}
		in.after(time.Minute)
	}
	in.change(func() {
		in.stalls = ""
		in.room = never
	})
	run := in.request()
	in.change(func() { slices.Sort(in.named) })
	in.want(run, syncs.StatusSucceeded, "", named)
}

func TestDoneFileWaitsForAFileThatThePlanHasMissed(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.spec.DoneFile = "READY"
		in.put("READY", "large")
		in.stalls = "large"
		in.start()
		in.request()
		in.put("a")
		in.change(func() { in.stalls = "" })
		in.want(in.after(time.Minute), syncs.StatusIncomplete, "READY a", "large")
		in.want(in.request(), syncs.StatusSucceeded, "", "large READY a")
	})
}

func TestDoneFilesInSeveralEvents(t *testing.T) {
	speedtest.Full(t)
	inInbox(t, func(in *inbox) {
		const pairs = 600
		in.spec.DoneFile = "{name}.done"
		in.sweeps = true
		for i := range pairs {
			name := fmt.Sprintf("%0200d", i)
			in.put(name, name+".done")
		}
		in.start()
		if run := in.request(); run.Early.Parts == 0 {
			in.Error("one event has named all files")
		}
		for range 5 {
			in.request()
		}
		in.change(func() {
			if len(in.from.files()) > 0 || len(in.taken) != 2*pairs || len(in.named) != 2*pairs {
				in.Errorf("%d files are left, %d taken and %d named", len(in.from.files()), len(in.taken), len(in.named))
			}
		})
	})
}

// putLater is like put for a file that is modified some hours after those of put.
func (in *inbox) putLater(name string, hours int) {
	in.change(func() { in.from.write(inboxDir+name, name, preservedTime.Add(time.Duration(hours)*time.Hour)) })
}

func TestDoneFileStaysWithoutItsFailedFile(t *testing.T) {
	speedtest.Slow(t)
	for _, stored := range []string{"cut", "DAMAGED"} {
		t.Run(stored, func(t *testing.T) {
			inInbox(t, func(in *inbox) {
				in.spec.DoneFile = "READY"
				in.spec.Task = nil
				in.to.hooks.storing = func(_, text string) string { return strings.Replace(text, "damaged", stored, 1) }
				in.put("READY", "a", "damaged")
				in.start()
				in.want(in.request(), syncs.StatusIncomplete, "READY damaged", "")
				in.change(func() { in.from.remove(inboxDir + "damaged") })
				for range 3 {
					in.want(in.request(), syncs.StatusIncomplete, "READY", "")
				}
				in.putLater("READY", 1)
				in.want(in.request(), syncs.StatusSucceeded, "", "")
			})
		})
	}
}

func TestDoneFileThatStaysCoversNoLaterFile(t *testing.T) {
	speedtest.Slow(t)
	for cause, status := range map[string]syncs.Status{"excluded": syncs.StatusSucceeded, "not removable": syncs.StatusIncomplete} {
		t.Run(cause, func(t *testing.T) {
			inInbox(t, func(in *inbox) {
				in.spec.DoneFile = "{name}.ok"
				in.spec.Task = nil
				if cause == "excluded" {
					in.spec.Filter.Exclude = []string{"*.ok"}
				}
				in.from.hooks.refuses = func(name string, _ bool) bool { return strings.HasSuffix(name, ".ok") }
				in.put("a", "a.ok")
				in.start()
				in.want(in.request(), status, "a.ok", "")
				in.putLater("a", 1)
				for range 3 {
					in.want(in.request(), syncs.StatusSucceeded, "a a.ok", "")
				}
				in.putLater("a.ok", 2)
				in.want(in.request(), status, "a.ok", "")
			})
		})
	}
}

func TestNewDoneFileMayBeOlderThanItsFile(t *testing.T) {
	speedtest.Slow(t)
	inInbox(t, func(in *inbox) {
		in.spec.DoneFile = "READY"
		in.put("READY")
		in.putLater("a", 1)
		in.start()
		in.want(in.request(), syncs.StatusSucceeded, "", "READY a")
	})
}
