package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	mathrand "math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
	"godwit/chaos/servers"
)

const (
	mib = 1 << 20
	// After each quietEvery, quietPauses pauses pass without a fault, so that the run can observe
	// long operations finishing and nodes being idle.
	quietEvery  = 45 * time.Second
	quietPauses = 4
	// settleTimeout limits how long all work may take to end after the last fault.
	settleTimeout = 3 * time.Minute
	// waitingFaults is how many faults may wait for others to make room. turnTimeout is how long
	// none of them may be possible before they are given up.
	waitingFaults = 8
	turnTimeout   = time.Minute
	// sampleEvery is the interval between samples of the nodes.
	sampleEvery = 5 * time.Second
)

// storeLatency is how long a request to S3 takes in the same region.
var storeLatency = proxy.Delay{Min: 30 * time.Millisecond, Max: 100 * time.Millisecond}

// MixOptions configures a mix. Zero values select the defaults.
type MixOptions struct {
	Binary string
	// OldBinary is an earlier release that the nodes start with, "" for none.
	OldBinary string
	// Folder receives all output, including the history.
	Folder string
	Nodes  int
	// Store is "dir", "mixed" (state in a folder, results also in S3), "s3", or "memory". "memory"
	// is like "s3", but uses an in-process server, which needs fewer resources. "postgres" is like
	// "mixed", with the state in PostgreSQL.
	Store string
	// NearStore makes a state store in S3 respond immediately instead of after Latency.
	NearStore bool
	Latency   proxy.Delay
	// Seed makes the harness's decisions repeatable. It does not control the nodes' behavior, so
	// different nodes may be running when a decision is made.
	Seed uint64
	// Duration is how long faults are injected; Pause is the mean time between two faults.
	Duration, Pause time.Duration
	// Brevity is how much more often faults are short than long. With 1 all durations are equally likely.
	Brevity float64
	// Overlap is how many lasting faults may be in place at a time.
	Overlap int
	// Faults ends the run before Duration after this many faults; 0 means no limit.
	Faults int
	// Transfers is the number of unfinished transfers to maintain. Size is the largest content
	// size, in bytes. Rate is an origin's rate per connection, in bytes per second.
	Transfers  int
	Size, Rate int64
	// OriginConnections and OriginRate, per second, are limits for the origin in the settings of simulated nodes.
	// Both or neither are 0.
	OriginConnections, OriginRate int
	// PartSize is the part size of transfers, in bytes. Those to S3 have at least 5 MiB.
	PartSize int64
	// Objects is the percentage of downloads that go to S3, if there is one, rather than to files.
	Objects int
	// Driver runs the nodes. If it is nil, network namespaces are used where available, and
	// loopback otherwise.
	Driver nodes.Driver `json:"-"`
	// Scenario restricts the faults and the load; the zero value selects everything.
	Scenario Scenario
	// Without has kinds of faults that are left out.
	Without []string
	// Permanent is the kind of a last fault that never heals, [AnyPermanent], or "" for none.
	Permanent string
	// Everywhere is the kind of a fault that all nodes have for ten minutes after the other faults, or "".
	Everywhere string
	// Secured gives each node a certificate and an HTTP proxy. It is implied if another option names a fault
	// that needs them.
	Secured bool
	Logf    func(format string, args ...any) `json:"-"`
}

func (o MixOptions) withDefaults() MixOptions {
	o.Duration = cmp.Or(o.Duration, 2*time.Minute)
	o.Pause = cmp.Or(o.Pause, 4*time.Second)
	o.Brevity = cmp.Or(o.Brevity, 2)
	o.Overlap = cmp.Or(o.Overlap, 2)
	o.Nodes = cmp.Or(o.Nodes, o.Scenario.Nodes, 3)
	o.Store = cmp.Or(o.Store, o.Scenario.Store, "s3")
	o.Transfers = cmp.Or(o.Transfers, 24)
	o.Size = cmp.Or(o.Size, 16*mib)
	o.Rate = cmp.Or(o.Rate, 2*mib)
	o.PartSize = cmp.Or(o.PartSize, mixPart)
	o.Objects = cmp.Or(o.Objects, 50)
	o.Latency = cmp.Or(o.Latency, storeLatency)
	for _, n := range slices.Concat(brokenNemeses, ordinaryNemeses) {
		named := n.Kind == o.Permanent || n.Kind == o.Everywhere || (len(o.Scenario.Kinds) > 0 && o.Scenario.has(n.Kind))
		if named && n.Needs&needSecured != 0 {
			o.Secured = true
		}
	}
	if o.Logf == nil {
		o.Logf = func(string, ...any) {}
	}
	return o
}

// hasTeams reports whether the load has namespaces and syncs.
func (o MixOptions) hasTeams() bool { return o.Scenario.Load == "" }

// mix is a run in which random nemeses inject faults into a cluster under all kinds of load.
type mix struct {
	opts MixOptions
	rec  *history.Recorder
	c    *nodes.Cluster
	// http reaches the servers of the harness, including the S3 server at the URL s3, without faults.
	http       *http.Client
	s3         string
	links      nodes.Links       // nil where nodes cannot be held apart
	machines   nodes.Machines    // nil where their parts cannot be broken
	simulation *nodes.Simulation // nil where nodes are processes
	proxy      *proxy.Proxy      // nil where there is no S3
	database   *mixDatabase      // nil unless the state is in PostgreSQL
	replica    *mixReplica       // nil unless the scenario has rollbacks
	origin     *servers.Origin
	far        *mixFar
	hooks      *servers.Receiver
	results    mixResults
	load       *mixLoad
	closers    []func()
	began      time.Time
	// sides has origin, far and hooks by host:port. forwards has the HTTP proxy of each node, by number.
	sides    map[string]http.Handler
	forwards map[int]*servers.ForwardProxy
	// direct has the addresses of S3, which nodes reach without those proxies.
	direct []string

	// guest is an extra node that joins the cluster and leaves it again. calls is the number of the
	// store call at which a node was last killed. Only the goroutine that chooses faults uses these
	// fields.
	guest *nodes.Node
	calls int
	// rollingOut is the binary that nodes are being upgraded to. Only the goroutine that chooses
	// faults uses it.
	rollingOut string
	// fragile counts the work of maintenance days.
	fragile atomic.Int64
	// crippled is set before the permanent fault begins. That fault strikes target, unless it is nil.
	crippled bool
	target   *nodes.Node

	mu    sync.Mutex // guards what follows
	rules []*proxy.Rule
	// ruleEnded is when a rule was last removed.
	ruleEnded time.Duration
	// held has the nodes that a nemesis has reserved.
	held map[*nodes.Node]bool
	// active is how many lasting faults are under way.
	active int
	// faults counts the faults by kind. kills counts the processes that were killed.
	faults map[string]int
	kills  int
	// failed is the error that aborts the run.
	failed error
}

// RunMix runs a mix to its end. It returns an error if the run had to be aborted; broken promises
// are in the report.
func RunMix(ctx context.Context, opts MixOptions) (MixReport, error) {
	opts = opts.withDefaults()
	m := &mix{opts: opts, held: map[*nodes.Node]bool{}, faults: map[string]int{}, rollingOut: opts.Binary}
	m.calls = int((opts.Seed - 1) * 7 % mostCalls) // short runs reach all calls together
	defer m.close()
	if err := m.prepare(ctx); err != nil {
		return MixReport{}, err
	}
	permanent, err := m.permanent()
	if err != nil {
		return MixReport{}, err
	}
	working, stop := context.WithCancel(ctx)
	defer stop()
	var workers sync.WaitGroup
	for _, work := range []func(context.Context){m.load.run, m.load.watch, m.load.probe, m.load.resubmit, m.sample} {
		workers.Go(func() { work(working) })
	}
	m.began = time.Now()
	if err = m.injectFaults(ctx); err == nil {
		err = m.settle(ctx)
	}
	if err == nil && opts.Everywhere != "" {
		err = m.breakAll(ctx)
	}
	heal := func() {}
	if err == nil && len(permanent) > 0 {
		heal = m.cripple(ctx, permanent)
	}
	defer heal()
	m.opts.Logf("%d faults are over, transfers finish", m.total())
	m.load.stop()
	if err == nil {
		waiting, cancel := context.WithTimeout(ctx, settleTimeout)
		defer cancel()
		m.load.await(waiting)
		// Work that has not ended is judged before the repair, which would let it end.
		if m.crippled && waiting.Err() == nil {
			heal()
			m.awaitReturn(ctx)
		}
	}
	if err == nil && !m.crippled {
		err = m.straggle(ctx)
	}
	stop()
	workers.Wait()
	if err != nil {
		return MixReport{}, errors.Join(err, m.fault())
	}
	m.load.lastLooks(ctx)
	heal()
	m.sweep(ctx)
	report, err := m.judge()
	return report, errors.Join(err, m.fault())
}

// fault returns the error that stopped a nemesis or the load.
func (m *mix) fault() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.failed
}

// fail records the first error that aborts the run.
func (m *mix) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failed == nil {
		m.failed = err
	}
}

func (m *mix) total() (n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, count := range m.faults {
		n += count
	}
	return n
}

// injectFaults injects faults until the time is over, and then undoes them.
func (m *mix) injectFaults(ctx context.Context) error {
	dice := mathrand.New(mathrand.NewPCG(m.opts.Seed, 10))
	table := m.able()
	if len(table) == 0 {
		return fmt.Errorf("no fault of %q can be made here", m.opts.Scenario.Name)
	}
	// Lasting faults are undone when the time is over.
	lasting, end := context.WithTimeout(ctx, m.opts.Duration)
	defer end()
	var going sync.WaitGroup
	calm := quietEvery
	// The first fault is a kill, so that even the shortest mix has one.
	waiting := slices.DeleteFunc(slices.Clone(table), func(n Nemesis) bool { return n.Kind != history.FaultKill })
	left := cmp.Or(m.opts.Faults, math.MaxInt)
	for left > 0 && time.Since(m.began) < m.opts.Duration && m.fault() == nil {
		pause := time.Duration(float64(m.opts.Pause) * (0.4 + 1.2*dice.Float64()))
		if time.Since(m.began) > calm {
			going.Wait()
			m.opts.Logf("a quiet phase, %d faults so far", m.total())
			pause = quietPauses * m.opts.Pause
			calm = time.Since(m.began) + pause + quietEvery
		}
		if nodes.Idle(lasting, pause) != nil {
			going.Wait()
			return errors.Join(context.Cause(ctx), m.fault())
		}
		for len(waiting) < min(waitingFaults, left) {
			waiting = append(waiting, choose(dice, table))
		}
		var s *plannedFault
		if s, waiting = m.decide(lasting, dice, waiting); s == nil {
			continue
		}
		left--
		if !s.ordinary {
			going.Go(func() { m.perform(ctx, lasting, s) })
			continue
		}
		going.Wait()
		if err := m.spendDay(ctx, s); err != nil {
			m.fail(fmt.Errorf("%s: %w", s.kind, err))
		}
		calm = time.Since(m.began) + quietEvery
	}
	going.Wait()
	return m.fault()
}

// decide waits until one of the nemeses can strike, and returns its plan and the other nemeses. To
// choose others instead would favor the mildest faults, which are always possible.
func (m *mix) decide(ctx context.Context, dice *mathrand.Rand, waiting []Nemesis) (*plannedFault, []Nemesis) {
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	// The number of attempts must not change the later decisions.
	own := dice.Uint64()
	for attempt := uint64(0); ; attempt++ {
		for i, n := range waiting {
			if s := n.Plan(m, mathrand.New(mathrand.NewPCG(own, attempt))); s != nil {
				s.kind = n.Kind
				return s, slices.Delete(waiting, i, i+1)
			}
		}
		if nodes.Idle(ctx, 10*nodes.Glance) != nil {
			return nil, nil
		}
	}
}

// choose returns a random nemesis, chosen by weight.
func choose(dice *mathrand.Rand, table []Nemesis) Nemesis {
	sum := 0
	for _, n := range table {
		sum += n.Weight
	}
	at := dice.IntN(sum)
	for _, n := range table {
		at -= n.Weight
		if at < 0 {
			return n
		}
	}
	return table[0] // never: at is below the sum
}

// perform injects a fault, keeps it in place for its planned time or until the context lasting
// ends, and then undoes it. It records these steps in the history.
func (m *mix) perform(ctx, lasting context.Context, s *plannedFault) {
	overlaps := 1
	if s.side {
		overlaps = 0
	}
	m.mu.Lock()
	m.active += overlaps
	m.mu.Unlock()
	e := history.Event{
		At:    m.rec.Now(),
		Fault: &history.Fault{Kind: s.kind, Detail: s.detail, Graceful: s.graceful, Afresh: s.afresh, Permanent: s.permanent},
	}
	for _, n := range s.nodes {
		e.Fault.Nodes = append(e.Fault.Nodes, n.Name)
	}
	struck := m.load.open()
	m.opts.Logf("%s %v %s", s.kind, e.Fault.Nodes, s.detail)
	heal, err := s.begin(ctx)
	if err == nil && s.hold > 0 {
		_ = nodes.Idle(lasting, s.hold) // healed in any case
	}
	// The fault is undone even if the run is ending.
	healing, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*nodes.StartTimeout)
	defer cancel()
	if heal != nil {
		err = errors.Join(err, heal(healing))
	}
	for _, n := range s.nodes { // something else may have ended it meanwhile
		if !s.mayEnd && n.Process().Ended() {
			err = errors.Join(err, m.revive(healing, n, false))
		}
	}
	if s.hit != nil {
		struck = s.hit()
	} else {
		struck = union(struck, m.load.open())
	}
	e.End = m.rec.Now()
	e.Fault.Affected = struck
	m.rec.Add(e)
	m.mu.Lock()
	for _, n := range s.nodes {
		delete(m.held, n)
	}
	m.active -= overlaps
	m.faults[s.kind]++
	m.mu.Unlock()
	if err != nil {
		m.fail(fmt.Errorf("%s of %v: %w", s.kind, e.Fault.Nodes, err))
	}
}

// isHeld reports whether a nemesis has reserved the node.
func (m *mix) isHeld(n *nodes.Node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held[n]
}

// sample notes how much memory nodes take.
func (m *mix) sample(ctx context.Context) {
	for nodes.Idle(ctx, sampleEvery) == nil {
		for _, n := range m.c.Live() {
			if resident, err := n.Memory(); err == nil { // else it died
				m.rec.Add(history.Event{Node: n.Name, Sample: &history.Sample{Resident: resident}})
			}
		}
	}
}

// union is both lists, each entry once.
func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// settle starts the nodes that have ended, and waits up to a time limit until all are members.
func (m *mix) settle(ctx context.Context) error {
	for _, n := range m.c.Nodes() {
		if n == m.guest || n.Live() {
			continue
		}
		starting, cancel := context.WithTimeout(ctx, nodes.StartTimeout)
		err := m.revive(starting, n, false)
		cancel()
		if err != nil {
			return err
		}
	}
	waiting, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	if err := m.c.AwaitMembers(waiting); err != nil {
		m.rec.Add(history.Event{Finding: &history.Finding{Text: err.Error()}})
	}
	return nil
}

// close stops everything in reverse order.
func (m *mix) close() {
	for i := len(m.closers) - 1; i >= 0; i-- {
		m.closers[i]()
	}
}
