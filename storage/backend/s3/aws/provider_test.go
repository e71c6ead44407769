package aws

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage/backend"
)

func TestCredentialsServeUntilTheyExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := 0
		found := Credentials{ID: "id", Secret: "s", Expires: time.Now().Add(time.Hour)}
		cache := NewCache(func(context.Context, Server) (Credentials, error) {
			calls++
			return found, nil
		}, Server{})
		for _, step := range []struct {
			after time.Duration
			id    string
			calls int
		}{{0, "id", 1}, {54 * time.Minute, "id", 1}, {2 * time.Minute, "id", 2}, {time.Second, "id", 2}, {4 * time.Minute, "", 3}} {
			time.Sleep(step.after)
			got, err := cache.GetWithContext(nil)
			if got.AccessKeyID != step.id || (err != nil) != (step.id == "") || calls != step.calls {
				t.Fatalf("%+v: got %q, %v after %d calls", step, got.AccessKeyID, err, calls)
			}
			found = Credentials{} // the source has none from now on
		}
	})
}

func TestOnlyASourceThatHasWorkedLapses(t *testing.T) {
	works := false
	cache := NewCache(func(context.Context, Server) (Credentials, error) {
		if works {
			return Credentials{ID: "id", Secret: "s"}, nil
		}
		return Credentials{}, &CredentialsError{Message: "credential_process has failed"}
	}, Server{})
	for i, step := range []struct{ works, lapsed bool }{{false, false}, {true, false}, {false, true}, {true, false}} {
		works = step.works
		cache.Expire()
		if _, err := cache.GetWithContext(nil); (err == nil) != works || errors.Is(err, backend.ErrLapsed) != step.lapsed {
			t.Errorf("step %d: %v", i, err)
		}
	}
}

func TestMissingCredentialsAreLookedForOnceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var transport Transport
		searches := 0
		for range 100 {
			if transport.needsCredentials(&http.Request{}, &http.Response{StatusCode: http.StatusForbidden}, "AccessDenied") {
				searches++
			}
			time.Sleep(time.Second)
		}
		if searches != 1 {
			t.Errorf("%d searches in 100 s", searches)
		}
	})
}
