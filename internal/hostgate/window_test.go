package hostgate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/congestion/congestiontest"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
)

const (
	mbit    = 125_000 // bytes per second
	photo   = 500 << 10
	tiny    = 4 << 10
	endless = 1 << 40
	ms      = time.Millisecond
)

type link = congestiontest.Link

func slowLink() *link { return &link{Rate: mbit, RTT: 20 * ms, Buffer: time.Second} }
func fastLink() *link { return &link{Rate: 1e6 * mbit, RTT: 20 * ms} }

// workload is a job whose workers request files of one size, each over a new connection.
type workload struct {
	link           *link
	name           string
	hosts, workers int
	writes         bool
	class          Class
	// job, if not nil, describes the job of each request.
	job  func(*Job)
	size float64
	// delay is how long the server takes to respond, rate is what it sends on one connection, and pause is how long
	// the reader leaves a body unread.
	delay, pause time.Duration
	rate         float64

	active, done, timeouts atomic.Int64
}

// requestTimeout is the time that a workload allows for one request.
const requestTimeout = 2 * time.Minute

func windowedGates() *Gates {
	gates := withShare(Share{Connections: hostlimit.BucketConnections, Stated: true})
	gates.EnableWindow()
	return gates
}

// start runs the workload until the test ends.
func (w *workload) start(t *testing.T, gates *Gates) *workload {
	var workers sync.WaitGroup
	t.Cleanup(workers.Wait)
	for i := range w.workers {
		call := Call{Host: w.host(i), Writes: w.writes}
		workers.Go(func() {
			for t.Context().Err() == nil {
				var job Job
				if w.job != nil {
					w.job(&job)
				}
				w.request(WithJob(WithClass(gates.Context(t.Context(), call), w.class), &job))
			}
		})
	}
	return w
}

func (w *workload) host(worker int) hostlimit.Key {
	return hostlimit.Key(fmt.Sprintf("s3://%s%d", w.name, worker%max(w.hosts, 1)))
}

func (w *workload) request(ctx context.Context) {
	ctx, cancel := WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer func() {
		if errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
			w.timeouts.Add(1)
		}
	}()
	pass, err := Enter(ctx, Request{})
	if err != nil {
		return
	}
	defer pass.Leave()
	w.active.Add(1)
	defer w.active.Add(-1)
	dialed := TrackDial(ctx)
	conn := w.link.Dial()
	defer conn.Close()
	dialed(conn)
	time.Sleep(w.link.RTT + w.delay)
	pass.Report(hostlimit.Served)
	if w.pause > 0 {
		pass.markUnread()
		time.Sleep(w.pause)
		pass.unreadSince.Store(awaitsServer)
	}
	if conn.Deliver(ctx, w.size, cmp.Or(w.rate, 100*mbit)) {
		w.done.Add(1)
	}
}

// activeRange returns the fewest and the most requests that are in progress during d.
func (w *workload) activeRange(d time.Duration) (fewest, most int64) {
	fewest = int64(w.workers)
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(checkInterval) {
		synctest.Wait()
		fewest = min(fewest, w.active.Load())
		most = max(most, w.active.Load())
	}
	return fewest, most
}

func TestWindowLimitsRequestsOnAFullLink(t *testing.T) {
	for name, w := range map[string]*workload{
		"downloads":                {link: slowLink()},
		"uploads":                  {link: slowLink(), writes: true},
		"many hosts":               {link: slowLink(), hosts: 64},
		"a new job for each file":  {link: slowLink(), job: func(j *Job) { j.Set(0, time.Now()) }},
		"256 kbit/s":               {link: &link{Rate: mbit / 4, RTT: 50 * ms, Buffer: 2 * time.Second}},
		"20 Mbit/s":                {link: &link{Rate: 20 * mbit, RTT: 20 * ms, Buffer: 100 * ms}},
		"satellite":                {link: &link{Rate: 2 * mbit, RTT: 600 * ms, Buffer: 500 * ms}},
		"drops instead of a queue": {link: &link{Rate: mbit, RTT: 20 * ms, FullLoss: 0.12}},
		"drops, and many hosts":    {link: &link{Rate: mbit, RTT: 20 * ms, FullLoss: 0.12}, hosts: 64},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			w.workers = 128
			w.size = photo
			w.start(t, windowedGates())
			// The slowest link needs two minutes for the requests of the initial window.
			time.Sleep(150 * time.Second)
			timeouts := w.timeouts.Load()
			before := w.done.Load()
			_, most := w.activeRange(2 * time.Minute)
			if limit := 5 + int64(w.link.Rate)/(45<<10); most > limit {
				t.Errorf("%d requests at a time, want at most %d", most, limit)
			}
			if share := float64(w.done.Load()-before) * photo / (120 * w.link.Rate); share < 0.75 {
				t.Errorf("completed files use %.0f%% of the link, want 75%%", 100*share)
			}
			if w.timeouts.Load() > timeouts || (timeouts > 0 && w.link.Rate >= mbit) {
				t.Errorf("%d requests timed out", w.timeouts.Load())
			}
		}))
	}
}

func TestWindowOpensOnALinkThatIsNotFull(t *testing.T) {
	distant := func(rtt time.Duration, loss float64) *link { return &link{Rate: 1e6 * mbit, RTT: rtt, Loss: loss} }
	for name, tc := range map[string]struct {
		*workload
		openAfter time.Duration
	}{
		"small files":                {&workload{link: distant(60*ms, 0), size: tiny}, 600 * ms},
		"small files on many hosts":  {&workload{link: distant(60*ms, 0), size: tiny, hosts: 64}, 600 * ms},
		"large files":                {&workload{link: fastLink(), size: endless}, 300 * ms},
		"large files fill 1 Gbit/s":  {&workload{link: &link{Rate: 1000 * mbit, RTT: ms, Buffer: 100 * ms}, size: endless}, 300 * ms},
		"satellite":                  {&workload{link: distant(600*ms, 0), size: tiny}, 4 * time.Second},
		"slow responses":             {&workload{link: fastLink(), size: tiny, delay: 20 * time.Second}, 3 * time.Second},
		"slow responses to uploads":  {&workload{link: fastLink(), size: tiny, delay: 20 * time.Second, writes: true}, 3 * time.Second},
		"slow server":                {&workload{link: fastLink(), size: photo, rate: 20_000}, 3 * time.Second},
		"slow server, 3% loss":       {&workload{link: distant(20*ms, 0.03), size: photo, rate: 20_000}, 3 * time.Second},
		"rate limit on a slow link":  {&workload{link: slowLink(), size: photo, rate: mbit / 200}, 3 * time.Second},
		"paused reader on slow link": {&workload{link: slowLink(), size: photo, pause: 70 * time.Second}, 3 * time.Second},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			tc.workers = 128
			tc.start(t, windowedGates())
			time.Sleep(tc.openAfter)
			if fewest, _ := tc.activeRange(30 * time.Second); fewest < int64(tc.workers) {
				t.Errorf("only %d of %d requests are in progress", fewest, tc.workers)
			}
		}))
	}
}

func TestCongestedHostDoesNotHoldBackOthers(t *testing.T) {
	for name, other := range map[string]*workload{
		"quick server": {size: photo},
		"slow server":  {size: photo, rate: 20_000},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := windowedGates()
			congested := (&workload{link: slowLink(), name: "far", workers: 64, size: photo}).start(t, gates)
			time.Sleep(time.Minute)
			other.link = fastLink()
			other.workers = 64
			other.start(t, gates)
			time.Sleep(3 * time.Second)
			if fewest, _ := other.activeRange(10 * time.Second); fewest < 64 {
				t.Errorf("the other host has only %d of 64 requests in progress", fewest)
			}
			if _, most := congested.activeRange(10 * time.Second); most > 6 {
				t.Errorf("the congested host has %d requests in progress, want at most 6", most)
			}
			if !gates.UsageOf(congested.host(0)).Congested || gates.UsageOf(other.host(0)).Congested {
				t.Error("only the first host should be reported as congested")
			}
		}))
	}
}

func TestHostsTakeTurnsInTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := windowedGates()
		shared := slowLink()
		var all []*workload
		for i := range 10 {
			w := &workload{link: shared, name: fmt.Sprint("host", i), workers: 32, size: photo / 5}
			all = append(all, w.start(t, gates))
		}
		time.Sleep(4 * time.Minute) // enough for about 290 files
		for _, w := range all {
			if done := w.done.Load(); done < 20 || done > 40 {
				t.Errorf("%s completed %d files, want 20 to 40", w.name, done)
			}
		}
	})
}

func TestWindowFullOfLargeFiles(t *testing.T) {
	const busy, idle hostlimit.Key = "s3://0", "s3://idle"
	for name, tc := range map[string]struct {
		hosts    int
		call     Call
		class    Class
		admitted bool
	}{
		"another upload waits":                {hosts: 1, call: Call{Host: busy, Writes: true}},
		"another upload waits, several hosts": {hosts: 2, call: Call{Host: busy, Writes: true}},
		"a listing begins":                    {hosts: 1, call: Call{Host: busy}, admitted: true},
		"a listing begins, several hosts":     {hosts: 2, call: Call{Host: busy}, admitted: true},
		"another namespace begins":            {hosts: 1, call: Call{Host: busy, Writes: true, Login: Login{Namespace: "b"}}, admitted: true},
		"an urgent request begins":            {hosts: 2, call: Call{Host: busy, Writes: true}, class: Urgent, admitted: true},
		"another host begins":                 {hosts: 2, call: Call{Host: idle}, admitted: true},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := windowedGates()
			(&workload{link: slowLink(), hosts: tc.hosts, workers: 32, size: endless, writes: true}).start(t, gates)
			time.Sleep(20 * time.Second)
			ctx, cancel := context.WithTimeout(WithClass(gates.Context(t.Context(), tc.call), tc.class), 10*time.Second)
			defer cancel()
			pass, err := Enter(ctx, Request{})
			defer pass.Leave()
			if (err == nil) != tc.admitted {
				t.Errorf("Enter returned %v, want admitted = %v", err, tc.admitted)
			}
		}))
	}
}

func TestWindowFullOfLargeDownloads(t *testing.T) {
	for name, tc := range map[string]struct {
		hosts, workers     int
		isLookup, admitted bool
	}{
		"a download borrows":                  {hosts: 1, workers: 8, admitted: true},
		"a download borrows, several hosts":   {hosts: 2, workers: 8, admitted: true},
		"a listing passes a queue":            {hosts: 1, workers: 32, isLookup: true, admitted: true},
		"a listing passes several queues":     {hosts: 4, workers: 32, isLookup: true, admitted: true},
		"a queue takes only one loan":         {hosts: 1, workers: 32},
		"several queues take one loan in all": {hosts: 4, workers: 32},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := windowedGates()
			w := (&workload{link: slowLink(), hosts: tc.hosts, workers: tc.workers, size: endless}).start(t, gates)
			time.Sleep(4 * time.Second)
			before := w.active.Load()
			if _, most := w.activeRange(time.Minute); most > before+1 {
				t.Errorf("the downloads grew from %d to %d", before, most)
			}
			ctx := gates.Context(t.Context(), Call{Host: w.host(0)})
			if tc.isLookup {
				ctx = ForLookup(ctx)
			}
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			pass, err := Enter(ctx, Request{})
			defer pass.Leave()
			if (err == nil) != tc.admitted {
				t.Errorf("Enter returned %v, want admitted = %v", err, tc.admitted)
			}
		}))
	}
}

func TestOtherJobsOvertakeLargeFiles(t *testing.T) {
	for name, tc := range map[string]struct {
		hosts, priority int
		later           time.Duration
		want            int64
	}{
		"later job":                      {hosts: 1, later: 40 * time.Second, want: 1},
		"later job, several hosts":       {hosts: 4, later: 40 * time.Second, want: 1},
		"higher priority":                {hosts: 1, priority: 1, want: 1},
		"higher priority, several hosts": {hosts: 4, priority: 1, want: 1},
		"same job":                       {hosts: 1},
		"same job, several hosts":        {hosts: 4},
		"created a moment later":         {hosts: 1, later: time.Second},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := windowedGates()
			created := time.Now()
			large := &workload{link: slowLink(), hosts: tc.hosts, workers: 32, size: endless}
			large.job = func(j *Job) { j.Set(0, created) }
			large.start(t, gates)
			time.Sleep(45 * time.Second)
			other := &workload{link: large.link, workers: 8, size: endless}
			other.job = func(j *Job) { j.Set(tc.priority, created.Add(tc.later)) }
			other.start(t, gates)
			if fewest, most := other.activeRange(time.Minute); fewest != tc.want || most != tc.want {
				t.Errorf("%d to %d requests in progress, want %d", fewest, most, tc.want)
			}
		}))
	}
}

func TestSlowServerOnALinkThatAnotherProgramFills(t *testing.T) {
	for name, tc := range map[string]struct {
		*workload
		opens bool
	}{
		"small files":               {&workload{size: 20_000, delay: 2 * time.Second}, true},
		"small files on many hosts": {&workload{size: 20_000, delay: 2 * time.Second, hosts: 4}, true},
		"large files":               {&workload{size: 4 * photo, delay: 2 * time.Second}, false},
		"uploads":                   {&workload{size: 20_000, delay: 2 * time.Second, writes: true}, false},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			tc.link = &link{Rate: 8 * mbit, RTT: 20 * ms, Buffer: 300 * ms}
			tc.workers = 32
			tc.start(t, windowedGates())
			time.Sleep(100 * ms) // the first connections measure the idle link
			var otherProgram sync.WaitGroup
			t.Cleanup(otherProgram.Wait)
			otherProgram.Go(func() { tc.link.Dial().Deliver(t.Context(), endless, 100*mbit) })
			time.Sleep(2 * time.Minute)
			if _, most := tc.activeRange(30 * time.Second); (most == 32) != tc.opens {
				t.Errorf("at most %d of 32 requests in progress, want all: %t", most, tc.opens)
			}
		}))
	}
}

// fillWindows starts large uploads to two hosts, and waits until they have taken all that they may.
func fillWindows(t *testing.T, gates *Gates) *workload {
	w := (&workload{link: slowLink(), hosts: 2, workers: 32, size: endless, writes: true}).start(t, gates)
	time.Sleep(40 * time.Second)
	return w
}

func TestShortRequestsReuseTheirLoan(t *testing.T) {
	for name, urgentWorkers := range map[string]int{"alone": 0, "beside urgent requests": 1} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := windowedGates()
			shared := fillWindows(t, gates).link
			(&workload{link: shared, name: "urgent", workers: urgentWorkers, size: tiny, class: Urgent}).start(t, gates)
			w := (&workload{link: shared, name: "other", workers: 1, size: tiny}).start(t, gates)
			time.Sleep(time.Minute) // enough for about 40 requests
			if done := w.done.Load(); done < 30 {
				t.Errorf("completed %d requests, want at least 30", done)
			}
		}))
	}
}

func TestAdmittedWorkSkipsAFullWindow(t *testing.T) {
	for _, name := range []string{"nested", "nested in an ended request", "continued", "deletion after a check"} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := windowedGates()
			upload := Call{Host: fillWindows(t, gates).host(0), Writes: true}
			source := gates.Context(t.Context(), read)
			first := enterAfter(source, t, 0)
			defer first.Leave()
			ctx := t.Context()
			var request Request
			wantAdmitted := true
			switch name {
			case "nested":
				ctx = source
			case "nested in an ended request":
				ctx = source
				first.Leave()
				wantAdmitted = false
			case "continued":
				first.Park()
				request.Continues = first
			case "deletion after a check":
				ctx = WithCheckedWrites(ctx, nil)
			}
			ctx, cancel := context.WithTimeout(gates.Context(ctx, upload), time.Second)
			defer cancel()
			pass, err := Enter(ctx, request)
			defer pass.Leave()
			if (err == nil) != wantAdmitted {
				t.Errorf("Enter returned %v, want admitted = %v", err, wantAdmitted)
			}
		}))
	}
}

func TestContinuedRequestKeepsItsLoan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := New()
		gates.SetDefault(func(hostlimit.Key, hostlimit.Limits) Share { return Share{Connections: 64} })
		gates.EnableWindow()
		w := (&workload{link: slowLink(), workers: 8, size: endless}).start(t, gates)
		time.Sleep(40 * time.Second)
		ctx := gates.Context(t.Context(), Call{Host: w.host(0)})
		first := enterAfter(ctx, t, 0)
		queued := (&workload{link: w.link, workers: 1, size: endless}).start(t, gates)
		synctest.Wait()
		first.Park()
		next, _ := Enter(ctx, Request{Continues: first})
		defer next.Leave()
		if _, most := queued.activeRange(time.Minute); most > 0 {
			t.Error("a second request got a loan")
		}
	})
}

func TestWriteRepeatsItsCheckAfterALongWait(t *testing.T) {
	for name, tc := range map[string]struct {
		wait             time.Duration
		changed, written bool
		wantChecks       int
	}{
		"long wait":               {wait: time.Minute, wantChecks: 1},
		"long wait, file changed": {wait: time.Minute, changed: true, wantChecks: 1},
		"short wait":              {wait: 5 * time.Second},
		"second write":            {wait: time.Minute, written: true},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := withShare(oneConnection)
			gates.EnableWindow()
			checks := 0
			ctx := WithCheckedWrites(t.Context(), func(ctx context.Context) error {
				checks++
				enterAfter(gates.Context(ctx, read), t, 0).Leave()
				if tc.changed {
					return errors.New("destination is newer")
				}
				return nil
			})
			if tc.written {
				enterAfter(gates.Context(ctx, write), t, 0).Leave()
			}
			time.AfterFunc(tc.wait, enterAfter(gates.Context(t.Context(), write), t, 0).Leave)
			pass, err := Enter(gates.Context(ctx, write), Request{})
			defer pass.Leave()
			if checks != tc.wantChecks || (err != nil) != tc.changed || errcode.Has(err, errcode.Timeout) != tc.changed {
				t.Errorf("got %v after %d checks, want %d checks and an error: %t", err, checks, tc.wantChecks, tc.changed)
			}
		}))
	}
}

func TestExtraRequestIsDeclinedOnlyOnAFullLink(t *testing.T) {
	for name, tc := range map[string]struct {
		link     *link
		declined bool
	}{"full": {slowLink(), true}, "not full": {fastLink(), false}} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := windowedGates()
			w := (&workload{link: tc.link, workers: 8, size: endless, rate: mbit / 4}).start(t, gates)
			time.Sleep(10 * time.Second)
			ctx := WithClass(gates.Context(t.Context(), Call{Host: w.host(0)}), Extra)
			pass, _ := Enter(ctx, Request{})
			defer pass.Leave()
			if declined := EndClass(ctx); declined != tc.declined {
				t.Errorf("declined = %v, want %v", declined, tc.declined)
			}
		}))
	}
}

func TestMultiplexedRequestsDoNotOpenTheWindowOfTheirHost(t *testing.T) {
	for multiplexed, want := range map[bool]int{true: 9, false: 64} { // the initial window and one loan
		synctest.Test(t, func(t *testing.T) {
			gates := windowedGates()
			for range 64 {
				go Enter(gates.Context(t.Context(), write), Request{Multiplexed: multiplexed})
			}
			time.Sleep(never)
			if got := gates.UsageOf(host).InUse; got != want {
				t.Errorf("multiplexed %v: %d requests in progress, want %d", multiplexed, got, want)
			}
			other := gates.Context(t.Context(), Call{Host: "other.example"})
			for range 4 {
				enterAfter(other, t, 0)
			}
		})
	}
}

func TestUnresponsiveHostsLeaveTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := windowedGates()
		shared := slowLink()
		(&workload{link: shared, name: "dead", hosts: 8, workers: 8, delay: 100 * time.Second}).start(t, gates)
		w := (&workload{link: shared, hosts: 2, workers: 32, size: photo / 5}).start(t, gates)
		time.Sleep(90 * time.Second) // enough for about 110 files
		if done := w.done.Load(); done < 80 {
			t.Errorf("completed %d files, want at least 80", done)
		}
	})
}

func TestWindowReopensAfterCongestion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := windowedGates()
		shared := slowLink()
		w := (&workload{link: shared, workers: 32, size: photo / 50, rate: mbit / 50}).start(t, gates)
		otherProgram, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		go shared.Dial().Deliver(otherProgram, endless, 100*mbit)
		time.Sleep(50 * time.Second)
		if _, most := w.activeRange(10 * time.Second); most > 6 {
			t.Errorf("%d requests on the full link, want at most 6", most)
		}
		time.Sleep(20 * time.Second)
		if fewest, _ := w.activeRange(10 * time.Second); fewest < 32 {
			t.Errorf("%d requests after the congestion, want 32", fewest)
		}
	})
}

// startOnBusyLink starts a workload of downloads on a link that another program fills for the first six seconds.
func startOnBusyLink(t *testing.T, w *workload) {
	w.link.ReceiveOnly = true
	gates := windowedGates()
	(&workload{link: w.link, workers: 1, size: endless, rate: 1000}).start(t, gates) // measures the idle link
	time.Sleep(time.Second)
	otherProgram, stop := context.WithTimeout(t.Context(), 6*time.Second)
	t.Cleanup(stop)
	go w.link.Dial().Deliver(otherProgram, endless, 100*mbit)
	time.Sleep(100 * ms)
	w.start(t, gates)
}

func TestSlowDownloadsRecoverFromBriefCongestion(t *testing.T) {
	for name, l := range map[string]*link{
		"short queue": {Rate: 8 * mbit, RTT: 20 * ms, Buffer: 200 * ms},
		"long queue":  {Rate: 8 * mbit, RTT: 20 * ms, Buffer: time.Second},
		"1% loss":     {Rate: 8 * mbit, RTT: 20 * ms, Buffer: 400 * ms, Loss: 0.01},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			w := &workload{link: l, workers: 24, size: endless, rate: 16 << 10}
			startOnBusyLink(t, w)
			if _, most := w.activeRange(6 * time.Second); most > 8 {
				t.Errorf("%d downloads on the full link, want at most 8", most)
			}
			time.Sleep(30 * time.Second)
			if got := w.active.Load(); got != 24 {
				t.Errorf("%d downloads after the congestion, want 24", got)
			}
		}))
	}
}

// TestSlowLinkStaysLimitedWhileNothingIsSent lets the measurements expire on a link that the downloads themselves fill.
func TestSlowLinkStaysLimitedWhileNothingIsSent(t *testing.T) {
	for name, tc := range map[string]struct {
		buffer time.Duration
		size   float64
		most   int64
	}{
		"photos, short queue":      {100 * ms, photo, 5},
		"photos, long queue":       {time.Second, photo, 5},
		"large files, short queue": {100 * ms, endless, 10},
		"large files, long queue":  {time.Second, endless, 10},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			w := &workload{link: &link{Rate: mbit, RTT: 20 * ms, Buffer: tc.buffer}, workers: 32, size: tc.size}
			startOnBusyLink(t, w)
			time.Sleep(time.Minute)
			if _, most := w.activeRange(2 * time.Minute); most > tc.most {
				t.Errorf("%d downloads at a time, want at most %d", most, tc.most)
			}
		}))
	}
}
