package admission

import (
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

func TestOnlyASilentHostOfAListIsGivenUp(t *testing.T) {
	for name, tc := range map[string]struct {
		responder string
		sent      bool
		after     time.Duration
		want      int
	}{
		"in a list":            {"other", true, 4 * time.Minute, 2},
		"too early":            {"other", true, 3 * time.Minute, 0},
		"alone":                {localDisks, true, time.Hour, 0},
		"has responded before": {"h", true, time.Hour, 0},
		"not asked yet":        {"other", false, time.Hour, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newScheduler(32, 32)
			s.outages = newOutages()
			for range minResponses {
				s.outages.responded(tc.responder, time.Now())
			}
			addMany(s, 2, "", "h", request.PriorityDefault, at(0))
			s.admit(time.Now())
			if tc.sent {
				pass, _ := hostgate.Enter(s.gates.Context(t.Context(), hostgate.Call{Host: "h"}), hostgate.Request{})
				defer pass.Leave()
			}
			if got := len(s.reviewOutages(time.Now().Add(tc.after))); got != tc.want {
				t.Errorf("%s: after %v, %d jobs were given up, want %d", name, tc.after, got, tc.want)
			}
		})
	}
}

func TestPatientJobsGiveUpOnlyAHostThatHasNeverResponded(t *testing.T) {
	for responder, want := range map[string]bool{"other": true, "h": false, localDisks: false} {
		all := newOutages()
		now := at(0)
		for range minResponses {
			all.responded(responder, now)
		}
		for range 2 * downAfter {
			now = now.Add(time.Minute)
			all.failed("h", errcode.Errorf(errcode.Connect, "refused"), true, now, now)
		}
		s := &scheduler{outages: all}
		if got := s.verdictFor(&Request{Host: "h", Patient: true}) != nil; got != want {
			t.Errorf("after responses of %q, the host is given up: %t", responder, got)
		}
	}
}

func TestUnknownNameCountsAgainstItsHostWhileOtherNamesWork(t *testing.T) {
	for name, tc := range map[string]struct {
		patient bool
		unknown []string
		want    bool
	}{
		"a dead domain":       {patient: true, unknown: []string{"h"}, want: true},
		"two dead domains":    {patient: true, unknown: []string{"h", "h2"}, want: true},
		"the VPN has dropped": {patient: true, unknown: []string{"h", "other"}},
		"without patience":    {unknown: []string{"h"}},
	} {
		all := newOutages()
		now := at(0)
		for range minResponses {
			all.responded("other", now)
		}
		for range 2 * downAfter {
			for _, host := range tc.unknown {
				now = now.Add(time.Minute)
				all.failed(host, errcode.Errorf(errcode.DNS, "unknown"), tc.patient, now, now)
			}
		}
		if got := all.verdict("h") != nil; got != tc.want {
			t.Errorf("%s: the host is given up: %t, want %t", name, got, tc.want)
		}
		if !tc.want && len(all.of) > 0 {
			t.Errorf("%s: the outages %v would hold downloads back", name, all.of)
		}
	}
}
