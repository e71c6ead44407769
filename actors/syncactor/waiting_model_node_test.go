package syncactor_test

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file runs the node of TestWaitingModel, and holds up its work.

// waitCause is why work waits.
type waitCause string

const (
	byOutage waitCause = "an outage"
	byCrash  waitCause = "a crash"
	byPause  waitCause = "a pause"
)

// recordingTime is enough for a node to finish a copy that has arrived, and to record that.
const recordingTime = 12 * time.Second

// waitingNode is a node with its connection to the servers.
type waitingNode struct {
	sys  *actors.System
	life *life
	// onDemand means that commands start the node, which otherwise is a service.
	onDemand bool
	latency  time.Duration
	// callsLeft counts down to the call that hangs, which is executed first if lands is set.
	callsLeft atomic.Int64
	lands     bool
	// hangs is closed when that call begins to hang, and breaks makes it fail.
	hangs, breaks chan struct{}
	// offline makes all calls fail.
	offline atomic.Bool
}

// call makes a call of the node to a server.
func (n *waitingNode) call(ctx context.Context, do func() error) error {
	lost := errcode.Errorf(errcode.Connect, "the network is down")
	systemtest.Pass(n.latency)
	if n.offline.Load() || ctx.Err() != nil {
		return lost
	}
	if n.callsLeft.Add(-1) != 0 {
		return do()
	}
	if n.lands {
		_ = do() // the reply is lost
	}
	close(n.hangs)
	select {
	case <-n.breaks:
	case <-ctx.Done():
	}
	return lost
}

// start starts the node, or its successor after a crash.
func (c *waitingCase) start() {
	l := &life{died: make(chan struct{}), around: c.call}
	l.steps.Store(never)
	local, err := file.New(file.Config{Buffers: backend.NewBufferPool(64 << 20)})
	if err != nil {
		c.Fatal(err)
	}
	from := c.from.backend(l)
	to := c.to.backend(l)
	backends := &backend.Resolver{}
	backends.Register(local.Bind, "file")
	backends.Register(func(at backend.Location, _ backend.Guard) (backend.Backend, error) {
		if strings.HasPrefix(at.URL(), c.from.url()) {
			return from, nil
		}
		return to, nil
	}, "s3", "az", "gs", "sftp", "ftp", "webdav")
	c.Config = func(cfg *actors.Config) {
		cfg.Backends = backends
		cfg.OnDemand = c.onDemand
		systemtest.RareRenewals(cfg)
	}
	c.Hook = func(storagetest.Call) storagetest.Fault {
		if _, survives := l.next(); !survives {
			return storagetest.Fault{Kind: storage.ErrUnknown}
		}
		return storagetest.Fault{}
	}
	c.life = l
	c.sys = c.Node()
}

func (c *waitingCase) must(state *syncs.State, err error) *syncs.State {
	if err != nil {
		c.fail("a request has failed: %v", err)
	}
	return state
}

func (c *waitingCase) state() *syncs.State { return c.must(c.sys.Syncs().Get(c.Context(), "s")) }

// request gives a new order, by the whole command or by the name of the sync.
func (c *waitingCase) request(byCommand bool) {
	if byCommand {
		c.must(c.sys.Syncs().Create(c.Context(), new(c.spec), true, true))
	} else {
		c.must(c.sys.Syncs().Run(c.Context(), "s", false))
	}
}

// follow waits until the work has ended, or a condition holds.
func (c *waitingCase) follow(until func(*syncs.State) bool) *syncs.State {
	for began := time.Now(); ; systemtest.Settle(c.latency + time.Since(began)/4) {
		state := c.state()
		run := state.Current()
		if run.Status.Ended() || until(state) {
			return state
		}
		if time.Since(began) > time.Hour {
			c.fail("the run remains %s: %s", run.Status, run.Reason)
		}
	}
}

// holdUp gives the order, and stops the work at a random call to a server.
func (c *waitingCase) holdUp() {
	callsPerFile := pick(c, 2, 4)
	if c.spec.RemoveSource {
		callsPerFile *= 2
	}
	calls := 1 + c.below(callsPerFile*len(c.ordered.source))
	c.tell("call %d meets %s", calls, c.cause)
	c.hangs = make(chan struct{})
	c.breaks = make(chan struct{})
	c.lands = c.chance(2)
	c.callsLeft.Store(int64(calls))
	c.request(true)
	select {
	case <-c.hangs:
	case <-time.After(time.Minute): // the work needs fewer calls
	}
	if c.chance(2) {
		c.letOtherFilesArrive()
	}
	systemtest.Settle(0)
	c.callsLeft.Store(0)
	c.offline.Store(true)
	c.waited = !c.state().Current().Status.Ended()
	switch {
	case !c.waited:
	case c.cause == byCrash:
		c.life.steps.Store(0)
		c.sys.Abandon()
	case c.cause == byPause:
		c.must(c.sys.Syncs().Pause(c.Context(), "s"))
	}
	close(c.breaks)
}

// letOtherFilesArrive lets the work proceed while one call hangs. The file of that call may have arrived already,
// but only the others can arrive now.
func (c *waitingCase) letOtherFilesArrive() {
	before := textsOf(c.to)
	systemtest.Pass(recordingTime)
	for path, text := range textsOf(c.to) {
		if text != before[path] && text == c.ordered.source[path] {
			c.recorded[path] = true
		}
	}
	systemtest.Pass(recordingTime)
	c.tell("the node has had time to record %v", c.recorded)
}

// release ends the wait. An outage first outlasts the retries.
func (c *waitingCase) release() {
	switch {
	case !c.waited:
	case c.cause == byOutage:
		state := c.follow(func(s *syncs.State) bool { return s.Outage.Err != nil })
		c.waited = !state.Current().Status.Ended()
	case c.cause == byCrash:
		c.start()
	}
	c.offline.Store(false)
	if c.waited && c.cause != byOutage {
		c.must(c.sys.Syncs().Resume(c.Context(), "s"))
	}
}

// waitingResult is how some work has ended.
type waitingResult struct {
	folders
	status syncs.Status
	// failed has the errors of the files, and attention is "" if the sync needs none.
	failed    map[string]errcode.Code
	attention errcode.Code
	// unstable has the sources that the run has left because they differ from their copies.
	unstable map[string]bool
}

func (c *waitingCase) awaitResult() waitingResult {
	state := c.follow(func(*syncs.State) bool { return false })
	run := state.Current()
	r := waitingResult{folders: c.look("at the end"), status: run.Status}
	r.failed = map[string]errcode.Code{}
	r.unstable = map[string]bool{}
	c.tell("  run %d is %s: %s %v", run.Number, run.Status, run.Reason, run.Err)
	if attention := state.Attention(run, time.Now()); attention != nil {
		c.tell("  it needs attention: %v", attention)
		r.attention = attention.Code
	}
	for entries, err := range c.sys.Syncs().Report(c.Context(), "s", run.Number, []plan.Outcome{plan.Failed, plan.Unstable}) {
		if err != nil {
			c.fail("the report has failed: %v", err)
		}
		for _, e := range entries {
			c.tell("  %s is %v: %v", e.Path, e.Outcome, e.Err)
			if e.Outcome == plan.Failed {
				r.failed[e.Path] = e.Err.Code
			} else {
				r.unstable[e.Path] = true
			}
		}
	}
	return r
}
