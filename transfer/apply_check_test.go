package transfer

import (
	"testing"
	"time"

	"godwit/transfer/errcode"
)

// A node that publishes an object right after fetching it does not check the object's parts. After
// another node takes over, or after an error, the parts are checked, because they may have changed.
func TestWhatOthersFetchedIsCheckedBeforeItIsPublished(t *testing.T) {
	fetched := State{Phase: PhaseVerifying, Gen: Generation{Number: 1, Upload: UploadRef{Name: "a", ID: "u"}}}
	checks := func(s State, ev Event) (State, bool) {
		t.Helper()
		s, effects, err := Apply(s, ev, Context{Now: time.Unix(2, 0)})
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range effects {
			if after, ok := e.(After); ok {
				e = after.Effect
			}
			if c, ok := e.(Complete); ok {
				return s, c.Check
			}
		}
		t.Fatalf("%T publishes nothing: %v", ev, effects)
		return s, false
	}
	done, check := checks(fetched, digested("0"))
	if check {
		t.Error("what was just fetched is read again")
	}
	if _, check := checks(done, StoreFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "down")}); !check {
		t.Error("a second attempt does not look at the parts")
	}
	if _, check := checks(done, Granted{}); !check {
		t.Error("who takes it over does not look at the parts")
	}
}

func TestStoreGetsThePauseThatItAsksFor(t *testing.T) {
	s := State{Phase: PhaseVerifying, Gen: Generation{Number: 1, Upload: UploadRef{Name: "a", ID: "u"}}}
	busy := &errcode.Error{Code: errcode.StoreUnavailable, RetryAfter: time.Hour}
	now := time.Unix(2, 0)
	s, _, err := Apply(s, StoreFailed{Err: busy}, Context{Now: now})
	if wait := s.NotBefore.Sub(now); err != nil || wait != time.Hour {
		t.Errorf("waits %v, %v", wait, err)
	}
}
