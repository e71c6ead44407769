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
	// Fault injection is suspended once every quietEvery, for quietPauses times the mean pause between faults. This
	// gives long operations a chance to finish and nodes a chance to go idle.
	quietEvery  = 45 * time.Second
	quietPauses = 4
	// settleTimeout is how long all jobs may take to finish after the last fault.
	settleTimeout = 3 * time.Minute
	// waitingFaults is the maximum number of faults queued for injection. The queue is discarded if none of them can be
	// injected within turnTimeout.
	waitingFaults = 8
	turnTimeout   = time.Minute
	// sampleEvery is the interval between samples of the nodes' memory usage.
	sampleEvery = 5 * time.Second
)

// storeLatency is the typical latency of an S3 request within one region.
var storeLatency = proxy.Delay{Min: 30 * time.Millisecond, Max: 100 * time.Millisecond}

// MixOptions configures a chaos run. Zero values select the defaults.
type MixOptions struct {
	Binary string
	// OldBinary is the binary of an earlier release that the nodes run initially, or "" for none.
	OldBinary string
	// Folder is where all output is written, including the history.
	Folder string
	Nodes  int
	// Store is "dir", "mixed" (state in a folder, results also in S3), "s3", or "memory". "memory"
	// is like "s3", but uses an in-process server, which needs fewer resources. "postgres" is like
	// "mixed", with the state in PostgreSQL.
	Store string
	// NearStore makes a state store in S3 respond immediately instead of after Latency.
	NearStore bool
	Latency   proxy.Delay
	// Seed makes the harness's random choices repeatable. Node behavior is not deterministic, so the set of running
	// nodes may still differ between runs.
	Seed uint64
	// Duration is how long faults are injected; Pause is the mean time between two faults.
	Duration, Pause time.Duration
	// Brevity skews fault durations toward short ones. A value of 1 gives a uniform distribution.
	Brevity float64
	// Overlap is the maximum number of faults that may be active at the same time.
	Overlap int
	// Faults stops the run after this many faults, even before Duration elapses; 0 means no limit.
	Faults int
	// Transfers is the number of unfinished transfers to maintain. Size is the largest content
	// size, in bytes. Rate is an origin's rate per connection, in bytes per second.
	Transfers  int
	Size, Rate int64
	// OriginConnections and OriginRate (requests per second) are the host limits that simulated nodes apply to the
	// origin. Either both are set or both are 0.
	OriginConnections, OriginRate int
	// PartSize is the part size of transfers, in bytes. Transfers to S3 use at least 5 MiB.
	PartSize int64
	// Objects is the percentage of downloads that go to S3 rather than to files, if the run uses S3.
	Objects int
	// Driver runs the nodes. If it is nil, network namespaces are used where available, and
	// loopback otherwise.
	Driver nodes.Driver `json:"-"`
	// Scenario restricts the faults and the load; the zero value selects everything.
	Scenario Scenario
	// Without lists the fault kinds to exclude.
	Without []string
	// Permanent selects a final fault that is never repaired. It is a fault kind, [AnyPermanent], or "" for none.
	Permanent string
	// Everywhere is the kind of a fault to inject into all nodes for ten minutes after the other faults, or "" for
	// none.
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

// hasTeams reports whether the workload includes multiple namespaces and syncs.
func (o MixOptions) hasTeams() bool { return o.Scenario.Load == "" }

// mix is a chaos run, which injects random faults into a cluster under a mixed workload.
type mix struct {
	opts MixOptions
	rec  *history.Recorder
	c    *nodes.Cluster
	// http is a client for the harness's servers that bypasses fault injection. s3 is the URL of the S3 server.
	http       *http.Client
	s3         string
	links      nodes.Links       // nil if nodes cannot be partitioned
	machines   nodes.Machines    // nil if machine faults are unsupported
	simulation *nodes.Simulation // nil if nodes are real processes
	proxy      *proxy.Proxy      // nil if the run does not use S3
	database   *mixDatabase      // nil unless the state is in PostgreSQL
	replica    *mixReplica       // nil unless the scenario has rollbacks
	origin     *servers.Origin
	far        *mixFar
	hooks      *servers.Receiver
	results    mixResults
	load       *mixLoad
	closers    []func()
	began      time.Time
	// sides maps host:port to the handlers for the origin server, the upload server and the webhook receiver. forwards
	// maps node numbers to their HTTP proxies.
	sides    map[string]http.Handler
	forwards map[int]*servers.ForwardProxy
	// direct lists the S3 addresses, which nodes reach without an HTTP proxy.
	direct []string

	// guest is an extra node that temporarily joins the cluster. calls is n if the last kill triggered by a store
	// request happened at the node's nth request. Both are used only by the goroutine that chooses faults.
	guest *nodes.Node
	calls int
	// rollingOut is the binary that nodes are being upgraded to. Only the goroutine that chooses
	// faults uses it.
	rollingOut string
	// fragile is a counter for numbering the non-resumable jobs in the maintenance scenario.
	fragile atomic.Int64
	// crippled is set if the run ends with a permanent fault, just before that fault is injected. target, if not nil,
	// is the node that the fault affects.
	crippled bool
	target   *nodes.Node

	mu    sync.Mutex // guards the fields below
	rules []*proxy.Rule
	// ruleEnded is the time at which a proxy fault rule was last removed.
	ruleEnded time.Duration
	// held is the set of nodes reserved for a fault.
	held map[*nodes.Node]bool
	// active is the number of faults in progress that count toward the Overlap limit.
	active int
	// faults counts the faults by kind. kills counts the processes that were killed.
	faults map[string]int
	kills  int
	// failed is the error that aborts the run.
	failed error
}

// RunMix runs a chaos test to completion. It returns an error if the run was aborted; violated guarantees are listed in
// the report.
func RunMix(ctx context.Context, opts MixOptions) (MixReport, error) {
	opts = opts.withDefaults()
	m := &mix{opts: opts, held: map[*nodes.Node]bool{}, faults: map[string]int{}, rollingOut: opts.Binary}
	m.calls = int((opts.Seed - 1) * 7 % mostCalls) // vary the start so that short runs jointly cover all calls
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
		// Undo the permanent fault only if all jobs have finished. Otherwise the repaired node could finish them and
		// hide the fact that the other nodes did not.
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

// fault returns the error that aborted the run, if any.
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

// injectFaults injects faults until the run's duration or fault limit is reached, and then undoes them.
func (m *mix) injectFaults(ctx context.Context) error {
	dice := mathrand.New(mathrand.NewPCG(m.opts.Seed, 10))
	table := m.able()
	if len(table) == 0 {
		return fmt.Errorf("no fault of %q can be made here", m.opts.Scenario.Name)
	}
	// Faults that are still active are undone when the duration elapses.
	lasting, end := context.WithTimeout(ctx, m.opts.Duration)
	defer end()
	var going sync.WaitGroup
	calm := quietEvery
	// The first fault is a kill, so that even the shortest run includes one.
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

// decide waits until one of the queued fault injectors is able to run, and returns its planned fault and the rest of
// the queue. Choosing a different injector instead of waiting would bias the run toward mild faults, which can always
// be injected.
func (m *mix) decide(ctx context.Context, dice *mathrand.Rand, waiting []Nemesis) (*plannedFault, []Nemesis) {
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	// Give the planning attempts their own random stream. Their number varies with timing, and must not affect the
	// run's later random choices.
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

// choose picks a fault injector at random, according to their weights.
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
	return table[0] // unreachable: at < sum
}

// perform injects a fault, waits for its planned duration, and then undoes it, recording each step in the history. The
// wait ends early if the lasting context is done.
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
		_ = nodes.Idle(lasting, s.hold) // the fault is undone either way
	}
	// The fault is undone even if the run is ending.
	healing, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*nodes.StartTimeout)
	defer cancel()
	if heal != nil {
		err = errors.Join(err, heal(healing))
	}
	for _, n := range s.nodes { // another fault may have stopped the node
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

// isHeld reports whether the node is reserved by a fault injector.
func (m *mix) isHeld(n *nodes.Node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held[n]
}

// sample periodically records the nodes' memory usage.
func (m *mix) sample(ctx context.Context) {
	for nodes.Idle(ctx, sampleEvery) == nil {
		for _, n := range m.c.Live() {
			if resident, err := n.Memory(); err == nil { // fails if the node died
				m.rec.Add(history.Event{Node: n.Name, Sample: &history.Sample{Resident: resident}})
			}
		}
	}
}

// union returns the sorted union of a and b.
func union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// settle restarts stopped nodes and waits up to settleTimeout for all nodes to rejoin the cluster.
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
	for _, closer := range slices.Backward(m.closers) {
		closer()
	}
}
