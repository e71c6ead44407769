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
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// logic turns requests and results into events of [syncs.Apply], and executes its effects.
type logic struct {
	*entity.Shell
	cfg  *Config
	sync syncs.Sync
	// worker executes the calls of the current activity; nil between activities.
	worker *worker
	timer  *time.Timer
	// removers wait until the sync is deleted.
	removers []*actor.PID
}

// New returns the actor of a sync.
func New(cfg *Config, start entity.Start) actor.Actor {
	l := &logic{cfg: cfg}
	l.Shell = entity.New(cfg.Config.Config, start, l)
	if cfg.Checkpoints != nil {
		l.Read = cfg.readRestored
	}
	return l
}

// Restore implements entity.Logic.
func (l *logic) Restore(ctx actor.Context, body []byte) error {
	l.Stopped(ctx)
	l.sync = syncs.Sync{Name: l.At.ID, OnDemand: l.cfg.OnDemand}
	if body == nil {
		return nil
	}
	b := &recordpb.Sync{}
	if proto.Unmarshal(body, b) != nil {
		return errors.New("its record is not readable")
	}
	state, err := record.DecodeSync(b, l.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	l.sync.State = *state
	l.sync.Work = record.DecodeSyncWork(b.GetWork())
	l.sync.Sealed = syncs.Sealed{Sync: b.GetSealed(), Preview: b.GetPreview().GetSealed()}
	writer := l.Record.Envelope.GetOwner().GetIncarnation()
	l.report(syncs.Recovered{
		OtherProcess: writer != l.cfg.Self.Incarnation,
		ByCommand:    record.LeftByCommand(l.Record.Envelope, l.cfg.Self.Node, state.Spec.Destroys() && state.Spec.OneOff()),
	})
	return nil
}

// Encode implements entity.Logic.
func (l *logic) Encode() (proto.Message, error) { return l.encode(), nil }

func (l *logic) encode() *recordpb.Sync {
	b := record.EncodeSync(&l.sync.State, l.sync.Sealed)
	b.Work = record.EncodeSyncWork(&l.sync.Work)
	return b
}

// Idle implements entity.Logic.
func (l *logic) Idle() (bool, time.Time) { return l.sync.Idle() }

// Stopped implements entity.Logic.
func (l *logic) Stopped(ctx actor.Context) {
	entity.StopTimers(l.timer)
	l.endActivity()
	for _, to := range l.removers {
		owner.Refuse(ctx, to, record.OutcomeUnknown(l.At.ID))
	}
	l.removers = nil
}

// apply applies an event and queues its effects.
func (l *logic) apply(ev syncs.Event) *errcode.Error {
	c := syncs.Context{Now: time.Now(), Random: l.cfg.Random(), Place: l.cfg.Place, Seal: l.seal}
	next, effects, err := syncs.Apply(l.sync, ev, c)
	l.sync = next
	for _, effect := range effects {
		switch effect.(type) {
		case syncs.Persist:
			l.Queue(entity.Save{})
		case syncs.Forget:
			l.Queue(entity.Forget{}, syncs.Forgotten{})
		default:
			l.Queue(effect)
		}
	}
	return err
}

func (l *logic) seal(spec *syncs.Spec) ([]byte, *errcode.Error) {
	sealed, err := record.SealSync(spec, l.At.Key(), l.cfg.Records.Sealer)
	if err != nil {
		return nil, backend.AsError(err)
	}
	return sealed, nil
}

// report applies an event that is not a request.
func (l *logic) report(ev syncs.Event) {
	_ = l.apply(ev) // only requests are refused
}

// HandleRequest implements entity.Logic.
func (l *logic) HandleRequest(_ actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if r.Op == message.OpGet {
		return l.show(to)
	}
	ev, err := l.decode(r)
	if err != nil {
		return err
	}
	switch err := l.apply(ev); {
	case err == nil:
	case err.Code == errcode.ShuttingDown:
		return record.NotHere(l.At.ID) // the router repeats the request
	default:
		return err
	}
	switch ev.(type) {
	case syncs.Remove:
		l.removers = append(l.removers, to)
	case syncs.BatchCalled:
		l.Answer(to, nil)
	default:
		return l.show(to)
	}
	return nil
}

// show responds with the state. It is captured now, so that it does not show an end whose write is
// queued behind the response.
func (l *logic) show(to *actor.PID) *errcode.Error {
	if !l.sync.Exists() {
		return syncs.NotFound(l.At.ID)
	}
	shown := record.EncodeSync(l.sync.Shown(), l.sync.Sealed)
	shown.Node = l.cfg.Self.Node
	shown.Work = record.EncodeSyncWork(&syncs.Work{Open: l.sync.Work.Open, Done: l.sync.Work.Done}) // for the Explainer and Changes
	l.Answer(to, func() proto.Message { return shown })
	return nil
}

// decode returns the event of a request.
func (l *logic) decode(r *message.EntityRequest) (syncs.Event, *errcode.Error) {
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
		spec, err := record.OpenSync(call.GetSealed(), l.At.Key(), l.cfg.Records.Sealer)
		if err != nil {
			return nil, record.Quarantined(l.At, err)
		}
		return syncs.Create{
			Spec:     spec,
			Sealed:   call.GetSealed(),
			Replace:  call.GetReplace(),
			BasedOn:  call.GetBasedOn(),
			Run:      call.GetRun(),
			Binding:  record.DecodeBinding(call.GetBinding()),
			Takeover: record.DecodeSourceChange(call.GetTakeover()),
			By:       call.GetCaller(),
		}, nil
	case message.OpRun:
		return syncs.RequestRun{DryRun: call.GetDryRun(), Files: call.GetFiles(), Binding: record.DecodeBinding(call.GetBinding())}, nil
	case message.OpPause:
		return syncs.Pause{}, nil
	case message.OpInterrupt:
		return syncs.Interrupt{}, nil
	case message.OpResume:
		return syncs.Resume{}, nil
	case message.OpCancel:
		return syncs.Cancel{}, nil
	case message.OpApprove:
		return syncs.Approve{Run: call.GetApprovedRun(), By: call.GetCaller(), OnlyDeletions: call.GetOnlyDeletions()}, nil
	case message.OpDelete:
		return syncs.Remove{}, nil
	}
	return nil, entity.Unreadable(r.Op)
}

// HandleResult implements entity.Logic.
func (l *logic) HandleResult(_ actor.Context, msg any) {
	if ev, ok := msg.(syncs.Event); ok {
		l.report(ev)
	}
}

// Perform implements entity.Logic.
func (l *logic) Perform(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case syncs.Call:
		w := l.currentWorker(ctx)
		report := l.Reporter(ctx)
		before := l.checkpointFor(e)
		l.Go(ctx, func(context.Context) any {
			w.keep(w.ctx, before)
			return w.execute(w.ctx, e, report)
		})
	case syncs.StartPlan:
		w := l.currentWorker(ctx)
		report := l.Reporter(ctx)
		l.Go(ctx, func(context.Context) any {
			return syncs.PlanEnded{Plan: e.Plan, Err: w.plan(w.ctx, &e, report)}
		})
	case syncs.EndActivity:
		l.endActivity()
	case syncs.DeleteBatches:
		l.Go(ctx, func(c context.Context) any {
			l.cfg.tellBatches(c, e.IDs, message.OpDelete)
			return syncs.BatchesDeleted(e)
		})
	case syncs.ReportSilence:
		w := l.startWorker(ctx) // that of the activity is interrupted when the activity ends
		l.Go(ctx, func(context.Context) any {
			defer w.cancel()
			return w.reportSilence(w.ctx, &e)
		})
	case syncs.Wake:
		entity.StopTimers(l.timer)
		if !e.At.IsZero() {
			l.timer = l.Later(ctx, time.Until(e.At), syncs.Tick{})
		}
	case syncs.Forgotten:
		l.report(e)
		for _, to := range l.removers {
			l.Answer(to, nil)
		}
		l.removers = nil
	case syncs.ReportHealth:
		l.cfg.Meter.SyncHealth(l.At.ID, e.Health)
	case syncs.ReportEnd:
		l.cfg.Endings.announce()
		if !e.DryRun {
			l.cfg.Meter.SyncEnded(e.Status)
			l.cfg.Meter.SyncRemoved(e.Removed)
		}
	case syncs.Warn:
		l.cfg.warn(l.Scope, l.At.ID, e.Problem, e.Err)
	}
}

func (l *logic) currentWorker(ctx actor.Context) *worker {
	if l.worker == nil {
		l.worker = l.startWorker(ctx)
	}
	return l.worker
}

func (l *logic) startWorker(ctx actor.Context) *worker {
	w := newWorker(l.Scope, l.cfg, l.At.ID, l.sync.Created)
	w.flush = l.Flusher(ctx, func() { l.Queue(entity.Save{}) })
	return w
}

func (l *logic) endActivity() {
	if l.worker != nil {
		l.worker.cancel()
		l.worker = nil
	}
}
