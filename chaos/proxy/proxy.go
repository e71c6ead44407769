// Package proxy forwards requests from nodes to an S3 server. It records every call and injects
// faults according to rules.
//
// The proxy listens on a separate address for each node, so it can identify callers and disconnect a
// single node. It forwards the Host header unchanged because the header is signed; clients must use
// path-style addressing. Each call is recorded as a [history.Store] event that spans from the arrival
// of the request header to the server's response.
package proxy

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"godwit/chaos/history"
)

// Options configures a proxy.
type Options struct {
	// Server is the "http://host:port" of the server behind the proxy.
	Server string
	// Transport sends requests to the server. It must not use compression or limit the number of connections.
	Transport http.RoundTripper
	// State is the state store's "bucket/prefix" or "bucket", or "" if the server holds no state records.
	State string
	// Latency is added to every state store call, in addition to any delay from the rules.
	Latency Delay
	// Seed makes the random decisions repeatable.
	Seed uint64
	// Clock returns the time since the run started. If it is nil, time is measured from the call to New.
	Clock func() time.Duration
	// Life returns the sequence number of a node's current process, starting at 1. It may be nil if that is unknown.
	Life func(node string) int
	// Record is called for each call, possibly concurrently. It may be nil.
	Record func(history.Event)
}

// Proxy is a fault-injecting proxy between nodes and an S3 server. Its methods are safe for concurrent use.
type Proxy struct {
	opts   Options
	server *url.URL
	ctx    context.Context // canceled by Close
	cancel context.CancelFunc

	mu    sync.Mutex // guards the fields below
	dice  *rand.Rand
	rules []*live
	gates map[string]*gate
	// kept holds copies of earlier PUT requests, by object key. The Duplicate action replays them after the next write
	// to that key.
	kept map[string][]copied
}

// New returns a proxy that is not yet listening. The caller must close it.
func New(opts Options) (*Proxy, error) {
	server, err := url.Parse(opts.Server)
	if err != nil || server.Scheme != "http" || server.Host == "" {
		return nil, fmt.Errorf("make a proxy: %q is no http://host:port", opts.Server)
	}
	if opts.Clock == nil {
		began := time.Now()
		opts.Clock = func() time.Duration { return time.Since(began) }
	}
	if opts.Life == nil {
		opts.Life = func(string) int { return 0 }
	}
	if opts.Record == nil {
		opts.Record = func(history.Event) {}
	}
	p := &Proxy{
		opts:   opts,
		server: server,
		dice:   rand.New(rand.NewPCG(opts.Seed, 0)),
		gates:  map[string]*gate{},
		kept:   map[string][]copied{},
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p, nil
}

// Set replaces all rules. For each call, the first rule that matches and fires applies. Calls in
// progress keep their rule.
func (p *Proxy) Set(rules ...Rule) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rules = nil
	for _, r := range rules {
		l := &live{Rule: r}
		if r.Limit > 0 {
			l.limiter = rate.NewLimiter(rate.Limit(r.Limit), r.Limit)
		}
		p.rules = append(p.rules, l)
	}
}

// Listen opens an address for a node and returns it as "http://host:port".
func (p *Proxy) Listen(node string, listen Listen) (string, error) {
	g, err := newGate(listen, func(w http.ResponseWriter, r *http.Request) { p.serve(node, w, r) })
	if err != nil {
		return "", fmt.Errorf("listen for %s: %w", node, err)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gates[node] = g
	return "http://" + g.addr.String(), nil
}

// Cut is the network state of a node's connections to the proxy.
type Cut string

const (
	// Open leaves the connections undisturbed.
	Open Cut = "open"
	// Refused resets existing connections and refuses new ones.
	Refused Cut = "refused"
	// Silent blocks all traffic in both directions without reporting an error, like an unplugged cable. Data in transit
	// is delivered once the state returns to Open. New connections succeed but get no response.
	Silent Cut = "silent"
)

// Cut cuts a node off from the server, or reconnects it.
func (p *Proxy) Cut(node string, how Cut) error {
	p.mu.Lock()
	g := p.gates[node]
	p.mu.Unlock()
	if g == nil {
		return fmt.Errorf("cut %s: it has no address", node)
	}
	if err := g.set(how); err != nil {
		return fmt.Errorf("cut %s: %w", node, err)
	}
	return nil
}

// Close closes all listeners and connections.
func (p *Proxy) Close() error {
	p.cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	var all error
	for _, g := range p.gates {
		all = errors.Join(all, g.close())
	}
	return all
}

// matchRule returns the rule that applies to a call, and the call's delay.
func (p *Proxy) matchRule(c *call) (_ *Rule, delay time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.seen.Record {
		delay = p.opts.Latency.at(p.dice.Float64())
	}
	for _, l := range p.rules {
		if l.applies(c, p.dice.Float64()) {
			return &l.Rule, delay + l.Delay.at(p.dice.Float64())
		}
	}
	return &Rule{}, delay
}

// idle waits for d, or until the client disconnects or the proxy is closed.
func (p *Proxy) idle(ctx context.Context, d time.Duration) {
	if d <= 0 {
		return
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	case <-p.ctx.Done():
	}
}
