package shardactor

import (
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

// transferRow is the shard's bookkeeping for one transfer. There may be very many, so rarely used fields are pointers.
type transferRow struct {
	row
	entry       *index.Entry              // shared with the index, so it is replaced rather than modified; see edit
	created     *transferactor.Created    // a new record, cached until an actor takes it, to save a read
	interrupted *recentRecord             // set until activation if the transfer was running on its previous node
	creator     *creator                  // the request that is waiting for the completion group to accept the transfer
	crashed     *time.Time                // when the actor last crashed, or nil
	report      *groupReport              // the last report to the transfer group, or nil
	followed    atomic.Pointer[time.Time] // when a client last watched the transfer; shared with the actor
	expiry      *record.Expiry            // when the finished transfer is deleted; see due

	writing    bool // the record is being created, and requests are stashed
	joining    bool // the completion group is being asked to accept the transfer
	adding     bool // the transfer already existed when it was added to the completion group
	restarting bool // the actor crashed and is about to be restarted
	retried    bool // a retry was requested, and the actor may not have handled it yet
	wakeQueued bool // the transfer is in the wake queue
	purged     bool // the record is deleted; the row is removed once the actor has stopped
	unverified bool // the entry comes from a possibly stale summary, so the record must be read before activation
}

func (t *transferRow) id() string { return t.entry.ID }

func (t *transferRow) address() record.Address { return record.TransferAt(t.entry.ID) }

// needsRead reports whether the record must be read before the transfer can handle a request.
func (t *transferRow) needsRead() bool {
	return t.unverified || (t.pid == nil && record.IsUnreadable(t.fault))
}

// hasLiveActor reports whether the transfer has an actor that was not told to stop and has not crashed.
func (t *transferRow) hasLiveActor() bool { return t.isActive() && !t.restarting }

// edit replaces the entry with a copy, which may be modified until it is put into the index.
func (t *transferRow) edit() *index.Entry {
	t.entry = new(*t.entry)
	return t.entry
}

// activate starts the transfer's actor, passing it the request and the cached record, if any.
func (s *shard) activate(ctx actor.Context, t *transferRow, request *message.Stashed) {
	if !s.mayStart(&t.row) {
		return
	}
	t.restarting = false
	start := transferactor.Start{
		ID:          t.entry.ID,
		Reports:     ctx.Self(),
		NewRecord:   s.takeCachedRecord(t),
		Interrupted: t.interrupted != nil,
		AcquiredAt:  s.acquiredAt,
		Followed:    &t.followed,
		First:       request,
	}
	start.CachedRecord = t.takeRecent()
	s.spawn(ctx, t, record.KindTransfer, func() actor.Actor {
		a := transferactor.New(&s.cfg.Config, start)
		start.Recovered = true // the producer is called again only after a crash
		start.NewRecord = nil
		start.CachedRecord = nil
		start.First = nil
		return a
	})
}

// deliver passes a request to the transfer's actor, starting the actor if necessary.
func (s *shard) deliver(ctx actor.Context, t *transferRow, msg any, sender *actor.PID) {
	if _, granted := msg.(*admission.Granted); granted && s.isClosed() { // the next owner will request its own slot
		s.handoff.deniedSlots = append(s.handoff.deniedSlots, t.id())
		s.refuse(ctx, t, msg, sender)
		return
	}
	t.retried = t.retried || isRetry(msg)
	if t.writing || t.stopping {
		t.stash(msg, sender)
		return
	}
	if t.pid != nil {
		t.send(ctx, msg, sender)
		return
	}
	s.activate(ctx, t, &message.Stashed{Message: msg, Sender: sender})
	if t.pid == nil {
		t.retried = false
		s.refuse(ctx, t, msg, sender)
	}
}

// refuse fails a message that cannot be delivered. If the message is a slot grant, the slot is released.
func (s *shard) refuse(ctx actor.Context, t *transferRow, msg any, sender *actor.PID) {
	if _, ok := msg.(*admission.Granted); ok {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: t.entry.ID})
	}
	owner.Refuse(ctx, sender, s.refusal(t))
}

// onRequest handles a request for a transfer, first reading its record if the transfer is not known.
func (s *shard) onRequest(ctx actor.Context, msg message.ForTransfer) {
	t, ok := s.known(msg.TransferID())
	if !ok {
		s.lookUp(ctx, msg.TransferID(), msg, ctx.Sender())
		return
	}
	s.handle(ctx, t, msg, ctx.Sender())
}

func (s *shard) onGranted(ctx actor.Context, msg *admission.Granted) {
	t, ok := s.transfers[msg.ID]
	if !ok || s.leaving || !t.mayStart() {
		ctx.Send(s.cfg.Admission, &admission.Release{ID: msg.ID})
		return
	}
	s.deliver(ctx, t, msg, nil)
}

// mayStart reports whether the transfer is usable and has the permit of its group, if it needs one.
func (t *transferRow) mayStart() bool {
	return t.isUsable() && !t.lacksPermit()
}

// lacksPermit reports whether the transfer belongs to a group that has not permitted it to run.
func (t *transferRow) lacksPermit() bool { return t.entry.Group() != "" && !t.entry.HasPermit }

// onBroken tells a transfer that its URL appears to be dead, restarting its actor if it was stopped between attempts.
func (s *shard) onBroken(ctx actor.Context, msg *admission.Broken) {
	if t, ok := s.transfers[msg.ID]; ok && !s.leaving && t.isUsable() {
		s.deliver(ctx, t, msg, nil)
	}
}

// toRunning forwards a scheduler message to a transfer that holds a slot.
func (s *shard) toRunning(ctx actor.Context, id string, msg any) {
	t, ok := s.transfers[id]
	if ok && (t.isActive() || len(t.stashed) > 0) { // the grant may be stashed
		s.deliver(ctx, t, msg, nil)
	}
}

func (s *shard) onChanged(ctx actor.Context, msg *transferactor.Changed) {
	t, ok := s.transfers[msg.Entry.ID]
	if !ok {
		return
	}
	before := t.entry
	t.entry = msg.Entry
	t.retried = t.retried && t.entry.Terminal()
	switch {
	case before.CompletionGroup() == t.entry.CompletionGroup():
		t.entry.Joined = t.entry.Joined || before.Joined
	case t.entry.CompletionGroup() != "":
		t.entry.Joined = false
		t.adding = true
	}
	// A running transfer that changes groups keeps running until the new group revokes its permit.
	t.entry.HasPermit = before.HasPermit
	if before.Group() != t.entry.Group() {
		t.entry.HasPermit = t.entry.Group() != "" && t.entry.Runs()
	}
	s.cfg.Index.Put(t.entry)
	s.reportToSets(ctx, before, t)
	s.scheduleExpiry(ctx, t)
	s.scheduleWake(ctx, t)
	if t.entry.Runs() {
		s.endWake(ctx, t)
	}
}

// reportToSets notifies a transfer's completion group and transfer group of a change.
func (s *shard) reportToSets(ctx actor.Context, before *index.Entry, t *transferRow) {
	ended := t.entry.Terminal() && !before.Terminal()
	retried := before.Terminal() && !t.entry.Terminal()
	if ended && t.entry.CompletionGroup() != "" {
		s.cfg.Completions.Reached(groups.PointMemberRecorded)
	}
	if t.entry.CompletionGroup() != "" && (ended || (retried && before.CompletionGroup() == t.entry.CompletionGroup())) {
		s.reportToCompletion(t.entry.CompletionGroup(), t.entry.ID, t.entry.Phase())
	}
	if before.Group() != t.entry.Group() && before.Group() != "" {
		s.leaveGroup(ctx, t, *before)
	}
	s.joinIfNeeded(ctx, t)
	if t.entry.WantsSlot == t.entry.HasPermit {
		s.reportToGroup(ctx, t)
	}
}

// onIdle passivates an idle actor, unless another request was sent to it in the meantime.
func (s *shard) onIdle(ctx actor.Context, msg *transferactor.Idle) {
	t, ok := s.transfers[msg.ID]
	if ok && t.entry.HasPermit && !t.entry.WantsSlot {
		// The member has stopped but still holds its group's permit. Give the permit back only now that all of the
		// transfer's I/O has finished.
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
	if msg.Err.Code == errcode.NotFound { // the ID can be reused
		t.purged = true
		s.cfg.Index.Remove(t.entry)
	}
}

// transferEnded cleans up after a transfer's actor has stopped, and redelivers the stashed requests.
func (s *shard) transferEnded(ctx actor.Context, t *transferRow, waiting []message.Stashed) {
	t.retried = false
	// A transfer that finishes while queued still has a pending slot request. Withdraw it now, because releaseAll would
	// not find the transfer later. See TestCanceledTransferWithdrawsItsRequest.
	unsuccessful := t.entry.Terminal() && t.entry.Phase() != transfer.PhaseCompleted
	if t.purged || unsuccessful {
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
	s.evictable = append(s.evictable, t)
}
