package syncactor_test

import (
	"context"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
	"godwit/internal/speedtest"
	"godwit/internal/webhook"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/account/accounttest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/storagetest"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// TestMoveModel empties an inbox while a partner fills it and a consumer takes the copies. Between any two
// steps of the node they may act, a user may pause or cancel, the destination may lose its files or get
// false copies, and the node may die or be stopped. The consumer of an outbox does not wait for events.
func TestMoveModel(t *testing.T) {
	t.Parallel()
	var arrivals, renamed, collected, events, deaths, stops atomic.Int64
	cases := playCases(t, func(r *randomCase) {
		c := newMoveCase(r)
		c.chooseKind()
		if !c.spec.Outbox { // an outbox takes a destroyed copy for collected
			c.allowAccidents()
		}
		c.allowStops()
		c.play()
		renamed.Add(int64(c.renamed))
		for _, a := range c.arrivals {
			if a.collected {
				collected.Add(1)
			}
		}
		arrivals.Add(int64(len(c.arrivals)))
		events.Add(int64(len(c.events)))
		deaths.Add(int64(c.Lives - 1 - c.stops))
		stops.Add(int64(c.stops))
	})
	t.Logf("%d cases with %d arrivals (%d renamed, %d collected without an event), %d events, %d deaths and %d stops",
		cases, arrivals.Load(), renamed.Load(), collected.Load(), events.Load(), deaths.Load(), stops.Load())
	lacksKind := min(renamed.Load(), collected.Load(), stops.Load()) < int64(cases/50) // about a quarter is usual
	if !t.Failed() && (arrivals.Load() < int64(cases) || 4*deaths.Load() < int64(cases) || lacksKind) {
		t.Error("too little has happened to test anything")
	}
}

// In these cases a pause cuts off the look at the attributes of a copy, which the recipient then collects.
func TestMoveModelWithPausedOutbox(t *testing.T) {
	t.Parallel()
	for _, seed := range []uint64{1443, 18931} {
		playSeed(t, seed, func(r *randomCase) {
			c := newMoveCase(r)
			c.chooseKind()
			c.play()
		})
	}
}

// The consumer takes a file after the plan. Its successor has the same size and time, and the run that copies
// it is canceled.
func TestMoveModelWithLookalikeCopy(t *testing.T) {
	t.Parallel()
	playSeed(t, 17383, func(r *randomCase) {
		r.onlyS3 = true
		newMoveCase(r).play()
	})
}

// A stop hides a write that nothing can show later: the copy has the size, time and ETag of the file that it replaces,
// and the partner has renamed its source. The content is announced once, under the new name.
func TestMoveModelWithRenamedLookalike(t *testing.T) {
	t.Parallel()
	playSeed(t, 12368, func(r *randomCase) {
		c := newMoveCase(r)
		c.chooseKind()
		c.allowAccidents()
		c.allowStops()
		c.play()
	})
}

// The entry of a reused name restores the file that was left aside, before that file's own entry looks for it.
func TestMoveModelWithRestoredFile(t *testing.T) {
	t.Parallel()
	playSeed(t, 9845, func(r *randomCase) { newMoveCase(r).play() })
	playSeed(t, 13361, func(r *randomCase) { newMoveCase(r).play() })
}

// The copy is a link to the source, and the partner uses the name again while the source is set aside.
func TestMoveModelWithLinkToSuccessor(t *testing.T) {
	t.Parallel()
	playSeed(t, 4404, func(r *randomCase) {
		c := newMoveCase(r)
		c.allowAccidents()
		c.play()
	})
}

// never is a number of steps that no life reaches.
const never = 1 << 30

// moveFaults are the circumstances of one round.
type moveFaults struct {
	// Each of these happens at one in so many steps.
	partner, consumer, lostCall, delay, user int
	// refused is the prefix of the files that cannot be removed, or "". With locked they cannot be renamed either.
	refused string
	locked  bool
}

var noMoveFaults = moveFaults{partner: never, consumer: never, lostCall: never, delay: never, user: never}

// moveCase is one inbox with its history.
type moveCase struct {
	*randomCase
	spec plan.Spec
	// names are those that the partner uses most.
	names []string
	// onDemand means that commands start the node, which otherwise is a service.
	onDemand bool
	sys      *actors.System
	life     *life
	// storeFails lets the state store lose replies.
	storeFails atomic.Bool

	// turn guards the random choices, the history and the fields below.
	turn     chan struct{}
	from, to movePlace
	faults   moveFaults
	accidents
	orderlyStops
	// source and destination have the files of both places after the last change.
	source, destination files
	// written is the file that the node writes in this step.
	written  string
	versions map[string]*fileVersion
	arrivals []*fileArrival
	events   map[string][]announcedFile
	// renamed counts the arrivals by a rename.
	renamed int
	// seen has the contents that each source had at the node's looks.
	seen map[string][]string
	// writers counts the files that are being written slowly, and request is what the user is about to do.
	writers   int
	request   chan string
	violation string
	ended     bool
}

func newMoveCase(r *randomCase) *moveCase {
	c := &moveCase{
		randomCase: r,
		onDemand:   r.chance(3),
		names:      partnerNames[:pick(r, 1, 1, 2, 4)],
		turn:       make(chan struct{}, 1),
		request:    make(chan string, 1),
		seen:       map[string][]string{},
		versions:   map[string]*fileVersion{},
		events:     map[string][]announcedFile{},
	}
	hooks := placeHooks{refuses: c.refuses, writing: func(name string) { c.written = name }}
	hooks.storing = c.damage
	hooks.looking = func(name string) { c.looked = name }
	fake := hookedS3(c.T, hooks)
	c.from = c.choosePlace("from", fake, hooks)
	c.to = c.choosePlace("to", fake, hooks)
	c.chooseSettings()
	return c
}

func (c *moveCase) choosePlace(name string, fake *s3test.Fake, hooks placeHooks) movePlace {
	kind := pick(c, "file", c.objectStore(), "sftp", "sftp", "ftp", "webdav")
	switch kind {
	case "file":
		return &moveFolder{localPlace: localPlace{c.T, c.TempDir()}, hooks: hooks}
	case "az", "gs":
		store := hookedStore{accounttest.New(kind, "bucket-"+name), hooks}
		return moveBucket{storePlace{store, "bucket-" + name, &sourceFaults{}}}
	case "s3":
		return moveBucket{bucketPlace{c.T, fake, "bucket-" + name + "/", &sourceFaults{}}}
	}
	p := &serverPlace{scheme: kind, host: name + ".example", faults: &sourceFaults{}, nodes: map[string]*serverFile{}}
	p.etags = kind == "webdav"
	p.hidesDots = kind == "webdav"
	p.keepsTimes = kind != "webdav"
	return moveServer{p, hooks}
}

func (c *moveCase) chooseSettings() {
	spec := plan.Spec{Name: "s", Task: systemtest.HookTask()}
	spec.Template = request.Spec{Source: place.EndAt(c.from.url() + inboxDir), Destination: place.EndAt(c.to.url() + arrivalDir), Retries: 2}
	spec.RemoveSource = true
	spec.StableFor = new(pick(c, 0, 0, 5*time.Second, time.Minute))
	spec.ArchiveDir = pick(c, "", "", c.from.url()+archiveDir)
	if c.chance(3) {
		spec.BackupSuffix = ".bak-{time}"
		spec.BackupDir = pick(c, "", c.to.url()+backupDir)
		spec.Task = pick(c, nil, spec.Task, spec.Task) // no consumer has to make room
	}
	if !c.onDemand && c.chance(3) {
		spec.Every = time.Minute
	}
	spec, invalid := plan.Normalize(spec)
	if invalid != nil {
		c.Fatalf("Normalize of the drawn move: %v", invalid)
	}
	c.spec = spec
	c.tell("from %s to %s, on demand %t, every %v, stable for %v, archive %q, backups %q, events %t",
		c.from.url(), c.to.url(), c.onDemand, spec.Every, *spec.StableFor, spec.ArchiveDir, spec.BackupDir+spec.BackupSuffix, spec.Task != nil)
}

// takeTurn waits until nobody else acts. A mutex would stop virtual time.
func (c *moveCase) takeTurn() (end func()) {
	c.turn <- struct{}{}
	return func() { <-c.turn }
}

// yield lets the others act during a call.
func (c *moveCase) yield(do func()) {
	<-c.turn
	defer func() { c.turn <- struct{}{} }()
	do()
}

func (c *moveCase) tell(format string, args ...any) {
	if c.violation == "" {
		c.randomCase.tell(time.Now().Format("04:05.000 ")+format, args...)
	}
}

func (c *moveCase) play() {
	defer c.takeTurn()()
	defer func() { c.ended = true }()
	for range pick(c, 1, 1, 2, 3) {
		for range 1 + c.below(2) {
			c.partnerActs()
		}
		c.round()
	}
	c.calmDown()
	if c.spec.IsFeed() {
		c.rerunFeed()
	}
	c.checkEnd()
	if c.violation != "" {
		c.fail("%s", c.violation)
	}
}

// round requests one run with faults.
func (c *moveCase) round() {
	c.faults = moveFaults{
		partner:  pick(c, never, 25, 8),
		consumer: pick(c, never, 10, 1),
		lostCall: pick(c, never, never, 15),
		delay:    pick(c, never, never, 15),
		user:     pick(c, never, never, 25),
	}
	if c.chance(5) {
		c.faults.refused = inboxDir + pick(c, "", "a", "d")
		c.faults.locked = c.chance(2)
		c.tell("removals of %s* are refused, renames too: %t", c.faults.refused, c.faults.locked)
	}
	c.chooseAccidents()
	c.chooseStops()
	c.revive()
	c.storeFails.Store(c.chance(5))
	c.life.steps.Store(int64(pick(c, never, 1+c.below(40), 1+c.below(120))))
	var paths []string
	if c.chance(4) {
		paths = c.reportedPaths()
	}
	c.run(paths)
	c.wait(pick(c, 0, 0, 3*time.Second, 70*time.Second))
}

// calmDown ends the faults, and gives the node a few runs.
func (c *moveCase) calmDown() {
	c.tell("the faults end")
	c.faults = noMoveFaults
	c.endAccidents()
	c.stopRarity = 0
	c.revive()
	for c.writers > 0 && c.violation == "" {
		c.wait(*c.spec.StableFor)
	}
	// An earlier file of the same name has to be announced and taken first.
	for attempt := 1; c.run(nil) != syncs.StatusSucceeded || len(c.waiting()) > 0; attempt++ {
		c.awaitEvents()
		if attempt == 4 {
			c.checkEnd()
			c.violate("runs fail without a fault")
			return
		}
		if c.spec.BackupSuffix == "" {
			c.consume()
		}
	}
	c.awaitEvents()
}

// awaitEvents gives the node time to repeat deliveries.
func (c *moveCase) awaitEvents() {
	c.wait(time.Second)
	for _, a := range c.arrivals {
		if a.event == "" && !a.wiped && c.spec.Task != nil {
			c.wait(2 * time.Minute)
			return
		}
	}
}

// wait lets time pass, and makes the request that a user has meanwhile.
func (c *moveCase) wait(d time.Duration) {
	var verb string
	c.yield(func() {
		select {
		case <-time.After(d):
		case verb = <-c.request:
		case <-c.life.died:
			c.sys.Abandon()
			systemtest.Pass(d)
		}
	})
	switch verb {
	case "cancel":
		c.tell("the user cancels")
		c.ask(c.sys.Syncs().Cancel)
	case "stop":
		c.stop()
	case "pause":
		c.tell("the user pauses")
		c.ask(c.sys.Syncs().Pause)
		c.wait(pick(c, 0, 3*time.Second))
	}
}

// ask makes a request to the node, and returns nil if it fails.
func (c *moveCase) ask(request func(context.Context, string) (*syncs.State, error)) (state *syncs.State) {
	if c.life.steps.Load() <= 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.Context(), 5*time.Second)
	defer cancel()
	var err error
	c.yield(func() { state, err = request(ctx, "s") })
	if err != nil {
		c.tell("the request fails: %v", err)
		return nil
	}
	return state
}

// run requests a run of the paths or of the whole inbox. The status is empty if a request has failed.
func (c *moveCase) run(paths []string) syncs.Status {
	c.tell("run %q", paths)
	before := c.waiting()
	names := map[string]int{}
	for text, v := range c.versions {
		names[text] = v.names
	}
	api := c.sys.Syncs()
	state := c.ask(api.Get)
	if state != nil && state.Paused {
		c.ask(api.Resume)
	}
	state = c.ask(func(ctx context.Context, name string) (*syncs.State, error) {
		if c.onDemand && paths == nil {
			return api.Create(ctx, new(c.spec), true, true)
		}
		return api.Run(ctx, name, false, paths...)
	})
	if state == nil {
		return ""
	}
	number := state.Requested().Number
	for began := time.Now(); state != nil && c.violation == ""; state = c.ask(api.Get) {
		switch run := state.Numbered(number); {
		case run.Status.Ended():
			c.tell("run %d is %s: %s %v", number, run.Status, run.Reason, run.Err)
			c.tellFailures(run)
			if run.Status == syncs.StatusSucceeded && paths == nil {
				c.checkSuccess(before, names)
			}
			return run.Status
		case time.Since(began) > time.Hour:
			c.violate("the run does not end: %s %s", run.Status, run.Reason)
		case state.Paused:
			c.ask(api.Resume)
		}
		c.wait(200*time.Millisecond + time.Since(began)/2)
	}
	return ""
}

func (c *moveCase) tellFailures(run *syncs.Run) {
	if run.Status != syncs.StatusIncomplete || c.faults != noMoveFaults {
		return
	}
	var failed []plan.Entry
	c.yield(func() {
		for entries := range c.sys.Syncs().Report(c.Context(), "s", run.Number, []plan.Outcome{plan.Failed}) {
			failed = append(failed, entries...)
		}
	})
	for _, e := range failed {
		c.tell("  %s: %v", e.Path, e.Err)
	}
}

func (c *moveCase) refuses(name string, renaming bool) bool {
	f := c.faults
	return f.refused != "" && strings.HasPrefix(name, f.refused) && (f.locked || !renaming)
}

// step makes a call of the node to a place. The others act first.
func (c *moveCase) step(ctx context.Context, do func() error) error {
	lost := errcode.Errorf(errcode.Connect, "the connection has broken")
	if ctx.Err() != nil {
		return lost
	}
	defer c.takeTurn()()
	if c.chance(c.faults.user) && len(c.request) == 0 {
		c.request <- pick(c, "cancel", "pause")
	}
	c.mayRequestStop(c.stopRarity)
	latency := time.Duration(1+c.below(2000)) * time.Microsecond
	if c.chance(c.faults.delay) {
		latency *= 2000
	}
	c.yield(func() {
		select {
		case <-time.After(latency):
		case <-ctx.Done():
		}
	})
	if c.ended {
		return lost
	}
	if c.chance(c.faults.partner) && len(c.versions) < 25 {
		c.partnerActs()
	}
	if c.chance(c.faults.consumer) {
		c.consume()
	}
	c.mayHaveAccident()
	c.followLinks()
	canceled := ctx.Err() != nil
	fails := canceled || c.chance(c.faults.lostCall)
	if fails && c.chance(2) {
		c.tell("a request is lost")
		c.noteLook(false)
		return lost
	}
	earlier := len(c.arrivals)
	err := do()
	c.checkStep()
	c.noteLook(!fails)
	if len(c.arrivals) > earlier {
		c.mayRequestStop(2)
	}
	if fails {
		c.tell("a reply is lost")
		if !canceled || !c.stopped {
			c.markUncertain(c.arrivals[earlier:])
		}
		return lost
	}
	return err
}

// revive starts a node unless one is alive, and postpones its death.
func (c *moveCase) revive() {
	c.storeFails.Store(false)
	switch {
	case c.life == nil:
	case c.stopped:
		c.tell("the node starts again")
		c.stopped = false
	case c.postponeDeath():
		return
	default:
		c.yield(c.sys.Abandon)
		c.tell("the node has died, and starts again")
		c.markUncertain(c.arrivals)
	}
	c.life = &life{lands: c.chance(2), died: make(chan struct{}), around: c.step}
	c.life.steps.Store(never)
	c.configure(c.life)
	c.yield(func() { c.sys = c.Node() })
	if c.Lives == 1 {
		c.ask(func(ctx context.Context, _ string) (*syncs.State, error) {
			return c.sys.Syncs().Create(ctx, new(c.spec), false, false)
		})
	}
}

// configure makes the calls of the next node to the state store, the places and the consumer steps of its life.
func (c *moveCase) configure(l *life) {
	from := c.from.backend(l)
	to := c.to.backend(l)
	backends := &backend.Resolver{}
	backends.Register(func(at backend.Location, _ backend.Guard) (backend.Backend, error) {
		if strings.HasPrefix(at.URL(), c.from.url()) {
			return from, nil
		}
		return to, nil
	}, "file", "s3", "az", "gs", "sftp", "ftp", "webdav")
	c.Config = func(cfg *actors.Config) {
		cfg.Backends = backends
		cfg.OnDemand = c.onDemand
		cfg.TaskActions.Notice = func(id string, _ time.Time, t *task.State) (webhook.Event, error) {
			return webhook.Event{ID: id, Data: []byte(t.Spec.Text)}, nil
		}
		cfg.TaskActions.Deliver = func(ctx context.Context, d webhook.Delivery) (webhook.Answer, error) {
			return c.deliver(ctx, l, d)
		}
		systemtest.RareRenewals(cfg)
	}
	random := rand.New(rand.NewPCG(c.seed, uint64(c.Lives)+1)) // the hook cannot wait for its turn
	c.Hook = func(call storagetest.Call) storagetest.Fault {
		if executed, survives := l.next(); !survives {
			return storagetest.Fault{Kind: storage.ErrUnknown, Executed: executed}
		}
		// With rare renewals, a failed release of the lease would be repeated only after minutes, and a stop would time out.
		if c.storeFails.Load() && random.IntN(15) == 0 && call.Name != systemtest.OwnLease {
			return storagetest.LostReply()
		}
		return storagetest.Fault{}
	}
}

// deliver passes an event to the consumer. Only a death interrupts that, because repeated failures would
// delay the event for hours.
func (c *moveCase) deliver(ctx context.Context, l *life, d webhook.Delivery) (webhook.Answer, error) {
	executed, survives := l.next()
	if executed {
		end := c.takeTurn()
		c.checkEvent(d)
		if c.sweeps && !c.ended {
			c.sweep()
		}
		end()
	}
	if !survives {
		<-ctx.Done()
		return webhook.Answer{}, ctx.Err()
	}
	return webhook.Answer{Status: 200}, nil
}

// A source is set aside when its name is reused and the run fails. In two cases its arrival is left to the
// next run, and in the third its copy is destroyed before the event.
func TestMoveModelWithSourceLeftAside(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, seed := range []uint64{253, 12724, 7289} {
		playSeed(t, seed, func(r *randomCase) { newMoveCase(r).play() })
	}
}
