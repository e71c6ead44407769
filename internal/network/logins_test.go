package network

import (
	"context"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// loginServer takes a second for each login.
type loginServer struct {
	Logins
	attempts atomic.Int32
}

// connect makes n logins at a time, which end with err, and returns how many have reached the server.
func (s *loginServer) connect(ctx context.Context, t *testing.T, n int, password string, result error) int32 {
	t.Helper()
	var all sync.WaitGroup
	for range n {
		all.Go(func() {
			err := s.Connect(ctx, password, func() error {
				s.attempts.Add(1)
				time.Sleep(time.Second)
				return result
			})
			if (err == nil) != (result == nil) || (err != nil && err.Error() != result.Error()) {
				t.Errorf("got %v, want %v", err, result)
			}
		})
	}
	all.Wait()
	return s.attempts.Swap(0)
}

func TestRefusedLoginIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &loginServer{}
		ctx := t.Context()
		refused := errcode.Errorf(errcode.Login, "no")
		expect := func(what string, got, want int32) {
			t.Helper()
			if got != want {
				t.Errorf("%s: %d logins, want %d", what, got, want)
			}
		}
		first := time.Now()
		expect("a wrong password", s.connect(ctx, t, 40, "old", refused), 1)
		expect("the same again", s.connect(ctx, t, 40, "old", refused), 0)
		expect("a retry of all", s.connect(Retried(ctx, first), t, 40, "old", refused), 1)
		started := time.Now()
		expect("the right password", s.connect(ctx, t, 40, "new", nil), 40)
		if took := time.Since(started); took != 2*time.Second {
			t.Errorf("the logins after the first took turns: %s", took)
		}
		expect("one refusal of an accepted password", s.connect(ctx, t, 1, "new", refused), 1)
		expect("further refusals", s.connect(ctx, t, 40, "new", refused), 1)
		time.Sleep(refusalMemory)
		expect("a repaired account", s.connect(ctx, t, 2, "old", nil), 2)
		expect("a server that is down", s.connect(ctx, t, 5, "other", errcode.Errorf(errcode.Connect, "down")), 5)
	})
}

func TestLoginDoesNotWaitForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Logins
		hanging := make(chan struct{})
		defer close(hanging)
		go func() { _ = l.Connect(t.Context(), "a", func() error { <-hanging; return nil }) }()
		synctest.Wait()
		if err := l.Connect(t.Context(), "a", func() error { return nil }); err != nil {
			t.Error(err)
		}
	})
}

func TestRequestsWaitForASlowRefusal(t *testing.T) {
	const files, timeout = 5, 15 * time.Minute
	for delay, want := range map[time.Duration]int32{maxHold: 1, timeout / 2: files} {
		synctest.Test(t, func(t *testing.T) {
			s := &loginServer{}
			var all sync.WaitGroup
			for range files {
				all.Go(func() {
					u := &url.URL{Scheme: "https", Host: "files.invalid", Path: "/f"}
					a, e := s.Request(t.Context(), http.MethodGet, u, []place.Header{place.LoginHeader("a:b")}, place.Network{}, false)
					if e != nil {
						return
					}
					defer a.End()
					s.attempts.Add(1)
					HoldLogins(a.Context(t.Context()), timeout)
					time.Sleep(delay)
					a.Responded(http.StatusUnauthorized, func() *errcode.Error { return errcode.Errorf(errcode.Status, "no") })
				})
			}
			all.Wait()
			if got := s.attempts.Load(); got != want {
				t.Errorf("a refusal after %s: %d logins, want %d", delay, got, want)
			}
		})
	}
}

func TestRefusedRequests(t *testing.T) {
	type request struct {
		method, path string
		status       int
		sent         bool
	}
	const get, denied = http.MethodGet, http.StatusUnauthorized
	for name, tc := range map[string]struct {
		login       string
		wholeServer bool
		requests    []request
	}{
		"one folder":   {"a:b", false, []request{{get, "/x/1", denied, true}, {get, "/x/2", denied, false}, {get, "/y/1", 200, true}, {get, "/x/3", 200, true}}},
		"many folders": {"a:b", false, []request{{get, "/x/1", denied, true}, {get, "/y/1", denied, true}, {get, "/z/1", denied, true}, {get, "/1", denied, false}}},
		"whole server": {"a:b", true, []request{{get, "/x/1", denied, true}, {get, "/y/1", denied, false}}},
		"accepted":     {"a:b", false, []request{{get, "/1", 200, true}, {get, "/2", denied, true}, {get, "/3", denied, true}, {get, "/4", 200, true}}},
		"write only":   {"a:b", true, []request{{get, "/1", denied, true}, {http.MethodPut, "/1", 201, true}}},
		"forbidden":    {"a:b", false, []request{{get, "/1", 403, true}, {get, "/2", 403, true}}},
		"no password":  {"a:", false, []request{{get, "/1", denied, true}, {get, "/2", denied, true}}},
	} {
		var l Logins
		for _, r := range tc.requests {
			u := &url.URL{Scheme: "https", Host: "files.invalid", Path: r.path}
			a, e := l.Request(t.Context(), r.method, u, []place.Header{place.LoginHeader(tc.login)}, place.Network{}, tc.wholeServer)
			if (e == nil) != r.sent {
				t.Errorf("%s: %s %s: got %v, want sent = %v", name, r.method, r.path, e, r.sent)
			}
			a.Responded(r.status, func() *errcode.Error { return &errcode.Error{Code: errcode.Status, Status: r.status} })
			a.End()
		}
	}
}
