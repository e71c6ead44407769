package transfer

import (
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
)

// storeOutages are the errors from which a store recovers without a change to the transfer.
var storeOutages = []errcode.Code{errcode.StoreFull, errcode.StoreUnavailable}

// A transfer must wait overnight for its store, because a disk that becomes full or unavailable in
// the evening is not fixed until the morning.
func TestWaitsForStoreOverNight(t *testing.T) {
	for _, code := range storeOutages {
		start := time.Unix(0, 0)
		s := State{Phase: PhaseRunning, Gen: Generation{Number: 1}}
		now := start
		s.Spec.Size = content.UnknownSize
		s.Traits.Limits = parts.Limits{MinPart: 1, MaxPart: 1 << 30, PreferredPart: 1 << 20, MaxParts: 10_000}
		for now.Sub(start) < 12*time.Hour {
			s, _, _ = Apply(s, StoreFailed{Err: errcode.Errorf(code, "no luck")}, Context{Now: now, Random: 0.5})
			if s.Phase != PhaseQueued {
				t.Fatalf("%s: after %s it is %s", code, now.Sub(start), s.Phase)
			}
			if pause := s.NotBefore.Sub(now); pause > time.Minute {
				t.Fatalf("%s: after %s it waits for %s", code, now.Sub(start), pause)
			}
			now = s.NotBefore
			s, _, _ = Apply(s, Granted{}, Context{Now: now})
			s, _, _ = Apply(s, Opened{Size: 1 << 30, Ranges: true}, Context{Now: now})
		}
	}
}

// Failures of the store do not count against the source, and do not switch sources.
func TestStoreFailuresLeaveTriesForTheSource(t *testing.T) {
	reset := errcode.Errorf(errcode.Reset, "connection reset")
	for _, code := range storeOutages {
		for _, failed := range []Event{OpenFailed{Err: reset}, FetchFailed{Err: reset}} {
			s := State{Phase: PhaseRunning, Gen: Generation{Number: 1}}
			s.Spec.Retries = 2
			s.Spec.Mirrors = []place.Place{place.Of("http://mirror/f")}
			for range 101 {
				s, _, _ = Apply(s, StoreFailed{Err: errcode.Errorf(code, "no luck")}, Context{})
				s.Phase = PhaseRunning
			}
			if s.SourceIndex != 0 {
				t.Errorf("%s: it has turned to a mirror", code)
			}
			// Switching to the mirror does not count as a retry.
			for try, want := range []Phase{PhaseQueued, PhaseQueued, PhaseQueued, PhaseFailed} {
				if s, _, _ = Apply(s, failed, Context{}); s.Phase != want {
					t.Errorf("%s, %T %d: %s, want %s", code, failed, try, s.Phase, want)
				}
				s.Phase = PhaseRunning
			}
		}
	}
}

// A source in an unresponsive store is abandoned like any other source.
func TestStoredSourceFails(t *testing.T) {
	s := State{Phase: PhaseRunning, Gen: Generation{Number: 1}}
	s.Spec.Retries = 2
	away := OpenFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "no luck")}
	for try, want := range []Phase{PhaseQueued, PhaseQueued, PhaseFailed} {
		if s, _, _ = Apply(s, away, Context{}); s.Phase != want {
			t.Errorf("%d: %s, want %s", try, s.Phase, want)
		}
		s.Phase = PhaseRunning
	}
}
