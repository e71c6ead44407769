package aws

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/speedtest"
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

func TestRefusedProxyPasswordIsNotRepeated(t *testing.T) {
	if speedtest.Fork(t) { // package net/http reads the variables once
		return
	}
	var sent atomic.Int64
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		sent.Add(1)
		w.WriteHeader(http.StatusProxyAuthRequired)
	}))
	defer proxy.Close()
	home := t.TempDir()
	token := filepath.Join(home, "token")
	if err := os.WriteFile(token, []byte("token"), 0o600); err != nil {
		t.Fatal(err)
	}
	login := "http://bob:old@" + proxy.Listener.Addr().String()
	for name, value := range map[string]string{
		"HOME": home, "AWS_PROFILE": "", "AWS_ACCESS_KEY_ID": "", "AWS_SECRET_ACCESS_KEY": "", "NO_PROXY": "", "no_proxy": "",
		"HTTP_PROXY": login, "http_proxy": login, "HTTPS_PROXY": login, "https_proxy": login,
		"AWS_WEB_IDENTITY_TOKEN_FILE": token, "AWS_ROLE_ARN": "arn:aws:iam::123456789012:role/r",
	} {
		t.Setenv(name, value)
	}
	for _, endpoint := range []string{"https://sts.invalid", "http://sts.invalid"} {
		t.Setenv("AWS_ENDPOINT_URL_STS", endpoint)
		p := &provider{find: Find, server: Server{Region: "us-east-1"}, last: Credentials{ID: "expired"}}
		for range 3 {
			_, err := p.Retrieve()
			if e, ok := errors.AsType[*CredentialsError](err); !ok || !e.ProxyRefused || e.Temporary || e.Lapsed {
				t.Errorf("%s: got %#v, want a refusal", endpoint, err)
			}
		}
		if got := sent.Swap(0); got != 1 {
			t.Errorf("%s: the password was sent %d times", endpoint, got)
		}
	}
}
