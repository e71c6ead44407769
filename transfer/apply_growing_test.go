package transfer

import (
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestGrowingSourceMustNotShrink(t *testing.T) {
	for name, tc := range map[string]struct {
		first, second Opened
		strict, fails bool
	}{
		"emptied":               {first: Opened{Size: 100}, second: Opened{}, fails: true},
		"truncated":             {first: Opened{Size: 100}, second: Opened{Size: 99}, fails: true},
		"truncated on a server": {first: Opened{Size: -1, ReportedSize: 100}, second: Opened{Size: 5, ReportedSize: 5}, fails: true},
		"unchanged":             {first: Opened{Size: 100}, second: Opened{Size: 100}},
		"grown":                 {first: Opened{Size: 100}, second: Opened{Size: 101}},
		"size always too large": {first: Opened{Size: 90, ReportedSize: 100}, second: Opened{Size: 90, ReportedSize: 100}},
		"no longer compressed":  {first: Opened{Size: 100, Validator: content.Validator{Encoding: "gzip"}}, second: Opened{Size: 90}},
		"without the option":    {first: Opened{Size: 100}, second: Opened{Size: 99}, strict: true},
	} {
		for _, direction := range []request.Direction{request.Download, request.Upload} {
			s := &State{
				Phase: PhaseQueued, Traits: Traits{Limits: parts.Limits{MinPart: 1, MaxPart: 1 << 30, MaxParts: 100}},
				Spec: request.Spec{Direction: direction, Source: place.EndAt("ftp://h/log"), Size: -1, Retries: 2, IgnoreSize: !tc.strict},
			}
			if direction == request.Upload {
				s.Spec.Destination = place.EndAt("http://other/log")
			}
			open := func(ev Opened) {
				ev.Spool = "file:///spool"
				s.Phase = PhaseRunning
				_, _ = s.Apply(ev, Context{})
			}
			open(tc.first)
			open(tc.second)
			if failed := s.Phase == PhaseFailed && s.Err.Code == errcode.SourceChanged; failed != tc.fails {
				t.Errorf("%s, %v: transfer is %s with %v", name, direction, s.Phase, s.Err)
			}
			if !tc.fails {
				continue
			}
			_, _ = s.Apply(Retry{}, Context{})
			open(tc.second)
			if s.Phase == PhaseFailed {
				t.Errorf("%s, %v: retry fails with %v", name, direction, s.Err)
			}
		}
	}
}

func TestGrowingSourceWithoutSizeMustNotShrink(t *testing.T) {
	for size, fails := range map[int64]bool{99: true, 100: false} {
		m := machine{State: &State{
			Phase: PhaseRunning, HighWater: 100,
			Spec: request.Spec{Direction: request.Download, Source: place.EndAt("http://h/log"), IgnoreSize: true},
			Gen:  Generation{Plan: parts.Plan{Size: size, PartSize: 10, Growing: true}},
		}}
		m.finish()
		if m.Phase == PhaseFailed != fails {
			t.Errorf("after %d of 100 bytes, transfer is %s with %v", size, m.Phase, m.Err)
		}
	}
}

func TestRepeatedCommandAcceptsRotatedLog(t *testing.T) {
	for phase, fails := range map[Phase]bool{PhasePaused: false, PhaseQueued: true, PhaseRunning: true} {
		m := machine{State: &State{
			Phase: phase,
			Spec:  request.Spec{Direction: request.Download, Source: place.EndAt("http://h/log"), IgnoreSize: true, ListedSize: 100},
		}}
		m.onRepeated()
		if err := m.checkNotShrunk(5); (err != nil) != fails {
			t.Errorf("after repeating a %s transfer, got %v", phase, err)
		}
	}
}
