package admission

import (
	"encoding/hex"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

func TestRetryAfterScopeAcrossNodes(t *testing.T) {
	key := []byte("the key of the cluster")
	logins := map[string]request.Login{"anonymous": {}, "ml": {1, 2, 3, 4}, "web": {5, 6, 7, 8}}
	for _, test := range []struct {
		refused    string
		status     int
		free, held []string
	}{
		{"ml", 429, []string{"anonymous", "web"}, []string{"ml"}},
		{"anonymous", 429, []string{"ml", "web"}, []string{"anonymous"}},
		{"ml", 503, nil, []string{"anonymous", "ml", "web"}},
	} {
		first := newScheduler(10, 10)
		second := newScheduler(10, 10)
		for _, node := range []*scheduler{first, second} {
			node.loginKey = func() []byte { return key }
			for id, login := range logins {
				node.add(newRequest(id, func(r *Request) { r.Login = login }))
			}
		}
		login := logins[test.refused]
		first.hostBusy(&HostBusy{Host: "h", Login: login, Status: test.status, Until: at(30)}, at(0))

		c := &coordinator{hostConnections: 10, limits: map[string]*hostLimit{}}
		call := encodeDemands(first.demands(at(1)))
		if strings.Contains(call.String(), hex.EncodeToString(login[:4])) {
			t.Errorf("the login is in %v", call)
		}
		c.lease("first", decodeDemands(call), at(1))
		result := encodeLeases(c.lease("second", []demand{{host: "h", jobs: len(logins)}}, at(1)))
		second.applyLease(decodeLeases(result)[0], at(1))

		for i, node := range []*scheduler{first, second} {
			if got := slices.Sorted(slices.Values(idsOf(node.admit(at(2))))); !slices.Equal(got, test.free) {
				t.Errorf("%s gets %d, and node %d admits %v", test.refused, test.status, i, got)
			}
			if got := slices.Sorted(slices.Values(idsOf(node.admit(at(30))))); !slices.Equal(got, test.held) || len(node.host("h").pauses) > 0 {
				t.Errorf("after the pause node %d admits %v, and keeps %v", i, got, node.host("h").pauses)
			}
		}
		if c.expire(at(30)) {
			t.Errorf("the coordinator keeps %v", c.limits)
		}
	}
}

func TestRetryAfterPropagatesToOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send := func(node *scheduler, retryAfter time.Duration) time.Duration {
			call := hostgate.Call{Host: "h", Login: hostgate.Login{Namespace: namespace.Default}}
			pass, _ := hostgate.Enter(node.limiters.Context(t.Context(), call), hostgate.Request{})
			pass.Respond(t.Context(), &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, retryAfter)
			return pass.Waited()
		}
		first := newScheduler(10, 10)
		first.clustered = true
		second := newScheduler(10, 10)
		send(first, time.Minute)
		send(second, 0)

		c := &coordinator{hostConnections: 10, limits: map[string]*hostLimit{}}
		first.checkLimiters(time.Now())
		c.lease("first", decodeDemands(encodeDemands(first.takeUrgent(time.Now()))), time.Now())
		time.Sleep(10 * time.Second)
		result := encodeLeases(c.lease("second", []demand{{host: "h", jobs: 1}}, time.Now()))
		second.applyLease(decodeLeases(result)[0], time.Now())
		second.add(newRequest("postponed", func(r *Request) { r.NotBefore = time.Now().Add(time.Minute) }))
		if got := second.describeHosts("second", time.Now())[0]; got.Cause() != hostlimit.ByRefusals {
			t.Errorf("during the pause the host is %+v, want it limited by refusals", got)
		}
		if got := send(second, 0); got != 50*time.Second {
			t.Errorf("10s into a pause of 1m, a request of another node has waited for %v, want 50s", got)
		}
	})
}
