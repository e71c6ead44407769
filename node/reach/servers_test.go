package reach

import (
	"context"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/network"
)

// pair is a cluster of two nodes. The functions here and there tell whether they reach the server at a time
// since the start.
type pair struct {
	here, there func(time.Duration) bool
	began       time.Time
	impaired    atomic.Bool
	observe     network.Observer
}

func always(time.Duration) bool { return true }
func never(time.Duration) bool  { return false }

func from(begin time.Duration) func(time.Duration) bool {
	return func(now time.Duration) bool { return now >= begin }
}

func until(end time.Duration) func(time.Duration) bool {
	return func(now time.Duration) bool { return now < end }
}

func startPair(t *testing.T, here, there func(time.Duration) bool) *pair {
	var servers Servers
	p := &pair{here: here, there: there, began: time.Now(), observe: servers.Observer("default")}
	go servers.Watch(t.Context(), p)
	synctest.Wait()
	return p
}

func (p *pair) Witnesses() []string                               { return []string{"other"} }
func (p *pair) Connect(context.Context, Target) error             { return p.result(p.here) }
func (p *pair) ConnectFrom(context.Context, string, Target) error { return p.result(p.there) }
func (p *pair) SetNoRoute(cause string)                           { p.impaired.Store(cause != "") }

func (p *pair) result(reaches func(time.Duration) bool) error {
	if reaches(time.Since(p.began)) {
		return nil
	}
	return syscall.ECONNREFUSED
}

// failDial fails a dial, and returns for how many minutes that impairs the node, rounded up.
func (p *pair) failDial(t *testing.T) (minutes int) {
	go p.observe(t.Context(), network.Target{}, func() (net.Conn, error) { return nil, syscall.ECONNREFUSED })
	time.Sleep(10 * time.Second)
	for ; p.impaired.Load(); minutes++ {
		time.Sleep(time.Minute)
	}
	return minutes
}

func TestImpairmentLastsWhileOnlyThisNodeFails(t *testing.T) {
	for name, tc := range map[string]struct {
		here, there func(time.Duration) bool
		minutes     []int
	}{
		"one failure":          {always, always, []int{0}},
		"down for all":         {never, never, []int{0}},
		"back first elsewhere": {from(3 * time.Second), always, []int{0}},
		"down later elsewhere": {never, until(3 * time.Second), []int{0}},
		"repaired":             {from(150 * time.Second), always, []int{3}},
		"server removed":       {never, until(90 * time.Second), []int{2}},
		"never repaired":       {never, always, []int{15, 30, 60}},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := startPair(t, tc.here, tc.there)
			for _, want := range tc.minutes {
				if got := p.failDial(t); got != want {
					t.Errorf("%s: the node was impaired for %d minutes, want %d", name, got, want)
				}
			}
		})
	}
}

func TestLimitForEachClientImpairsNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startPair(t, never, always)
		client, server := net.Pipe()
		conn, _ := p.observe(t.Context(), network.Target{}, func() (net.Conn, error) { return client, nil })
		go conn.Read(make([]byte, 1))
		time.AfterFunc(2*time.Second, func() { server.Write([]byte{1}) })
		if got := p.failDial(t); got != 0 {
			t.Errorf("a node that still receives bytes was impaired for %d minutes, want 0", got)
		}
	})
}
