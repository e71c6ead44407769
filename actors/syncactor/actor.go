package syncactor

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
)

// syncActor converts requests and results into events for [syncs.Apply], and executes the resulting effects.
type syncActor struct {
	*entity.Shell
	cfg  *Config
	sync syncs.Sync
	// worker performs the I/O for the current long-running operation. It is nil if there is none.
	worker *worker
	timer  *time.Timer
	// removers are the senders of pending delete requests.
	removers []*actor.PID
	lists    listState
}

// New returns the actor for a sync.
func New(cfg *Config, start entity.Start) actor.Actor {
	a := &syncActor{cfg: cfg}
	a.Shell = entity.New(cfg.Config.Config, start, a)
	if cfg.Checkpoints != nil {
		a.Read = func(ctx context.Context, at record.Address) (*record.Entity, *errcode.Error) {
			return cfg.Checkpoints.Read(ctx, cfg.Records, at)
		}
	}
	return a
}

// Load implements entity.Logic.
func (a *syncActor) Load(ctx actor.Context, body []byte) error {
	a.OnStop(ctx)
	a.sync = syncs.Sync{Name: a.At.ID, OnDemand: a.cfg.OnDemand}
	a.lists = listState{}
	if body == nil {
		return nil
	}
	b := &recordpb.Sync{}
	if proto.Unmarshal(body, b) != nil {
		return errors.New("cannot decode record")
	}
	state, err := record.DecodeSync(b, a.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	a.sync.State = *state
	a.sync.Work = record.DecodeSyncWork(b.GetWork())
	a.sync.Sealed = syncs.Sealed{Sync: b.GetSealed(), Preview: b.GetPreview().GetSealed()}
	writer := a.Record.Envelope.GetOwner().GetIncarnation()
	recovered := syncs.Recovered{
		OtherProcess: writer != a.cfg.Self.Incarnation,
		ByCommand:    record.LeftByCommand(a.Record.Envelope, a.cfg.Self.Node, state.Spec.Destroys() && state.Spec.OneOff()),
	}
	a.lists.unread = len(state.LongLists()) > 0
	if a.lists.unread && !a.sync.AwaitsRequest() {
		a.readLists(ctx, recovered)
	} else {
		a.report(recovered)
	}
	return nil
}

// Encode implements entity.Logic.
func (a *syncActor) Encode() (proto.Message, error) { return a.encode(), nil }

func (a *syncActor) encode() *recordpb.Sync {
	b := record.EncodeSync(&a.sync.State, a.sync.Sealed)
	b.Work = record.EncodeSyncWork(&a.sync.Work)
	dropLongScopes(b)
	return b
}

// OnIdle implements entity.Logic.
func (a *syncActor) OnIdle() (bool, time.Time) {
	idle, until := a.sync.Idle()
	return idle && !a.lists.reading, until
}

// OnStop implements entity.Logic.
func (a *syncActor) OnStop(ctx actor.Context) {
	entity.StopTimers(a.timer)
	a.endActivity()
	for _, to := range a.removers {
		owner.Refuse(ctx, to, record.OutcomeUnknown(a.At.ID))
	}
	a.removers = nil
	a.refuseHeld(ctx, record.NotHere(a.At.ID))
}

// apply applies an event and queues its effects.
func (a *syncActor) apply(ev syncs.Event) *errcode.Error {
	now, gaps := a.cfg.Links.Read()
	c := syncs.Context{Now: now, Gaps: gaps, Random: a.cfg.Random(), OwnerOf: a.cfg.OwnerOf, Nodes: a.cfg.Nodes(), Seal: a.seal}
	lists := a.sync.LongLists()
	next, effects, err := syncs.Apply(a.sync, ev, c)
	a.sync = next
	for _, effect := range effects {
		switch effect.(type) {
		case syncs.Persist:
			a.Queue(entity.Save{})
		case syncs.Forget:
			a.Queue(entity.Forget{}, syncs.Forgotten{})
		default:
			a.Queue(effect)
		}
	}
	a.queueListChanges(lists)
	return err
}

func (a *syncActor) seal(spec *plan.Spec) ([]byte, *errcode.Error) {
	sealed, err := record.SealSync(spec.WithoutLongList(), a.At.Key(), a.cfg.Records.Sealer)
	if err != nil {
		return nil, backend.AsError(err)
	}
	return sealed, nil
}

// report applies an internal event, which cannot be rejected.
func (a *syncActor) report(ev syncs.Event) {
	_ = a.apply(ev) // only requests can be rejected
}

// OnRequest implements entity.Logic.
func (a *syncActor) OnRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if a.holdForLists(ctx, r, to) {
		return nil
	}
	if r.Op == message.OpGet {
		return a.show(to)
	}
	ev, err := a.decode(r)
	if err != nil {
		return err
	}
	switch err := a.apply(ev); {
	case err == nil:
	case err.Code == errcode.ShuttingDown:
		return record.NotHere(a.At.ID) // the router retries the request
	default:
		return err
	}
	switch ev.(type) {
	case syncs.Remove:
		a.removers = append(a.removers, to)
	case syncs.BatchCalled:
		a.Answer(to, nil)
	default:
		return a.show(to)
	}
	return nil
}

// show responds with the sync's state. It takes the snapshot now rather than when the response is sent, so that the
// response never shows a final state that has not been persisted.
func (a *syncActor) show(to *actor.PID) *errcode.Error {
	if !a.sync.Exists() {
		return syncs.NotFound(a.At.ID)
	}
	shown := record.EncodeSync(a.sync.Shown(), a.sync.Sealed)
	dropLongScopes(shown)
	shown.Node = a.cfg.Self.Node
	work := &a.sync.Work // the Explainer, Changes and takeover need some of this
	shown.Work = record.EncodeSyncWork(&syncs.Work{Open: work.Open, Done: work.Done, Announce: work.Announce})
	a.Answer(to, func() proto.Message { return shown })
	return nil
}

// decode converts a request into an event.
func (a *syncActor) decode(r *message.EntityRequest) (syncs.Event, *errcode.Error) {
	if r.Op == message.OpExists || r.Op == message.OpBatchEnded {
		call := &clusterpb.GetCall{}
		err := entity.Decode(r, call)
		return syncs.BatchCalled{ID: call.GetId(), Ended: r.Op == message.OpBatchEnded}, err
	}
	call := &recordpb.SyncCall{}
	if err := entity.Decode(r, call); err != nil {
		return nil, err
	}
	switch r.Op {
	case message.OpCreate:
		spec, err := record.OpenSync(call.GetSealed(), a.At.Key(), a.cfg.Records.Sealer)
		if err != nil {
			return nil, record.Quarantined(a.At, err)
		}
		sealed := call.GetSealed()
		var failure *errcode.Error
		if r.FullBody != nil {
			spec.Filter.Files = r.List.Files
			spec.Checksums = r.List.Checksums
		} else if spec.LongList.Name != "" {
			sealed, failure = a.seal(spec)
		}
		return syncs.Create{
			Spec:     spec,
			Sealed:   sealed,
			Replace:  call.GetReplace(),
			BasedOn:  call.GetBasedOn(),
			Run:      call.GetRun(),
			Binding:  record.DecodeBinding(call.GetBinding()),
			Disks:    record.DecodeDisks(call.GetDisks()),
			Takeover: record.DecodeSourceChange(call.GetTakeover()),
			By:       call.GetCaller(),
			ByUser:   call.GetCallerUser(),
		}, failure
	case message.OpRun:
		return syncs.RequestRun{
			DryRun:         call.GetDryRun(),
			Files:          call.GetFiles(),
			Retry:          call.GetRetry(),
			Binding:        record.DecodeBinding(call.GetBinding()),
			KeepSubmission: call.GetKeepOrder(),
			Disks:          record.DecodeDisks(call.GetDisks()),
		}, nil
	case message.OpPause:
		return syncs.Pause{}, nil
	case message.OpInterrupt:
		return syncs.Interrupt{}, nil
	case message.OpResume:
		return syncs.Resume{Followed: call.GetFollowed()}, nil
	case message.OpCancel:
		return syncs.Cancel{}, nil
	case message.OpApprove:
		return syncs.Approve{
			Run:           call.GetApprovedRun(),
			By:            call.GetCaller(),
			ByUser:        call.GetCallerUser(),
			OnlyDeletions: call.GetOnlyDeletions(),
		}, nil
	case message.OpAcknowledge:
		return syncs.Acknowledge{Run: call.GetAcknowledgedRun()}, nil
	case message.OpDelete:
		return syncs.Remove{}, nil
	}
	return nil, entity.Unreadable(r.Op)
}

// OnResult implements entity.Logic.
func (a *syncActor) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case syncs.Event:
		a.report(msg)
	case clock.Jumped:
		if !a.lists.reading { // otherwise Recovered follows
			a.report(syncs.ClockJumped(msg))
		}
	case listsRead:
		a.onListsRead(ctx, msg)
	case listsChanged:
		a.onListsChanged(ctx, msg)
	default:
		owner.ReportUnknown(ctx, msg)
	}
}

// Execute implements entity.Logic.
func (a *syncActor) Execute(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case syncs.Call:
		w := a.currentWorker(ctx)
		report := a.Reporter(ctx)
		before := a.checkpointFor(e)
		a.Go(ctx, func(context.Context) any {
			w.keep(w.ctx, before)
			return w.execute(w.ctx, e, report)
		})
	case syncs.StartPlan:
		w := a.currentWorker(ctx)
		report := a.Reporter(ctx)
		a.Go(ctx, func(context.Context) any {
			return syncs.PlanEnded{Plan: e.Plan, Err: w.plan(w.ctx, &e, report)}
		})
	case storeList:
		a.storeList(ctx, e)
	case removeList:
		a.removeList(ctx, e)
	case syncs.EndActivity:
		a.endActivity()
	case syncs.DeleteBatches:
		a.Go(ctx, func(c context.Context) any {
			a.cfg.tellBatches(c, e.IDs, message.OpDelete)
			return syncs.BatchesDeleted(e)
		})
	case syncs.ReportSilence:
		w := a.startWorker(ctx) // the activity's own worker is canceled when it finishes
		a.Go(ctx, func(context.Context) any {
			defer w.cancel()
			return w.reportSilence(w.ctx, &e)
		})
	case syncs.Wake:
		entity.StopTimers(a.timer)
		if !e.At.IsZero() {
			a.timer = a.Later(ctx, e.At.Sub(a.cfg.Links.Now()), syncs.Tick{})
		}
	case syncs.Forgotten:
		a.report(e)
		for _, to := range a.removers {
			a.Answer(to, nil)
		}
		a.removers = nil
	case syncs.ReportHealth:
		a.cfg.Meter.SyncHealth(a.At.ID, e.Health)
	case syncs.ReportEnd:
		a.cfg.Endings.announce()
		if !e.DryRun && !e.Relisted {
			a.cfg.Meter.SyncEnded(e.Status)
			a.cfg.Meter.SyncRemoved(e.Removed)
		}
	case syncs.Warn:
		a.cfg.warn(a.Scope, a.At.ID, e.Problem, e.Err)
	default:
		owner.ReportUnknown(ctx, e)
	}
}

func (a *syncActor) currentWorker(ctx actor.Context) *worker {
	if a.worker == nil {
		a.worker = a.startWorker(ctx)
	}
	return a.worker
}

func (a *syncActor) startWorker(ctx actor.Context) *worker {
	w := newWorker(a.Scope, a.cfg, a.At.ID, a.sync.Created)
	w.flush = a.Flusher(ctx, func() { a.Queue(entity.Save{}) })
	return w
}

func (a *syncActor) endActivity() {
	if a.worker != nil {
		a.worker.cancel()
		a.worker = nil
	}
}
