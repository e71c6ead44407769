package admission

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/congestion/congestiontest"
	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
)

// fillLink fills the node's window with 8 endless downloads and 7 loans. The next loan then takes about five minutes.
func fillLink(t *testing.T, gates *hostgate.Gates) {
	link := &congestiontest.Link{Rate: 125_000, RTT: 20 * time.Millisecond, Buffer: time.Second}
	var downloads sync.WaitGroup
	t.Cleanup(downloads.Wait)
	for i := range 8 + 7 {
		ctx := gates.Context(t.Context(), hostgate.Call{Host: hostlimit.Key(fmt.Sprint("busy", i))})
		downloads.Go(func() {
			pass, err := hostgate.Enter(ctx, hostgate.Request{})
			if err != nil {
				return
			}
			defer pass.Leave()
			dialed := hostgate.TrackDial(ctx)
			conn := link.Dial()
			dialed(conn)
			pass.Report(hostlimit.Served)
			conn.Deliver(ctx, 1e12, 1e6)
		})
	}
	time.Sleep(330 * time.Second)
}

// schedulerWithWindow returns the scheduler of a command whose local network is known to work.
func schedulerWithWindow(t *testing.T, fullLink bool) *scheduler {
	s := newScheduler(32, 32)
	s.limiters.EnableWindow()
	s.breakers.abandonsHosts = true
	for range minResponses {
		s.breakers.recordResponse("other", "other", time.Now())
	}
	if fullLink {
		fillLink(t, s.limiters)
	}
	return s
}

// enterAfterLongWait sends a request to host "a", and checks that only a full link delays it for minutes.
func enterAfterLongWait(t *testing.T, s *scheduler, fullLink bool) {
	pass, err := hostgate.Enter(s.limiters.Context(t.Context(), hostgate.Call{Host: "a"}), hostgate.Request{})
	if err != nil || (pass.Waited() > abandonUnknownAfter) != fullLink {
		t.Fatalf("request waited %v: %v", pass.Waited(), err)
	}
	t.Cleanup(pass.Leave)
}

func TestSilenceOfAHostExcludesTheWaitForTheWindow(t *testing.T) {
	for _, fullLink := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := schedulerWithWindow(t, fullLink)
			s.add(Request{ID: "1", ReplyTo: shardPID(1), Host: "a"})
			s.admit(time.Now())
			enterAfterLongWait(t, s, fullLink)
			time.Sleep(abandonUnknownAfter - time.Second)
			if len(s.abandonedJobs(time.Now())) != 0 {
				t.Errorf("full link %v: the host was abandoned early", fullLink)
			}
			time.Sleep(time.Second)
			if len(s.abandonedJobs(time.Now())) != 1 {
				t.Errorf("full link %v: the silent host was not abandoned", fullLink)
			}
		})
	}
}

func TestOutageOfAHostExcludesTheWaitForTheWindow(t *testing.T) {
	for _, fullLink := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s := schedulerWithWindow(t, fullLink)
			attempt := &Attempt{ID: "1", Host: "a", Abandonable: true, Err: &errcode.Error{Code: errcode.Reset}}
			failsAndAbandons := func() bool {
				s.recordAttempt(attempt, time.Now())
				return s.breakers.byKey[attempt.breakerKey()].state == breakerAbandoned
			}
			failsAndAbandons()
			enterAfterLongWait(t, s, fullLink)
			if failsAndAbandons() {
				t.Errorf("full link %v: the host was abandoned early", fullLink)
			}
			time.Sleep(abandonUnknownAfter)
			if !failsAndAbandons() {
				t.Errorf("full link %v: the failing host was not abandoned", fullLink)
			}
		})
	}
}

func TestWaitForTheWindowDoesNotStartAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := schedulerWithWindow(t, true)
		attempt := &Attempt{ID: "1", Host: "a", LongRetry: true, Err: &errcode.Error{Code: errcode.Reset}}
		s.recordAttempt(attempt, time.Now())
		enterAfterLongWait(t, s, true)
		s.recordAttempt(attempt, time.Now())
		if deadline := s.breakers.deadline(s.breakers.byKey[attempt.breakerKey()]); !deadline.IsZero() {
			t.Errorf("the host will be abandoned at %v", deadline)
		}
	})
}

func TestCanaryTimeoutExcludesTheWaitForTheWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := schedulerWithWindow(t, true)
		canary := &canaryRequest{send: func(ctx context.Context) bool {
			pass, err := hostgate.Enter(s.limiters.Context(ctx, hostgate.Call{Host: "a"}), hostgate.Request{})
			defer pass.Leave()
			return err == nil && pass.Waited() > time.Minute
		}}
		canary.run(t.Context())
		if !canary.passed {
			t.Error("the canary request timed out in the window, or did not wait")
		}
	})
}
