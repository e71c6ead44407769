package reach

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"godwit/actors"
	"godwit/internal/network"
	"godwit/node/health/diagnosis"
)

// pair is a cluster of two nodes. The functions here and there tell whether they reach the server at a time
// since the start.
type pair struct {
	here, there func(time.Duration) bool
	began       time.Time
	// used has the addresses that the other node uses. Both nodes reach open:1.
	used     []string
	impaired atomic.Bool
	observe  network.Observer
}

func always(time.Duration) bool { return true }
func never(time.Duration) bool  { return false }

func from(begin time.Duration) func(time.Duration) bool {
	return func(now time.Duration) bool { return now >= begin }
}

func until(end time.Duration) func(time.Duration) bool {
	return func(now time.Duration) bool { return now < end }
}

func startPair(t *testing.T, here, there func(time.Duration) bool, used ...string) *pair {
	servers := Servers{Logger: slog.New(slog.DiscardHandler)}
	p := &pair{here: here, there: there, used: used, began: time.Now(), observe: servers.Observer("default")}
	go servers.Watch(t.Context(), p)
	synctest.Wait()
	return p
}

func (p *pair) ProbingPeers() []string                            { return []string{"other"} }
func (p *pair) Divert([]actors.Stuck)                             {}
func (p *pair) ConnectFrom(context.Context, string, Target) error { return p.result(p.there) }
func (p *pair) SetNoRoute(cause string)                           { p.impaired.Store(cause != "") }

func (p *pair) Connect(_ context.Context, to Target) error {
	if to.Address == "open:1" {
		return nil
	}
	return p.result(p.here)
}

func (p *pair) UsedBy(context.Context, string) (used []Target) {
	for _, address := range p.used {
		used = append(used, Target{Target: network.Target{Address: address}})
	}
	return used
}

func (p *pair) result(reaches func(time.Duration) bool) error {
	if reaches(time.Since(p.began)) {
		return nil
	}
	return syscall.ECONNREFUSED
}

// failDial fails a dial of the API, and reports whether its error names the other node.
func (p *pair) failDial(t *testing.T) bool {
	_, err := p.observe(t.Context(), network.Target{}, func() (net.Conn, error) { return nil, syscall.ECONNREFUSED })
	return errors.As(err, new(diagnosis.Error))
}

func TestOnlyALastingDifferenceCounts(t *testing.T) {
	for name, tc := range map[string]struct {
		here, there func(time.Duration) bool
		want        bool
	}{
		"one failure":          {always, always, false},
		"down for all":         {never, never, false},
		"back first elsewhere": {from(3 * time.Second), always, false},
		"down later elsewhere": {never, until(3 * time.Second), false},
		"fails only here":      {never, always, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := startPair(t, tc.here, tc.there)
			if got := p.failDial(t); got != tc.want {
				t.Errorf("%s: the other node is better off: %v, want %v", name, got, tc.want)
			}
			time.Sleep(time.Minute)
			if p.impaired.Load() {
				t.Errorf("%s: one server has impaired the node", name)
			}
		})
	}
}

func TestLimitForEachClientIsNoFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPair(t, never, always)
		client, server := net.Pipe()
		conn, _ := p.observe(t.Context(), network.Target{}, func() (net.Conn, error) { return client, nil })
		go conn.Read(make([]byte, 1))
		time.AfterFunc(2*time.Second, func() { server.Write([]byte{1}) })
		if p.failDial(t) {
			t.Error("a node that still receives bytes counts as unable to reach the server")
		}
	})
}

func TestOnlyANodeThatReachesNothingIsImpaired(t *testing.T) {
	for used, want := range map[string]bool{
		"a:80":             false,
		"a:80 a:443":       false,
		"a:80 b:80":        true,
		"a:80 b:80 open:1": false,
	} {
		synctest.Test(t, func(t *testing.T) {
			p := startPair(t, never, always, strings.Fields(used)...)
			p.failDial(t)
			time.Sleep(time.Minute)
			if got := p.impaired.Load(); got != want {
				t.Errorf("while the other node uses %s, this one is impaired: %v, want %v", used, got, want)
			}
		})
	}
}
