package shardactor

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// shard has all transfers of one shard, and actors for those that have something to do.
type shard struct {
	cfg    *Config
	number int
	self   *actor.PID
	// scope ends with the actor.
	scope *owner.Scope
	// transfers lacks most ended transfers; see find. mayRest has the rows that may be dropped after this message.
	transfers map[string]*transferRow
	mayRest   []*transferRow
	entities  map[record.Address]*entityRow
	// actors has the rows that have an actor, by the id of the actor.
	actors map[string]anyRow
	// lookups are requests for transfers whose records are being read, by id.
	lookups map[string][]message.Held
	// unreadable has the records that could not be read at the last attempt.
	unreadable map[record.Address]struct{}
	// recheck sends the next recheckDue through root.
	recheck *time.Timer
	root    *actor.RootContext
	// ownerCheckScheduled means that a check for ended owners is scheduled.
	ownerCheckScheduled bool
	// began is when this node acquired the shard.
	began time.Time
	// sweeping deletes expired transfers. deleting means that the last sweep has not ended.
	sweeping alarm
	deleting bool
	held     heldMembers
	waking   waking
	// spawned counts started actors, so that their names are unique.
	spawned int
	// departure is the step of a planned move. Until divertedUntil, the move waits for nothing, and until
	// balancedUntil for no batch.
	departure     departure
	divertedUntil time.Time
	balancedUntil time.Time
	// nodeStops means that the move is the shutdown of the node.
	nodeStops bool
	// deniedSlots has the transfers that were granted a slot while the shard was closed.
	deniedSlots []string
	// leaving means that the shard is being released or stopped, and starts nothing new.
	leaving bool
	// postponedStop is the request to leave, until it is passed on to the transfers; see
	// stopTransfers.
	postponedStop *message.StopAll
	// reports is the sequence number of the last report to a transfer group.
	reports uint64
}

// transferRow is a transfer of the shard. There may be very many, so fields that few of them need
// are behind pointers.
type transferRow struct {
	row
	// entry is shared with the index, so it is replaced instead of modified; see edit.
	entry *index.Entry
	// created caches the record from its creation until an actor takes it, so that the record need
	// not be read.
	created *transferactor.Created
	// interrupted is the record of a transfer that was running on its last node, until it has an actor.
	interrupted *recentRecord
	// creator waits for the completion group to accept the transfer.
	creator *creator
	// crashed is the time of the actor's last crash, or nil.
	crashed *time.Time
	// report cancels the last report to the transfer's group. It is called when there is a newer
	// report.
	report context.CancelFunc
	// followed is when a client last followed the transfer. It is shared with the actor.
	followed atomic.Pointer[time.Time]
	// expiry is the time until which the transfer is kept after its end; see due.
	expiry *record.Expiry

	// writing means that the record is being created, and requests are held.
	writing bool
	// joining means that the completion group is being asked to accept the transfer. adding means
	// that the transfer existed before it was added to the group.
	joining, adding bool
	// restarting means that the actor has crashed and is about to be restarted.
	restarting bool
	// retried means that a retry was requested, and the actor may not have handled it yet.
	retried bool
	// wakeQueued means that the transfer is in the queue of transfers to wake.
	wakeQueued bool
	// purged means that the record is deleted. The row is removed when the actor has ended.
	purged bool
	// unverified means that the entry is from a summary that may be outdated, so the transfer gets
	// no actor until its record has been read.
	unverified bool
}

func (t *transferRow) id() string { return t.entry.ID }

func (t *transferRow) address() record.Address { return record.TransferAt(t.entry.ID) }

// needsRead reports whether the record must be read before the transfer may handle a request.
func (t *transferRow) needsRead() bool {
	return t.unverified || (t.pid == nil && record.IsUnreadable(t.fault))
}

// edit returns a copy of the entry that may be changed until the index gets it.
func (t *transferRow) edit() *index.Entry {
	t.entry = new(*t.entry)
	return t.entry
}

// creator is the request that created a transfer, and its response.
type creator struct {
	to     *actor.PID
	answer *message.Result
	rec    *record.Transfer
	// refused is why the completion group has refused the transfer.
	refused *errcode.Error
}

// New returns the producer of a shard's actor.
func New(cfg *Config, number int) actor.Producer {
	return func() actor.Actor {
		return &shard{
			cfg:        cfg,
			number:     number,
			transfers:  map[string]*transferRow{},
			entities:   map[record.Address]*entityRow{},
			actors:     map[string]anyRow{},
			lookups:    map[string][]message.Held{},
			unreadable: map[record.Address]struct{}{},
			began:      time.Now(),
		}
	}
}

func (s *shard) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		s.onStarted(ctx)
	case *actor.Stopping, *actor.Restarting:
		s.onStopping(ctx)
	case *actor.Stopped:
		s.onStopped(ctx)
	case *actor.Terminated:
		s.onTerminated(ctx, msg)
	case *message.Create:
		s.onCreate(ctx, msg)
	case *message.Command:
		s.onRequest(ctx, msg)
	case *message.Get:
		s.onGet(ctx, msg)
	case *askWriter:
		s.onWriterAsked(ctx, msg)
	case *recordWritten:
		s.onWritten(ctx, msg)
	case *admission.Granted:
		s.onGranted(ctx, msg)
	case *admission.ConnectionsChanged:
		s.toRunning(ctx, msg.ID, msg)
	case *admission.Preempt:
		s.toRunning(ctx, msg.ID, msg)
	case *admission.HostAbandoned:
		s.toRunning(ctx, msg.ID, msg)
	case *admission.Broken:
		s.onBroken(ctx, msg)
	case *MayMove:
		s.onMayMove(ctx, msg)
	case *transferactor.Changed:
		s.onChanged(ctx, msg)
	case *message.Answer:
		ctx.Send(msg.To, msg.Result)
	case *transferactor.RetryRefused:
		if t, ok := s.transfers[msg.ID]; ok {
			t.retried = false
		}
	case *transferactor.Idle:
		s.onIdle(ctx, msg)
	case *transferactor.RunEnded:
		auditLater(ctx, msg)
	case *transferactor.Lost:
		s.onLost(ctx, msg)
	case *transferactor.Released:
		s.onReleased(ctx, msg)
	case *message.LinksChanged:
		s.onLinksChanged(ctx)
	case *message.KeysChanged:
		s.forgetShown()
		s.readUnreadable(ctx)
	case *message.StopAll:
		s.onStopAll(ctx, msg)
	default:
		if !s.receiveEntities(ctx) && !s.receiveMembers(ctx) && !s.receiveUpkeep(ctx) && !s.receiveDeparture(ctx) {
			s.receiveRecords(ctx)
		}
	}
	s.dropResting()
}

func (s *shard) onStarted(ctx actor.Context) {
	s.self = ctx.Self()
	s.root = ctx.ActorSystem().Root
	s.scope = s.cfg.NewScope()
}

// onStopping responds to all requests, and withdraws the requests for slots. The shard gets messages
// until its actors have ended, and nothing would stop an actor that it started for one of them.
func (s *shard) onStopping(ctx actor.Context) {
	s.leaving = true
	s.scope.Stop()
	s.releaseAll(ctx)
	for _, t := range s.transfers {
		for _, h := range t.release() {
			s.refuse(ctx, t, h.Message, h.Sender)
		}
		if t.creator != nil {
			ctx.Send(t.creator.to, &message.Result{Err: record.OutcomeUnknown(t.entry.ID)})
		}
	}
	for _, r := range s.entities {
		for _, h := range r.release() {
			owner.Refuse(ctx, h.Sender, record.NotHere(r.at.ID))
		}
	}
	s.refuseLookups(ctx)
	s.forgetUnreadable()
}

// onStopped ends the requests for slots, the timers and the metrics, including those that the last
// messages have caused.
func (s *shard) onStopped(ctx actor.Context) {
	s.releaseAll(ctx)
	s.sweeping.stop()
	s.waking.next.stop()
	s.waking.timeout.stop()
	for _, t := range s.transfers {
		s.takeCachedRecord(t)
	}
	for _, r := range s.entities {
		r.schedule(ctx, time.Time{})
		s.stopMonitoring(r)
	}
}

func (s *shard) releaseAll(ctx actor.Context) {
	ctx.Send(s.cfg.Admission, &admission.ReleaseAll{ReplyTo: ctx.Self(), IDs: slices.Collect(maps.Keys(s.transfers))})
}

// activate starts the transfer's actor, and passes it the request, if any. A newly created record
// is handed to the actor.
func (s *shard) activate(ctx actor.Context, t *transferRow, request *message.Held) {
	if !s.mayStart(&t.row) {
		return
	}
	t.restarting = false
	start := transferactor.Start{
		ID:          t.entry.ID,
		Reports:     ctx.Self(),
		Given:       s.takeCachedRecord(t),
		Interrupted: t.interrupted != nil,
		Gained:      s.began,
		Followed:    &t.followed,
		First:       request,
	}
	start.Read = t.takeRecent()
	s.spawn(ctx, t, record.KindTransfer, func() actor.Actor {
		a := transferactor.New(&s.cfg.Config, start)
		start.Recovered = true // any further actor follows a crash
		start.Given = nil
		start.Read = nil
		start.First = nil
		return a
	})
}

// deliver passes a request to the transfer's actor, starting the actor if necessary.
func (s *shard) deliver(ctx actor.Context, t *transferRow, msg any, sender *actor.PID) {
	if _, granted := msg.(*admission.Granted); granted && s.isClosed() { // the next owner requests a slot again
		s.deniedSlots = append(s.deniedSlots, t.id())
		s.refuse(ctx, t, msg, sender)
		return
	}
	t.retried = t.retried || isRetry(msg)
	if t.writing || t.stopping {
		t.hold(msg, sender)
		return
	}
	if t.pid != nil {
		t.send(ctx, msg, sender)
		return
	}
	s.activate(ctx, t, &message.Held{Message: msg, Sender: sender})
	if t.pid == nil {
		t.retried = false
		s.refuse(ctx, t, msg, sender)
	}
}

// refuse responds to a message that cannot be delivered. If the message grants a slot, the slot is
// released.
func (s *shard) refuse(ctx actor.Context, t *transferRow, msg any, sender *actor.PID) {
	if _, ok := msg.(*admission.Granted); ok {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: t.entry.ID})
	}
	owner.Refuse(ctx, sender, s.refusal(t))
}

func (s *shard) onRequest(ctx actor.Context, msg message.ForTransfer) {
	t, ok := s.known(msg.TransferID())
	if !ok {
		s.lookUp(ctx, msg.TransferID(), msg, ctx.Sender())
		return
	}
	s.deliver(ctx, t, msg, ctx.Sender())
}

func (s *shard) onGranted(ctx actor.Context, msg *admission.Granted) {
	t, ok := s.transfers[msg.ID]
	if !ok || s.leaving || !t.isUsable() || (t.entry.Group() != "" && !t.entry.Turn) {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: msg.ID})
		return
	}
	s.deliver(ctx, t, msg, nil)
}

// onBroken passes the message on, also to a transfer whose actor has stopped until its next attempt.
func (s *shard) onBroken(ctx actor.Context, msg *admission.Broken) {
	if t, ok := s.transfers[msg.ID]; ok && !s.leaving && t.isUsable() {
		s.deliver(ctx, t, msg, nil)
	}
}

// toRunning passes a message from admission to a transfer that has a slot.
func (s *shard) toRunning(ctx actor.Context, id string, msg any) {
	t, ok := s.transfers[id]
	if ok && (t.isActive() || len(t.held) > 0) { // the grant may be held
		s.deliver(ctx, t, msg, nil)
	}
}

func (s *shard) onChanged(ctx actor.Context, msg *transferactor.Changed) {
	t, ok := s.transfers[msg.State.Spec.ID]
	if !ok {
		return
	}
	before := t.entry
	t.entry = new(index.EntryOf(msg.State))
	t.retried = t.retried && t.entry.Terminal()
	switch {
	case before.CompletionGroup() == t.entry.CompletionGroup():
		t.entry.Joined = t.entry.Joined || before.Joined
	case t.entry.CompletionGroup() != "":
		t.entry.Joined = false
		t.adding = true
	}
	// A running transfer that moves to a different group keeps its turn, and so keeps running,
	// until the new group revokes the turn.
	t.entry.Turn = before.Turn
	if before.Group() != t.entry.Group() {
		t.entry.Turn = t.entry.Group() != "" && t.entry.Runs()
	}
	s.cfg.Index.Put(t.entry)
	s.reportToSets(ctx, before, t)
	s.scheduleExpiry(ctx, t)
	s.scheduleWake(ctx, t)
	if t.entry.Runs() {
		s.endWake(ctx, t)
	}
}

// reportToSets reports changes of a transfer to its groups.
func (s *shard) reportToSets(ctx actor.Context, before *index.Entry, t *transferRow) {
	ended := t.entry.Terminal() && !before.Terminal()
	revived := before.Terminal() && !t.entry.Terminal()
	if ended && t.entry.CompletionGroup() != "" {
		s.cfg.Completions.Reached(groups.PointMemberRecorded)
	}
	if t.entry.CompletionGroup() != "" && (ended || (revived && before.CompletionGroup() == t.entry.CompletionGroup())) {
		s.reportToCompletion(t.entry.CompletionGroup(), t.entry.ID, t.entry.Phase())
	}
	if before.Group() != t.entry.Group() && before.Group() != "" {
		s.leaveGroup(ctx, t, *before)
	}
	s.joinIfNeeded(ctx, t)
	if t.entry.WantsSlot == t.entry.Turn {
		s.reportToGroup(ctx, t)
	}
}

// onIdle stops an idle actor, unless it got another request.
func (s *shard) onIdle(ctx actor.Context, msg *transferactor.Idle) {
	t, ok := s.transfers[msg.ID]
	if ok && t.entry.Turn && !t.entry.WantsSlot {
		// Report to the group only now, when all of the transfer's work in flight has ended.
		s.reportToGroup(ctx, t)
	}
	if !ok || !t.isIdle(ctx, msg.LastSeen) {
		return
	}
	if t.entry.Terminal() {
		t.crashes = 0
	}
	if s.summarize(t, msg.EndedVersion) {
		s.cfg.Index.Put(t.entry)
	}
	t.retried = false
	t.stop(ctx)
	s.endWake(ctx, t)
}

// onLost stops an actor that cannot continue. If its record is invalid, the transfer is shown as
// failed; if another node owns the record, the record is checked again later.
func (s *shard) onLost(ctx actor.Context, msg *transferactor.Lost) {
	t, ok := s.transfers[msg.ID]
	if !ok || t.pid == nil {
		return
	}
	ctx.Send(s.cfg.Admission, &admission.Release{ID: msg.ID})
	t.poison(ctx)
	if msg.Err.Code == errcode.NotOwner {
		s.rereadLater(ctx, t)
		return
	}
	t.fault = msg.Err
	s.noteFault(msg.ID, t.fault)
	t.edit().Fail(msg.Err.Code)
	s.cfg.Index.Put(t.entry)
	s.cfg.Publish(msg.ID, unusable(t))
	if msg.Err.Code == errcode.NotFound { // its id can be used again
		t.purged = true
		s.cfg.Index.Remove(t.entry)
	}
}

// transferEnded handles the end of a transfer's actor, and the requests that have waited for it.
func (s *shard) transferEnded(ctx actor.Context, t *transferRow, waiting []message.Held) {
	t.retried = false
	// A transfer that ends while it waits has not withdrawn its request, and releaseAll will not find its row.
	// See TestCanceledTransferWithdrawsItsRequest.
	if t.purged || (t.entry.Terminal() && t.entry.Phase() != transfer.PhaseCompleted) {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: t.id()})
	}
	if t.purged {
		s.forget(ctx, t, waiting)
		return
	}
	s.restartIfStranded(ctx, t)
	for _, h := range waiting {
		s.deliver(ctx, t, h.Message, h.Sender)
	}
	s.mayRest = append(s.mayRest, t)
}
