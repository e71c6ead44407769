package syncactor_test

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
	"godwit/syncs"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// feed is a mirror that expects a file every hour, and tells a webhook and a channel when none comes.
type feed struct {
	*batchFixture
	receiver *systemtest.Receiver
}

func newFeed(b *systemtest.Bubble) *feed {
	f := &feed{batchFixture: newBatchFixture(b, 0), receiver: &systemtest.Receiver{}}
	f.settings.Delete = ""
	f.settings.ExpectEvery = time.Hour
	f.settings.Task = systemtest.HookTask()
	f.settings.Notifications = []request.Notification{{Channel: "ops", Failure: "{id} is {status}: {error}"}}
	b.Config = func(c *actors.Config) {
		c.Backends = f.backends
		c.TaskActions = f.receiver.Outlets()
	}
	f.write(f.from, "first", 1, 10)
	return f
}

// want checks how many silences the webhook and the channel have heard of, and then whether the sync is silent.
func (f *feed) want(sys *actors.System, after string, silences int, silent bool) {
	f.Helper()
	var events, notices int
	f.receiver.Mu.Lock()
	for _, d := range f.receiver.Deliveries {
		switch body := string(d.Body); {
		case strings.Contains(body, "s is SILENT: no file has arrived since "):
			notices++
		case strings.Contains(body, "SILENT"):
			events++
		}
	}
	f.receiver.Mu.Unlock()
	got := f.mustSync(sys.Syncs().Get(f.Context(), "s")).Silent(time.Now())
	if events != silences || notices != silences || got != silent {
		f.Fatalf("after %s there are %d events and %d notices, and silent is %t; want %d of each, and %t", after, events, notices, got, silences, silent)
	}
}

func TestSilenceIsReportedOnceAcrossTakeovers(t *testing.T) {
	t.Parallel()
	systemtest.InCluster(t, 1, 0, func(c *systemtest.Cluster) {
		f := newFeed(c.Bubble)
		f.settings.ExpectEvery = 3 * time.Minute
		for _, name := range []string{"n1", "n2", "n3"} {
			c.Start(name)
		}
		systemtest.Settle(5 * time.Second)
		killOwner := func() {
			owner := f.mustSync(c.Any(0).Syncs().Get(c.Context(), "s")).Node
			c.Kill(owner, true)
			systemtest.Settle(time.Minute)
			c.Start(owner)
		}
		f.runSync(c.Any(0), syncs.StatusSucceeded)
		killOwner()
		f.want(c.Any(0), "a takeover before the time", 0, false)
		systemtest.Settle(150 * time.Second) // no run is due, and no request wakes the sync
		f.want(c.Any(0), "the time", 1, true)
		killOwner()
		systemtest.Settle(time.Minute)
		f.want(c.Any(0), "a takeover during the silence", 1, true)
		f.write(f.from, "second", 1, 10)
		f.runSync(c.Any(0), syncs.StatusSucceeded)
		f.want(c.Any(0), "an arrival", 1, false)
		systemtest.Settle(200 * time.Second)
		f.want(c.Any(0), "a second silence", 2, true)
	})
}

func TestFailedRunsAndRepairsAreNoArrivals(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		f := newFeed(b)
		f.settings.Every = 25 * time.Minute
		sys := b.Node()
		f.runSync(sys, syncs.StatusSucceeded)
		arrived := f.mustSync(sys.Syncs().Get(b.Context(), "s")).LastArrival
		if err := os.Remove(filepath.Join(f.to, "first000")); err != nil {
			b.Fatal(err)
		}
		systemtest.Settle(30 * time.Minute)
		f.wantEqualFolders()
		if err := os.RemoveAll(f.from); err != nil {
			b.Fatal(err)
		}
		systemtest.Settle(31 * time.Minute)
		f.want(sys, "a repair and a failed run", 1, true)
		systemtest.Settle(90 * time.Minute)
		f.want(sys, "further failed runs", 1, true)
		if got := f.mustSync(sys.Syncs().Get(b.Context(), "s")).LastArrival; arrived.IsZero() || !got.Equal(arrived) {
			b.Errorf("the last arrival was at %v and is now at %v; want that it is known and stays", arrived, got)
		}
		explains := func(text string) bool {
			return strings.HasPrefix(text, "s is FAILED: ") && strings.HasSuffix(text, " [source.not_found]")
		}
		if texts := f.receiver.Texts(); !slices.ContainsFunc(texts, explains) {
			b.Errorf("the notices are %q, want one with the message and the code of the failure", texts)
		}
	})
}

func TestNoticeSaysWhyFilesHaveFailed(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		f := newFeed(b)
		if err := os.MkdirAll(filepath.Join(f.to, "first000"), 0o700); err != nil {
			b.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(f.to, "first000", "occupant"), nil, 0o600); err != nil {
			b.Fatal(err)
		}
		f.runSync(b.Node(), syncs.StatusIncomplete)
		systemtest.Settle(time.Minute)
		texts := f.receiver.Texts()
		explains := func(text string) bool {
			return strings.HasPrefix(text, "s is INCOMPLETE: 1 file failed; first000: ") && strings.HasSuffix(text, "]")
		}
		if !slices.ContainsFunc(texts, explains) {
			b.Errorf("the notices are %q, want one with the path, the message and the code of the failed file", texts)
		}
	})
}

func TestPauseAndSettingsOfASilentSync(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		f := newFeed(b)
		sys := b.Node()
		f.runSync(sys, syncs.StatusSucceeded)
		f.mustSync(sys.Syncs().Pause(b.Context(), "s"))
		systemtest.Settle(70 * time.Minute)
		f.want(sys, "a long pause", 0, false)
		f.mustSync(sys.Syncs().Resume(b.Context(), "s"))
		systemtest.Settle(59 * time.Minute)
		f.want(sys, "the end of the pause", 0, false)
		systemtest.Settle(2 * time.Minute)
		f.want(sys, "another hour", 1, true)
		f.settings.ExpectEvery = 30 * time.Minute
		f.runSync(sys, syncs.StatusSucceeded)
		f.want(sys, "a shorter time", 1, true)
		f.settings.ExpectEvery = 70 * time.Minute
		f.runSync(sys, syncs.StatusSucceeded)
		f.want(sys, "a longer time", 1, false)
		systemtest.Settle(10 * time.Minute)
		f.want(sys, "the longer time has passed", 2, true)
	})
}

// The recipient clears the destination after each event. If it heard of the silence first, the file would be lost.
func TestSilenceDoesNotOvertakeTheEventOfAFile(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.spec.ExpectEvery = 20 * time.Minute
		in.sweeps = true
		in.status = http.StatusServiceUnavailable
		in.put("a")
		in.start()
		first := in.request()
		systemtest.Pass(20*time.Minute - 40*time.Second)
		in.change(func() { in.status = http.StatusOK })
		in.after(time.Minute)
		if event, err := in.sys.Task(in.Context(), first.TaskID); err != nil || event.State.Phase != task.PhasePending {
			in.Fatalf("the event of the file is %+v (%v), want that it still waits for its next attempt", event, err)
		}
		in.want(in.request(), syncs.StatusSucceeded, "", "a")
		in.change(func() {
			if len(in.taken) != 1 {
				in.Errorf("the recipient has found %v, want the file a", in.taken)
			}
		})
	})
}

// wantSilences checks how many events have reported a silence, and that none of them could clear a copy.
func (in *inbox) wantSilences(after string, want int) {
	in.Helper()
	in.change(func() {
		if !slices.Equal(in.silences, make([]int, want)) {
			in.Errorf("after %s the events about a silence have found %v files; want %d events that find none", after, in.silences, want)
		}
	})
}

func TestRunThatFindsASilenceWaitsForItsEvent(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.spec.ExpectEvery = time.Minute
		in.onDemand = true
		in.sweeps = true
		in.start()
		systemtest.Pass(2 * time.Minute)
		in.put("a")
		in.want(in.request(), syncs.StatusSucceeded, "", "a")
		in.wantSilences("the run", 1)
	})
}

func TestEventOfASilenceWaitsForACopy(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.spec.ExpectEvery = 10 * time.Second
		in.put("large")
		in.stalls = "large"
		in.start()
		in.request()
		in.wantSilences("the start of a copy", 0)
		if _, err := in.sys.Syncs().Cancel(in.Context(), "s"); err != nil {
			in.Fatal(err)
		}
		in.want(in.after(time.Minute), syncs.StatusCanceled, "large", "")
		in.wantSilences("a run without arrivals", 1)
	})
}
