package transferactor

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/tracing"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/parts"
	"godwit/transfer/request"
)

const (
	// publishInterval is how often a running transfer publishes its progress.
	publishInterval = 200 * time.Millisecond
	// quietInterval is used instead of publishInterval until the server responds, because hundreds of transfers may be
	// waiting for a response at once.
	quietInterval = time.Second
)

// reporting holds the last state that was sent to watchers, the shard, the log and traces.
type reporting struct {
	lastReported outline       // the last report to the shard
	shown        shownPosition // the progress in the last view
	sendingRun   *fetch.Run    // the last upload run that started sending, as opposed to reading its source
	published    time.Time     // when progress was last published
	nextTick     *time.Timer   // publishes progress next; may be nil
	suspended    bool          // the lease was late at the last tick; shown as waiting for the state store
	// beforeEnd is the last state before the transfer finished. Watchers see it until the result is persisted,
	// because a crash could still undo the result.
	beforeEnd     *transfer.State
	unrecordedEnd *Outcome // the result, which is logged and counted once it is persisted
	spans         tracing.Spans
}

// tick triggers the next progress update.
type tick struct{}

// outline holds the fields of a transfer's state whose changes the actor reports to the shard.
type outline struct {
	status                 string
	acknowledged           bool
	wakeAt                 time.Time
	group, completionGroup string
	size                   int64
	waits, whileAttached   bool
	longRetry, overdue     bool
	far, labels            string
	destination            string
	priority               request.Priority
}

func outlineOf(s *transfer.State) outline {
	return outline{s.Phase.Status(), !s.Acknowledged.IsZero(), s.WakeAt(), s.Spec.Group, s.Spec.CompletionGroup, s.Size(), s.Waits(), s.Spec.WhileAttached, s.SharesProbes(), s.Overdue, s.Spec.Server().URL(), request.LabelText(s.Spec.Labels), s.Spec.Destination.URL(), s.Spec.Priority}
}

// visibleState returns the state to show to clients. A terminal state is hidden until it is persisted, because it would
// be lost if the node crashed.
func (t *transferActor) visibleState() *transfer.State {
	if t.reporting.beforeEnd != nil && t.state.Phase.Terminal() && t.stored.phase != t.state.Phase {
		return t.reporting.beforeEnd
	}
	return &t.state
}

// keepVisible saves the last state before the transfer finished, to be shown until the result is persisted.
func (t *transferActor) keepVisible(before *transfer.State) {
	t.reporting.beforeEnd = before
	if t.reporting.lastReported == (outline{}) {
		t.reporting.lastReported = outlineOf(t.reporting.beforeEnd) // matches the stored record
	}
}

// changed reports whether the transfer's state has changed since it was last reported to the shard. A change in size
// alone is left to the next progress tick, if one is scheduled.
func (t *transferActor) changed() bool {
	now := outlineOf(t.visibleState())
	if t.reporting.nextTick != nil {
		now.size = t.reporting.lastReported.size
	}
	return now != t.reporting.lastReported
}

// publishChange is like publish, but does not notify watchers during the first second of a run unless one needs the
// update immediately. Most small files finish within that second; the rest are published at the next progress tick.
func (t *transferActor) publishChange(ctx actor.Context) {
	running := t.visibleState().Phase.Status() == string(transfer.PhaseRunning)
	justStarted := running && t.reporting.published.IsZero() && time.Since(t.slot.granted) < quietInterval
	if justStarted && t.cfg.Postpone(t.ID) {
		t.report(ctx)
	} else {
		t.publish(ctx)
	}
}

// publish sends the current state to the shard and to watchers.
func (t *transferActor) publish(ctx actor.Context) {
	t.report(ctx)
	t.cfg.Publish(t.ID, t.view())
	t.reporting.published = time.Now()
}

// report notifies the shard of any change, and schedules the next tick.
func (t *transferActor) report(ctx actor.Context) {
	if t.changed() && !t.keepsPermit() {
		t.reporting.lastReported = outlineOf(t.visibleState())
		ctx.Send(t.args.Reports, &Changed{Entry: new(index.EntryOf(t.visibleState()))})
	}
	t.scheduleTick(ctx)
}

// scheduleTick starts the tick timer, unless it is already running or there is no progress to publish. A download that
// is waiting for its response ticks less often, so most small files finish before their first tick. That does not apply
// to uploads or to downloads with a maximum time, because only a tick detects an upload's first bytes or the timeout.
func (t *transferActor) scheduleTick(ctx actor.Context) {
	if t.reporting.nextTick != nil || !t.hasProgress() {
		return
	}
	interval := publishInterval
	if t.awaitsResponse() && !t.uploads() && t.state.Spec.MaxTime == 0 {
		interval = quietInterval
	}
	t.reporting.nextTick = t.Later(ctx, interval, &tick{})
}

// awaitsResponse reports whether the transfer is running but its server has neither responded nor accepted bytes.
func (t *transferActor) awaitsResponse() bool {
	return t.state.Phase == transfer.PhaseRunning && t.progress.firstResponse.run != t.run
}

// keepsPermit reports whether a member of a transfer group must keep its permit although it has stopped. That is the
// case while its record still shows it as running: if this node crashed, the next owner would resume it, so the group
// must not start another member yet.
func (t *transferActor) keepsPermit() bool {
	running := string(transfer.PhaseRunning)
	return t.state.Spec.Group != "" && t.stored.phase.Status() == running && t.state.Phase.Status() != running
}

// publishRecorded is called after the record is written. It notifies watchers of changes that could not be shown until
// they were persisted, such as the transfer finishing.
func (t *transferActor) publishRecorded(ctx actor.Context) {
	t.reporting.spans.Recorded()
	ended := t.state.Phase.Terminal() && t.stored.phase == t.state.Phase
	if ended {
		t.reporting.beforeEnd = nil
	}
	if ended || (!t.state.Phase.Terminal() && t.state.Dormant()) || t.changed() {
		t.publish(ctx)
	}
}

func (t *transferActor) onTick(ctx actor.Context) {
	t.reporting.nextTick = nil
	t.reporting.suspended = !t.cfg.OnDemand && t.cfg.LeaseIsLate != nil && t.cfg.LeaseIsLate()
	if t.hasProgress() {
		if t.state.FirstCheckpointDue(time.Now()) {
			_ = t.apply(ctx, transfer.Lingered{})
		}
		t.showSiblings()
		t.run.Sample()
		t.checkFlow(ctx)
		t.checkAdvance(ctx)
		t.checkLinks(ctx)
		t.reportProgress(ctx, false)
		t.publishProgress(ctx)
		t.checkOverrun(ctx)
	}
}

// showSiblings saves a running transfer whose record still says that it is queued, because the other commands list and
// count it by that record. Most small files finish before this is due.
func (t *transferActor) showSiblings() {
	due := t.state.Spec.Group != "" || time.Since(t.slot.granted) >= quietInterval
	if t.cfg.Claims.Runs != nil && t.stored.phase == transfer.PhaseQueued && due && !t.Awaits() {
		t.Queue(transfer.Persist{})
	}
}

// publishProgress publishes the state at a tick.
func (t *transferActor) publishProgress(ctx actor.Context) {
	if !t.awaitsResponse() || time.Since(t.reporting.published) >= quietInterval || t.changed() {
		t.publishChange(ctx)
	}
	t.scheduleTick(ctx)
}

// hasProgress reports whether there may be progress to publish.
func (t *transferActor) hasProgress() bool {
	return !t.state.Dormant() && !t.state.Phase.Terminal()
}

// view returns the transfer as watchers and callers see it, including progress that is not persisted yet. The view
// itself is never stored; persist writes the record.
func (t *transferActor) view() *record.View {
	known := t.visibleState()
	s := &record.View{
		State:    *known,
		Node:     t.cfg.Self.Node,
		Epoch:    t.stored.epoch,
		Sequence: t.stored.rec.Envelope.GetSequence(),
		ETag:     t.etag(),
		OnWire:   known.OnWire + t.run.OnWire(),
	}
	s.State.Gen.Ledger = known.Gen.Ledger.Clone()
	if t.putting() && t.showsOutflow() {
		s.State.Gen.Ledger = parts.Ledger{} // its only part is still in memory
	}
	s.InFlight = t.shownInFlight(&s.State)
	if why := t.claim.waitReason.Load(); why != nil && known.IsRunning() {
		s.State.WaitReason = *why
	}
	if t.reporting.suspended && known.Phase.Status() == string(transfer.PhaseRunning) {
		s.State.WaitReason = "waiting for the state store to become available"
	}
	return s
}

// showsOutflow reports whether progress is measured in bytes sent rather than bytes read. It returns false if a rate
// limit applies, because filling the buffer may then take minutes, during which nothing is sent.
func (t *transferActor) showsOutflow() bool {
	copiesLocalFiles := !t.uploads() && t.state.Spec.SendsLocalFiles()
	sends := t.reporting.sendingRun == t.run || copiesLocalFiles
	return sends && !t.run.Limited()
}

// shownPosition is the byte count that was last displayed for an attempt.
type shownPosition struct {
	attempts, restarts int
	bytes              int64
}

// shownInFlight returns the number of in-flight bytes to add to the stored bytes when displaying progress. Bytes stop
// counting as in flight shortly before the actor learns that they are stored. To keep progress from dropping during
// that gap (to 0 for a small file), it uses the last displayed position as a lower bound.
func (t *transferActor) shownInFlight(s *transfer.State) int64 {
	inFlight := t.run.InFlight()
	if t.showsOutflow() {
		read := t.visibleState().Done() + inFlight
		inFlight = max(0, min(read, t.run.Outflow.Sent())-s.Done())
	}
	sameAttempt := s.Phase.Status() == string(transfer.PhaseRunning) && t.reporting.shown.attempts == s.Attempts && t.reporting.shown.restarts == s.Restarts
	// An upload may read its content twice in one attempt, for example after a redirect.
	mayBeRereading := t.uploads() && inFlight != 0
	if sameAttempt && !mayBeRereading {
		inFlight = max(inFlight, t.reporting.shown.bytes-s.Done())
	}
	t.reporting.shown = shownPosition{s.Attempts, s.Restarts, s.Done() + inFlight}
	return inFlight
}

// performance returns a running transfer's speed and bottleneck.
func (t *transferActor) performance() fetch.BottleneckReport {
	if t.state.Phase != transfer.PhaseRunning {
		return fetch.BottleneckReport{}
	}
	most := t.run.Connections()
	if n := t.state.MaxConnections(); n > 0 && (n < most || most == 0) {
		most = n
	}
	recent := t.run.Sample()
	report := recent.Report(most, t.uploads())
	if report.Limit == fetch.Link {
		report.Link = t.slot.path.Slowest()
	}
	report.Repeats = t.run.Job.Repeats()
	if f, ok := t.io.source.(fetch.Follower); ok {
		report.Leader = f.Leader()
	}
	return report
}
