package syncactor_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// inbox is a move between two servers in memory, with the recipient of its events.
type inbox struct {
	*systemtest.Bubble
	sys      *actors.System
	spec     plan.Spec
	onDemand bool
	// failsOver means that the state store may go back in time.
	failsOver bool

	// mu is held during each call to a server and each delivery. It guards the fields below.
	mu       sync.Mutex
	from, to moveServer
	// room is the number of files that the destination can hold, and stalls a file that is never uploaded.
	room   int
	stalls string
	// status is the recipient's response. With sweeps it takes the named files and removes all others.
	status int
	sweeps bool
	// named has the paths in the accepted events, and taken the files that the recipient has found.
	named []string
	taken files
	// silences has, for each event about a silence, the number of files that the destination had.
	silences []int
	// afterCall, unless it is nil, follows each call to a server.
	afterCall func()
}

func inInbox(t *testing.T, test func(*inbox)) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		server := func(host string) moveServer {
			p := &serverPlace{scheme: "sftp", host: host, keepsTimes: true, faults: &sourceFaults{}, nodes: map[string]*serverFile{}}
			hooks := placeHooks{
				refuses: func(string, bool) bool { return false },
				writing: func(string) {},
				looking: func(string) {},
				storing: func(_, text string) string { return text },
			}
			return moveServer{p, hooks}
		}
		in := &inbox{Bubble: b, from: server("from.example"), to: server("to.example"), room: never, status: http.StatusOK, taken: files{}}
		in.spec = plan.Spec{Name: "s", Task: systemtest.HookTask()}
		in.spec.RemoveSource = true
		in.spec.StableFor = new(time.Duration(0))
		in.spec.Template = request.Spec{Source: place.EndAt(in.from.url() + inboxDir), Destination: place.EndAt(in.to.url() + arrivalDir), Retries: 1}
		test(in)
	})
}

func (in *inbox) change(do func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	do()
}

// put gives the source files whose content is their name.
func (in *inbox) put(names ...string) {
	in.change(func() {
		for _, name := range names {
			in.from.write(inboxDir+name, name, preservedTime)
		}
	})
}

func (in *inbox) empty() {
	in.change(func() { in.to.removeFolder(arrivalDir) })
}

// limitedServer is the destination of an inbox.
type limitedServer struct {
	moveClient
	in *inbox
}

func (s limitedServer) Send(ctx context.Context, u *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	var full, stalls bool
	s.in.change(func() {
		stalls = s.in.stalls != "" && strings.HasSuffix(u.URL, s.in.stalls)
		if !isProbe(u.URL) {
			s.in.room--
			full = s.in.room < 0
		}
	})
	if full {
		return nil, &upload.Failure{Err: errcode.Errorf(errcode.StoreFull, "no space left")}
	}
	for stalls {
		select {
		case <-ctx.Done():
			return nil, &upload.Failure{Err: backend.AsError(ctx.Err())}
		case <-time.After(time.Second):
			s.in.change(func() { stalls = s.in.stalls != "" })
		}
	}
	return s.moveClient.Send(ctx, u, from, p)
}

func (in *inbox) start() {
	spec, invalid := plan.Normalize(in.spec)
	if invalid != nil {
		in.Fatalf("Normalize of the inbox: %v", invalid)
	}
	l := &life{around: func(_ context.Context, do func() error) (err error) {
		in.change(func() {
			err = do()
			if in.afterCall != nil {
				in.afterCall()
			}
		})
		return err
	}}
	l.steps.Store(never)
	backends := &backend.Resolver{}
	backends.Register(func(at backend.Location, _ backend.Guard) (backend.Backend, error) {
		if strings.HasPrefix(at.URL(), in.from.url()) {
			return in.from.backend(l), nil
		}
		return limitedServer{in.to.backend(l).(moveClient), in}, nil
	}, "sftp")
	in.Config = func(cfg *actors.Config) {
		cfg.Backends = backends
		cfg.OnDemand = in.onDemand
		cfg.TaskActions.Notice = func(id string, _ time.Time, t *task.State) (webhook.Event, error) {
			return webhook.Event{ID: id, Data: []byte(t.Spec.Text)}, nil
		}
		cfg.TaskActions.Deliver = in.deliver
		cfg.StoreOverNetwork = in.failsOver
		if !in.failsOver {
			systemtest.RareRenewals(cfg)
		}
	}
	in.sys = in.Node()
	if _, err := in.sys.Syncs().Create(in.Context(), &spec, false, false); err != nil {
		in.Fatal(err)
	}
}

func (in *inbox) deliver(_ context.Context, d webhook.Delivery) (webhook.Answer, error) {
	var event struct {
		Data struct {
			Status string
			Files  []announcedFile
		}
	}
	if err := json.Unmarshal(d.Body, &event); err != nil {
		in.Error(err)
	}
	systemtest.Pass(time.Second) // the recipient works
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.status == http.StatusGone {
		return webhook.Answer{Status: in.status}, errcode.Errorf(errcode.WebhookGone, "never again")
	}
	if in.status != http.StatusOK {
		return webhook.Answer{Status: in.status}, &errcode.Error{Code: errcode.WebhookStatus, Status: in.status, Message: "not now"}
	}
	there := in.to.files()
	if event.Data.Status == "SILENT" {
		in.silences = append(in.silences, len(there))
	}
	for _, f := range event.Data.Files {
		in.named = append(in.named, f.Path)
		if text, found := there[arrivalDir+f.Path]; found {
			in.taken[f.Path] = text
		}
	}
	if in.sweeps {
		in.to.removeFolder(arrivalDir)
	}
	return webhook.Answer{Status: in.status}, nil
}

// request starts a run, and lets some time pass.
func (in *inbox) request() *syncs.Run {
	in.Helper()
	if _, err := in.sys.Syncs().Run(in.Context(), "s", false); err != nil {
		in.Fatal(err)
	}
	return in.after(30 * time.Second)
}

// after returns the last run after a time.
func (in *inbox) after(d time.Duration) *syncs.Run {
	in.Helper()
	systemtest.Pass(d)
	state, err := in.sys.Syncs().Get(in.Context(), "s")
	if err != nil {
		in.Fatal(err)
	}
	return state.Last()
}

// want checks the status of a run, the files at the source, and all paths that events have named.
func (in *inbox) want(run *syncs.Run, status syncs.Status, left, named string) {
	in.Helper()
	in.mu.Lock()
	defer in.mu.Unlock()
	gotLeft := strings.Join(slices.Sorted(maps.Values(in.from.files())), " ")
	gotNamed := strings.Join(in.named, " ")
	if run.Status != status || gotLeft != left || gotNamed != named {
		in.Fatalf("the run is %s (%s %v), the source has %q, and events have named %q; want %s, %q and %q",
			run.Status, run.Reason, run.Err, gotLeft, gotNamed, status, left, named)
	}
}

func TestInboxCopiesALostFileAgain(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a", "b", "large")
		in.stalls = "large"
		in.start()
		in.request()
		in.empty()
		in.change(func() { in.stalls = "" })
		in.want(in.after(time.Minute), syncs.StatusIncomplete, "a b", "large")
		in.want(in.request(), syncs.StatusSucceeded, "", "large a b")
	})
}

func TestOutboxSendsACollectedFileOnce(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a", "b", "large")
		in.stalls = "large"
		in.spec.Outbox = true
		in.start()
		in.request()
		in.empty()
		in.change(func() { in.stalls = "" })
		in.want(in.after(time.Minute), syncs.StatusSucceeded, "", "a b large")
	})
}

func TestOutboxSendsOnceWhatIsCollectedAtOnce(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a", "b")
		in.spec.Outbox = true
		var collected []string
		in.afterCall = func() {
			for name, f := range in.to.nodes {
				if f != nil && !isProbe(name) {
					collected = append(collected, name)
					in.to.unlink(name)
				}
			}
		}
		in.start()
		in.want(in.request(), syncs.StatusSucceeded, "", "a b")
		in.change(func() {
			if len(collected) != 2 {
				in.Errorf("the recipient has collected %q; want each of two files once", collected)
			}
		})
	})
}

func TestCanceledRunNamesOnlyCopiesThatExist(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a", "b", "large")
		in.stalls = "large"
		in.sweeps = true
		in.start()
		in.request()
		in.change(func() { in.to.unlink(arrivalDir + "a") })
		if _, err := in.sys.Syncs().Cancel(in.Context(), "s"); err != nil {
			in.Fatal(err)
		}
		in.want(in.after(time.Minute), syncs.StatusCanceled, "a b large", "b")
		in.change(func() { in.stalls = "" })
		in.want(in.request(), syncs.StatusSucceeded, "", "b a large")
	})
}

func TestInboxWaitsForItsOpenEvent(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a")
		in.status = http.StatusServiceUnavailable
		in.start()
		first := in.request()
		in.put("b")
		second := in.request()
		in.want(second, syncs.StatusRunning, "b", "")
		if !strings.Contains(second.Reason, "godwit task redeliver "+first.TaskID) {
			in.Errorf("the reason is %q", second.Reason)
		}
		in.change(func() { in.status = http.StatusOK })
		in.want(in.after(10*time.Minute), syncs.StatusSucceeded, "", "a b")
	})
}

func TestCommandDoesNotWaitLongForAnOpenEvent(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a")
		in.status = http.StatusServiceUnavailable
		in.onDemand = true
		in.start()
		in.request()
		in.put("b")
		in.want(in.request(), syncs.StatusFailed, "b", "")
	})
}

func TestInboxResumesWithTheFirstRunAfterAnOutage(t *testing.T) {
	for _, c := range []struct {
		name     string
		onDemand bool
		outage   time.Duration
	}{
		{"service", false, 40 * time.Minute},
		{"command", true, 40 * time.Minute},
		{"service after the last attempt", false, 90 * time.Hour},
		{"command after the last attempt", true, 90 * time.Hour},
	} {
		t.Run(c.name, func(t *testing.T) {
			inInbox(t, func(in *inbox) {
				in.put("a")
				in.status = http.StatusServiceUnavailable
				in.onDemand = c.onDemand
				in.start()
				in.request()
				in.after(c.outage)
				in.put("b")
				in.request()
				in.change(func() { in.status = http.StatusOK })
				in.want(in.request(), syncs.StatusSucceeded, "", "a b")
			})
		})
	}
}

func TestWaitingRunResumesAMinuteAfterAnOutage(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a")
		in.status = http.StatusServiceUnavailable
		in.start()
		in.request()
		in.put("b")
		in.request()
		in.want(in.after(40*time.Minute), syncs.StatusRunning, "b", "")
		in.change(func() { in.status = http.StatusOK })
		in.want(in.after(80*time.Second), syncs.StatusSucceeded, "", "a b")
	})
}

func TestEventOfAFailedRunDoesNotOvertakeAnOpenEvent(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a")
		in.status = http.StatusServiceUnavailable
		in.sweeps = true
		in.onDemand = true
		in.start()
		in.request()
		if failed := in.request(); failed.Status != syncs.StatusFailed || failed.TaskID != "" {
			in.Errorf("the run is %s and has the event %q", failed.Status, failed.TaskID)
		}
		in.change(func() { in.status = http.StatusOK })
		in.want(in.after(10*time.Minute), syncs.StatusFailed, "", "a")
		in.change(func() {
			if len(in.taken) != 1 {
				in.Error("the file was cleared before its event")
			}
		})
	})
}

func TestInboxStopsAfterTheLastAttemptOfAnEvent(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a")
		in.status = http.StatusGone
		in.sweeps = true
		in.start()
		first := in.request()
		in.change(func() { in.status = http.StatusOK })
		in.put("b")
		second := in.request()
		in.want(second, syncs.StatusFailed, "b", "")
		if !strings.Contains(second.Err.Message, "godwit task rm "+first.TaskID) {
			in.Errorf("the error is %v", second.Err)
		}
		if err := in.sys.DeleteTask(in.Context(), first.TaskID); err != nil {
			in.Fatal(err)
		}
		in.want(in.request(), syncs.StatusSucceeded, "", "b")
	})
}

// One event names at most 1,000 files, and its recipient removes the copies of the others.
func TestRecipientClearsTheDestinationOfALargeRun(t *testing.T) {
	speedtest.Slow(t)
	const count = 1100
	inInbox(t, func(in *inbox) {
		for i := range count {
			in.put(fmt.Sprintf("%02d/%04d", i/50, i))
		}
		in.sweeps = true
		in.start()
		first := in.request()
		second := in.request()
		in.change(func() {
			if len(in.taken) != count || len(in.named) != count || len(in.from.files()) > 0 {
				in.Errorf("the runs are %s and %s: %d files were named, %d taken, and %d are left",
					first.Status, second.Status, len(in.named), len(in.taken), len(in.from.files()))
			}
		})
	})
}

func TestFullDestinationFreesTheSourcesOfCompleteCopies(t *testing.T) {
	inInbox(t, func(in *inbox) {
		in.put("a", "b", "c", "d")
		in.room = 2
		in.spec.Template.Connections = 1
		in.start()
		in.request()
		run := in.after(10 * time.Minute)
		in.want(run, syncs.StatusFailed, "c d", "a b")
		if run.Err.Code != errcode.StoreFull {
			in.Errorf("the error is %v", run.Err)
		}
		in.change(func() { in.room = never })
		in.want(in.request(), syncs.StatusSucceeded, "", "a b c d")
	})
}
