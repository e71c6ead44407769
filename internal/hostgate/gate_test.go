package hostgate

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/hostlimit"
)

const (
	host hostlimit.Key = "files.example"
	// never is how long a test waits for a request that is not admitted.
	never = time.Minute
)

var (
	read          = Call{Host: host}
	write         = Call{Host: host, Writes: true}
	oneConnection = Share{Connections: 1, Stated: true}
)

func inBubble(test func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) { synctest.Test(t, test) }
}

func withShare(s Share) *Gates {
	gates := New()
	gates.SetDefault(func(key hostlimit.Key, own hostlimit.Limits) Share {
		if own != (hostlimit.Limits{}) {
			return wholeDefault(key, own)
		}
		return s
	})
	return gates
}

// enterAfter checks how long a request waits, to a tenth of a second.
func enterAfter(ctx context.Context, t *testing.T, want time.Duration) *Pass {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, never)
	defer cancel()
	began := time.Now()
	pass, _ := Enter(ctx, Request{})
	if got := time.Since(began).Round(checkInterval); got != want {
		t.Errorf("the request has waited for %v, want %v", got, want)
	}
	return pass
}

func respond(p *Pass, body io.Reader) io.ReadCloser {
	resp := &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(body)}
	p.Respond(context.Background(), resp, 0)
	return resp.Body
}

func TestRemovalAfterACheckBorrowsOneConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := withShare(oneConnection)
		enterAfter(gates.Context(t.Context(), read), t, 0)
		removal := gates.Context(t.Context(), write)
		borrowed := enterAfter(WithClass(WithClass(removal, AfterCheck), Urgent), t, loanAfter)
		enterAfter(WithClass(removal, AfterCheck), t, never)
		borrowed.Leave()
		enterAfter(WithClass(removal, Urgent), t, never)
	})
}

func TestConnectionIsHeldUntilTheBodyEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := withShare(oneConnection).Context(t.Context(), read)
		r, w := io.Pipe()
		body := respond(enterAfter(ctx, t, 0), r)
		go func() { _, _ = io.ReadAll(body) }()
		enterAfter(ctx, t, never)
		time.AfterFunc(time.Second, func() { _ = w.Close() })
		enterAfter(ctx, t, time.Second)
	})
}

func TestDefaultLimitLendsOneConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := withShare(Share{Connections: 1}).Context(t.Context(), read)
		enterAfter(ctx, t, 0)
		enterAfter(ctx, t, loanAfter).Leave()
		enterAfter(ctx, t, 0)
		enterAfter(ctx, t, never)
	})
}

func TestUnreadBodyCausesNoDeadlock(t *testing.T) {
	for want, second := range map[time.Duration]Call{
		0:                   {Host: host, Side: Destination},
		writeOverdraftAfter: write,
		readOverdraftAfter:  read,
	} {
		synctest.Test(t, func(t *testing.T) {
			gates := withShare(oneConnection)
			respond(enterAfter(gates.Context(t.Context(), read), t, 0), strings.NewReader("x"))
			enterAfter(gates.Context(t.Context(), second), t, want)
			enterAfter(gates.Context(t.Context(), second), t, never)
		})
	}
}

func TestUploadOpensItsSourceOnTheSameHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := withShare(oneConnection)
		upload := gates.Context(t.Context(), write)
		enterAfter(upload, t, 0)
		enterAfter(gates.Context(upload, read), t, 0)
	})
}

func TestCopiesInOppositeDirectionsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := withShare(oneConnection)
		for from, to := range map[hostlimit.Key]hostlimit.Key{"a": "b", "b": "a"} {
			upload := gates.Context(t.Context(), Call{Host: to, Writes: true})
			pass := enterAfter(upload, t, 0)
			time.AfterFunc(time.Second, func() {
				enterAfter(gates.Context(upload, Call{Host: from}), t, writeOverdraftAfter).Leave()
				pass.Leave()
			})
		}
		time.Sleep(2 * never)
	})
}

func TestSourcesLeaveRoomForTheirDestinations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := withShare(Share{Connections: 4, Stated: true})
		for _, side := range []Side{Source, Destination} {
			for _, want := range []time.Duration{0, 0, never} {
				enterAfter(gates.Context(t.Context(), Call{Host: host, Side: side}), t, want)
			}
		}
	})
}

func TestOwnLimitsOnlyLower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := withShare(Share{Connections: 3, Stated: true})
		limited := func(connections int, rate float64) context.Context {
			limits := hostlimit.Limits{Connections: connections, RequestRate: rate}
			return WithLimits(gates.Context(t.Context(), read), "work", limits)
		}
		for _, want := range []time.Duration{0, time.Second, never} {
			enterAfter(limited(2, 1), t, want)
		}
		enterAfter(limited(100, 0), t, 0)
		enterAfter(limited(100, 0), t, never)
	})
}

func TestOwnLimitsHaveAShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := New()
		ctx := WithLimits(gates.Context(t.Context(), read), "work", hostlimit.Limits{Connections: 4})
		enterAfter(ctx, t, 0)
		key := gates.Usage()[1].Host
		gates.SetShare(key, oneConnection)
		time.AfterFunc(time.Second, func() { gates.ClearShare(key) })
		enterAfter(ctx, t, time.Second)
		if u := gates.UsageOf(key); u.InUse != 2 || u.Own.Connections != 4 {
			t.Errorf("got %+v, want 2 of 4 connections", u)
		}
	})
}

func TestWaitingIsNoTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := withShare(Share{})
		outer, cancel := WithTimeout(gates.Context(t.Context(), read), 3*time.Second)
		defer cancel()
		ctx, cancel := WithTimeout(outer, 5*time.Second)
		defer cancel()
		time.Sleep(time.Second)
		time.AfterFunc(30*time.Second, func() { gates.SetShare(host, oneConnection) })
		enterAfter(ctx, t, 30*time.Second)
		began := time.Now()
		<-ctx.Done()
		if took := time.Since(began); took != 2*time.Second || !errors.Is(context.Cause(ctx), context.DeadlineExceeded) {
			t.Errorf("got %v after %v, want a timeout after 2s", context.Cause(ctx), took)
		}
	})
}

func TestNamespacesShareByWeight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := withShare(Share{})
		gates.SetWeights(func(namespace string) int { return len(namespace) })
		for _, namespace := range []string{"a", "bbb"} {
			ctx := gates.Context(t.Context(), Call{Host: host, Login: Login{Namespace: namespace}})
			for range 10 {
				go func() { _, _ = Enter(ctx, Request{}) }()
			}
			synctest.Wait()
		}
		gates.SetShare(host, Share{Connections: 8})
		if u := gates.Usage()[0]; u.Logins[0].InUse != 2 || u.Logins[1].InUse != 6 || u.Waiting != 12 {
			t.Errorf("got %+v, want 2 and 6 in use, and 12 waiting", u)
		}
	})
}

func TestWarningSlowsAGateUntilItIsForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gates := New()
		ctx := gates.Context(t.Context(), read)
		enterAfter(ctx, t, 0).Leave()
		gates.Warn(host, Login{}, hostlimit.Limits{Connections: 1, RequestRate: 1}, 0)
		enterAfter(ctx, t, time.Second).Leave()
		time.Sleep(2 * hostlimit.Memory)
		if got := gates.Usage(); len(got) > 0 {
			t.Errorf("got %+v, want no host", got)
		}
	})
}

func TestSpareRequestsTakeOnlySpareConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for others, want := range map[int]int{1: 3, 5: 6} {
			gates := New()
			ctx := gates.Context(t.Context(), read)
			for range others {
				enterAfter(ctx, t, 0)
			}
			for range 3 {
				go func() { _, _ = Enter(WithClass(ctx, Ahead), Request{Accepted: 3}) }()
			}
			time.Sleep(never)
			if got := gates.UsageOf(host).InUse; got != want {
				t.Errorf("with %d other requests, %d connections are in use, want %d", others, got, want)
			}
		}
	})
}

func TestRequestWaitsBrieflyForASpareConnection(t *testing.T) {
	for held, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: handoverTimeout} {
		synctest.Test(t, func(t *testing.T) {
			ctx := New().Context(t.Context(), read)
			spare, _ := Enter(WithClass(ctx, Ahead), Request{Accepted: 2})
			defer time.AfterFunc(held, spare.Leave).Stop()
			enterAfter(ctx, t, 0)
			enterAfter(ctx, t, want)
		})
	}
}

func TestExtraRequestDoesNotWaitForAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := withShare(Share{Connections: 2, RequestRate: 1, Stated: true}).Context(t.Context(), read)
		enterAfter(ctx, t, 0)
		extra := WithClass(ctx, Extra)
		enterAfter(extra, t, time.Second)
		second := EndClass(extra)
		kept := WithClass(ctx, Extra)
		enterAfter(kept, t, 0)
		third := EndClass(kept)
		if second || !third {
			t.Errorf("declined: %v and %v, want only the third request", second, third)
		}
		enterAfter(kept, t, never)
	})
}

func TestWriteKeepsThePlaceOfItsCheck(t *testing.T) {
	const files = 3
	for name, tc := range map[string]struct {
		call    Call
		outcome hostlimit.Outcome
		// want has the file of each request, in the order of admission.
		want string
	}{
		"write":         {write, hostlimit.Served, "010120212"},
		"read":          {read, hostlimit.Served, "012012012"},
		"refused write": {write, hostlimit.Forbidden, "012012012"},
	} {
		t.Run(name, inBubble(func(t *testing.T) {
			gates := withShare(oneConnection)
			admitted := make(chan rune, len(tc.want))
			for file := range rune(files) {
				ctx := gates.Context(t.Context(), tc.call)
				go func() {
					for range len(tc.want) / files {
						pass, _ := Enter(ctx, Request{})
						admitted <- '0' + file
						time.Sleep(time.Second)
						pass.Report(tc.outcome)
						pass.Leave()
					}
				}()
				synctest.Wait()
			}
			time.Sleep(never)
			got := ""
			for range tc.want {
				got += string(<-admitted)
			}
			if got != tc.want {
				t.Errorf("order = %s, want %s", got, tc.want)
			}
		}))
	}
}
