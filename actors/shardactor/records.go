package shardactor

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/actors/transferactor"
	"godwit/internal/panics"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
)

// onCreate persists a new transfer, and responds once the record is written.
func (s *shard) onCreate(ctx actor.Context, msg *message.Create) { s.create(ctx, msg, ctx.Sender()) }

func (s *shard) create(ctx actor.Context, msg *message.Create, sender *actor.PID) {
	if t, ok := s.find(msg.ID); ok {
		if t.needsRead() {
			s.lookUp(ctx, msg.ID, msg, sender)
		} else if !s.createdTwice(ctx, t, msg, sender) {
			s.deliver(ctx, t, msg, sender)
		}
		return
	}
	if s.leaving {
		owner.Refuse(ctx, sender, record.NotHere(msg.ID))
		return
	}
	answer := &message.Result{View: s.cfg.PauseIfMustWait(&msg.View), Created: true}
	state := &answer.View.State
	e := index.EntryOf(state)
	t := &transferRow{entry: &e, writing: true}
	s.transfers[msg.ID] = t
	t.stash(msg, sender)
	s.scope.Go(ctx, func(c context.Context) any {
		rec := record.NewTransfer(msg.ID)
		err := panics.Call(c, func() error { return s.write(storage.WithPriority(c, storage.PriorityCreate), rec, state, 1) })
		return &recordWritten{id: msg.ID, rec: rec, answer: answer, err: err}
	})
}

// recordWritten is the result of creating a record.
type recordWritten struct {
	id  string
	rec *record.Transfer
	// answer is the response to send to the client that created the transfer.
	answer *message.Result
	err    error
}

// write writes a record with this node as its owner.
func (s *shard) write(ctx context.Context, rec *record.Transfer, state *transfer.State, epoch uint64) error {
	body, env, err := rec.Encode(state, s.cfg.Records.Writer(s.cfg.Self.Record()), epoch, s.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	version, err := s.cfg.Records.Write(ctx, rec.Key, rec.Version, body)
	if err != nil {
		return err
	}
	rec.Wrote(env, version)
	return nil
}

// onWritten responds to the creator. If another node created the record in the meantime, that record takes precedence.
func (s *shard) onWritten(ctx actor.Context, msg *recordWritten) {
	t := s.transfers[msg.id]
	waiting := t.stashed
	if msg.err == nil {
		msg.rec.Identify(msg.answer.View)
		s.scheduleWake(ctx, t)
		s.scheduleExpiry(ctx, t)
	}
	if msg.err == nil && t.entry.CompletionGroup() != "" {
		s.createdMember(ctx, t, msg)
		return
	}
	t.writing = false
	t.stashed = nil
	defer s.maybeLeave(ctx)
	switch {
	case msg.err == nil:
		s.cfg.Index.Put(t.entry)
		s.cfg.Publish(msg.id, msg.answer.View)
		if t.entry.WantsSlot {
			s.cacheRecord(t, &transferactor.Created{Record: msg.rec, View: msg.answer.View})
			s.proceed(ctx, t)
		}
		s.respondWhenQueued(ctx, t, waiting[0].Sender, msg.answer)
		waiting = waiting[1:]
	case errors.Is(msg.err, record.ErrFenced):
		// The transfer already exists. Read its record and forward the requests to it.
		s.notCreated(t)
		for _, h := range waiting {
			s.lookUp(ctx, msg.id, h.Message, h.Sender)
		}
		return
	default:
		s.notCreated(t)
		for _, h := range waiting {
			owner.Refuse(ctx, h.Sender, backend.StoreError(msg.err))
		}
		return
	}
	for _, h := range waiting {
		s.deliver(ctx, t, h.Message, h.Sender)
	}
}

// notCreated removes a transfer whose record was not written.
func (s *shard) notCreated(t *transferRow) {
	delete(s.transfers, t.entry.ID)
	s.cfg.Index.Remove(t.entry)
}

// maxCachedRecords is the approximate number of new records that a node caches, so that a transfer that starts soon
// need not read its record. Each takes 6 KiB.
const maxCachedRecords = 2048

func (s *shard) cacheRecord(t *transferRow, created *transferactor.Created) {
	if s.cfg.cachedRecords.Load() < maxCachedRecords {
		t.created = created
		s.cfg.cachedRecords.Add(1)
	}
}

func (s *shard) takeCachedRecord(t *transferRow) *transferactor.Created {
	created := t.created
	if created != nil {
		t.created = nil
		s.cfg.cachedRecords.Add(-1)
	}
	return created
}

// createdMember adds a new transfer to its completion group before the creator gets a response.
func (s *shard) createdMember(ctx actor.Context, t *transferRow, msg *recordWritten) {
	s.cfg.Index.Put(t.entry)
	t.creator = &creator{to: t.stashed[0].Sender, answer: msg.answer, rec: msg.rec}
	t.stashed = t.stashed[1:]
	s.join(ctx, t)
}

// show responds from the running actor, or from the record without starting an actor.
func (s *shard) show(ctx actor.Context, t *transferRow, msg *message.Get, sender *actor.PID) {
	id := t.entry.ID
	if msg.Attached {
		now := time.Now()
		t.followed.Store(&now)
	}
	switch {
	case t.writing || t.hasLiveActor():
		s.deliver(ctx, t, msg, sender)
	case t.fault != nil:
		ctx.Send(sender, &message.Result{View: unusable(t)})
	case msg.Attached && t.entry.AwaitsClient && t.otherOwner == nil && !t.restarting:
		s.deliver(ctx, t, msg, sender)
	case msg.SkipQueued && t.pid == nil && t.otherOwner == nil && t.entry.JustQueued():
		ctx.Send(sender, &message.Result{})
	case t.created != nil:
		ctx.Send(sender, &message.Result{View: t.created.View, WhyQueued: s.whyQueued(t)})
	default:
		root := ctx.ActorSystem().Root
		self := ctx.Self()
		ours := t.otherOwner == nil
		why := s.whyQueued(t)
		entry := t.entry
		ended := entry.Terminal()
		phase := entry.Phase()
		panics.Go(s.scope, func() {
			res := s.viewOf(s.scope, id, ours)
			res.WhyQueued = why
			if res.Err != nil && s.scope.Err() != nil {
				res.Err = record.NotHere(id)
			}
			if ours && contradicts(res, phase) {
				root.Send(self, &entryContradicted{entry})
			}
			if ours && !ended && res.Err == nil && res.View.State.Phase.Terminal() {
				root.RequestWithCustomSender(self, &endRead{get: msg, result: res}, sender)
				return
			}
			root.Send(sender, res)
		})
	}
}

// endRead is sent when reading a record for a get request shows that the transfer has finished. The shard itself may
// not know that yet.
type endRead struct {
	get    *message.Get
	result *message.Result
}

// onEndRead responds to a get request with the finished transfer that was read from the store. If the transfer's actor
// is still running, it forwards the request instead, because a transfer must not appear finished before it has released
// its destination.
func (s *shard) onEndRead(ctx actor.Context, msg *endRead) {
	if t := s.transfers[msg.get.ID]; t != nil && t.hasLiveActor() {
		s.deliver(ctx, t, msg.get, ctx.Sender())
		return
	}
	ctx.Respond(msg.result)
}

// viewOf returns the client-visible state of a transfer that has no actor. A transfer waiting in this shard is shown as
// belonging to this node, even if another node wrote its record, because this node claims it when it runs.
func (s *shard) viewOf(ctx context.Context, id string, ours bool) *message.Result {
	var res *message.Result
	if err := panics.Call(ctx, func() error { res = s.readView(ctx, id, ours); return nil }); err != nil {
		return &message.Result{Err: backend.AsError(err)}
	}
	return res
}

func (s *shard) readView(ctx context.Context, id string, ours bool) *message.Result {
	rec, err := s.cfg.Records.Read(ctx, id)
	if err != nil {
		return &message.Result{Err: err}
	}
	res := &message.Result{View: rec.View()}
	view := res.View
	if !ours || view.State.Phase.Terminal() {
		return res
	}
	view.Node = s.cfg.Self.Node
	switch phase := view.State.Phase; {
	case s.cfg.Holds(rec) && rec.Envelope.GetOwner().GetIncarnation() != s.cfg.Self.Incarnation:
		// This transfer was left behind by another process and will stay paused until a command resumes it. Show it as
		// paused now, although its record is not updated until it is loaded.
		if phase == transfer.PhaseCompleting { // shown as paused too: a command must resume it
			view.State.Phase = transfer.PhaseRunning
		}
		_, _ = view.State.Apply(transfer.Recovered{Hold: true}, transfer.Context{Now: time.Now(), Node: s.cfg.Self.Node})
	case phase == transfer.PhaseRunning || phase == transfer.PhaseVerifying:
		view.State.Phase = transfer.PhaseQueued
	}
	return res
}

// unusable returns the view for a transfer with an invalid record.
func unusable(t *transferRow) *record.View {
	view := record.Unusable(t.entry.ID, t.fault)
	view.State.Spec.Direction = t.entry.Kind().Direction
	view.State.Created = t.entry.Created()
	return view
}
