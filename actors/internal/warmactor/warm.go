package warmactor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/entity"
	"godwit/actors/internal/message"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/warm"
)

// failureRoom is how many bytes of a record are reserved for recording that a run has failed.
const failureRoom = 1024

// warmLogic runs one warm set; see package warm. This file has its record and its requests,
// warm_run.go has its runs, and warm_work.go has the work of its goroutines.
//
// Each download is added to the record before it is created, and stays there until it ends. Each
// old version stays in the record until it is removed. The next owner therefore finds everything
// that a crash leaves behind.
type warmLogic struct {
	*entity.Shell
	cfg   *WarmConfig
	state warm.State
	// body is the state at the last commit; nil if the set does not exist.
	body *recordpb.WarmSet
	// message preserves unknown fields written by later versions.
	message *recordpb.WarmState
	// check is the part of the run that finds downloads; nil when that is over.
	check *warmCheck
	// stopping means that the downloads are being canceled. Requests are held until that is done.
	stopping bool
	// timer starts the next run, and checkpoint triggers the recording of results.
	timer, checkpoint *time.Timer
}

type (
	// warmStop cancels downloads; with discard, versions that have arrived are removed too.
	warmStop struct {
		transfers []string
		discard   bool
	}
	warmStopped struct {
		ended []*transfer.State
		err   error
	}
	// warmRelease handles the held requests.
	warmRelease struct{}
)

func (l *warmLogic) Restore(_ actor.Context, body []byte) error {
	entity.StopTimers(l.timer, l.checkpoint)
	*l = warmLogic{Shell: l.Shell, cfg: l.cfg, message: &recordpb.WarmState{}}
	if body == nil {
		return nil
	}
	l.body = &recordpb.WarmSet{}
	if proto.Unmarshal(body, l.body) != nil {
		return errors.New("its record is not readable")
	}
	if err := l.revert(); err != nil {
		return err
	}
	l.Queue(warmRecover{})
	return nil
}

// revert returns to the state of the last commit.
func (l *warmLogic) revert() (err error) {
	l.state, err = record.OpenWarmSet(l.body, l.At.ID, l.message, l.cfg.Records.Sealer)
	return err
}

func (l *warmLogic) Encode() (proto.Message, error) { return l.body, nil }

// seal encodes the state and queues a write. It returns an error instead if that would leave fewer
// than room bytes free in the record.
func (l *warmLogic) seal(room int) *errcode.Error {
	body, err := record.SealWarmSet(&l.state, l.message, l.cfg.Records.Sealer)
	if err != nil {
		panic(err)
	}
	if proto.Size(body)+room > storage.MaxRecordSize {
		return &errcode.Error{Code: errcode.TooLarge, Op: "write warm set", Message: "the URLs of the warm set exceed the size limit of a record; use fewer items"}
	}
	l.body = body
	l.Queue(entity.Save{})
	return nil
}

// commit queues a write of the state. If the state does not fit into a record, commit fails the
// run and returns false.
func (l *warmLogic) commit() bool {
	e := l.seal(failureRoom)
	if e == nil {
		return true
	}
	if err := l.revert(); err != nil {
		panic(err)
	}
	l.stop(true)
	l.state.Err = e
	return false
}

func (l *warmLogic) Idle() (bool, time.Time) {
	if l.body == nil {
		return true, time.Time{}
	}
	return !l.busy() && !l.stopping && l.checkpoint == nil, l.state.Next
}

// busy reports whether a run or a download is still unfinished.
func (l *warmLogic) busy() bool { return l.state.Running || len(l.state.Pending()) > 0 }

func (l *warmLogic) Stopped(actor.Context) { entity.StopTimers(l.timer, l.checkpoint) }

func (l *warmLogic) HandleRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	switch {
	case l.stopping:
		l.Hold(message.Held{Message: r, Sender: to})
	case r.Op == message.OpCreate, r.Op == message.OpChange:
		return l.create(r, to)
	case r.Op == message.OpResume: // a node of an earlier release has written the record
		l.Answer(to, nil)
		l.Queue(warmReload{})
	case l.body == nil:
		return record.WarmSetNotFound(l.At.ID)
	case r.Op == message.OpRun:
		if l.state.MayBegin(time.Now()) {
			l.begin()
		}
		l.respond(to)
	case r.Op != message.OpDelete:
		return entity.Unreadable(r.Op)
	case l.busy():
		l.stopFor(r, to)
	default:
		l.removeObsolete()
		l.Stopped(ctx)
		l.body, l.state, l.checkpoint = nil, warm.State{}, nil
		l.Queue(entity.Forget{})
		l.Answer(to, nil)
	}
	return nil
}

// create creates the set and starts its first run. OpChange also replaces other settings.
func (l *warmLogic) create(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	var call recordpb.WarmSetChange
	if e := entity.Decode(r, &call); e != nil {
		return e
	}
	spec, secret, err := record.OpenWarmSetChange(&call, l.At.ID, l.cfg.Records.Sealer)
	switch {
	case err != nil:
		return record.AsError(err)
	case l.body != nil && record.SameWarmSet(&spec, &l.state.Spec):
	case l.body != nil && r.Op != message.OpChange:
		return &errcode.Error{
			Code: errcode.IDConflict, Op: "create warm set", Subject: spec.Name, Field: "name",
			Message: "there is a warm set of this name with other settings; replace them, or choose another name",
		}
	case l.busy():
		l.stopFor(r, to)
		return nil
	default:
		before := l.state
		if record.WithoutSecret(spec.Group.Task) {
			spec.Group.Task.Secret = l.state.WebhookSecret(spec.Group.Task.URL, secret)
		}
		l.state.Configure(spec, time.Now())
		if e := l.seal(failureRoom); e != nil {
			l.state = before
			return e
		}
		// The same write records the settings and the run, so that a caller can wait for its end.
		l.respond(to)
		l.begin()
		return nil
	}
	l.respond(to)
	l.Queue(warmAdvance{})
	return nil
}

// respond responds with the last committed state, once that state has been written.
func (l *warmLogic) respond(to *actor.PID) {
	body := l.body
	l.Answer(to, func() proto.Message { return body })
}

// stopFor ends the run and its downloads, and then handles the request again.
func (l *warmLogic) stopFor(r *message.EntityRequest, to *actor.PID) {
	l.Hold(message.Held{Message: r, Sender: to})
	l.stop(false)
	l.state.Err = nil
}

func (l *warmLogic) stop(discard bool) {
	l.endCheck()
	if !l.stopping {
		l.stopping = true
		l.Queue(warmStop{transfers: l.state.Pending(), discard: discard && l.state.Spec.Keep > 1})
	}
}

func (l *warmLogic) cancelDownloads(ctx actor.Context, e warmStop) {
	work, group := l.work(), l.group()
	l.Await(ctx, func(c context.Context) any {
		ended, err := work.cancel(c, e.transfers, "the set was changed or removed")
		if err == nil {
			err = work.closeGroup(c, group)
		}
		for _, t := range ended {
			if e.discard && t.Phase == transfer.PhaseCompleted {
				work.remove(c, []string{t.Spec.Destination.URL()})
			}
		}
		return &warmStopped{ended: ended, err: err}
	})
}

// onStopped records the end of a run that was stopped. After an error, the run resumes from the
// record.
func (l *warmLogic) onStopped(ctx actor.Context, msg *warmStopped) {
	if msg.err != nil {
		l.Refuse(ctx, record.AsError(msg.err))
		l.Reload(ctx)
		return
	}
	cause := l.state.Err
	if cause == nil {
		for _, t := range msg.ended {
			l.recordResult(t.Spec.ID, t)
		}
	} else {
		l.logFailure(cause)
	}
	l.state.Abandon(cause, time.Now())
	if l.seal(0) != nil { // the results do not fit
		if err := l.revert(); err != nil {
			panic(err)
		}
		l.state.Abandon(cause, time.Now())
		_ = l.seal(0) // without any room left, the record stays as it is
	}
	l.removeObsolete()
	l.Queue(warmRelease{})
}

func (l *warmLogic) logFailure(e *errcode.Error) {
	l.cfg.Logger.Warn("warm set not brought up to date", slog.String("set", l.At.ID), slog.Any("error", e))
}

func (l *warmLogic) work() *warmWork {
	return &warmWork{WarmConfig: l.cfg, spec: l.state.Spec, log: l.cfg.Logger.With(slog.String("set", l.At.ID))}
}

func (l *warmLogic) Perform(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case warmStop:
		l.cancelDownloads(ctx, e)
	case warmRelease:
		l.stopping = false
		l.Queue(warmAdvance{})
		l.Own(ctx)
	case warmReload:
		l.Refuse(ctx, record.NotHere(l.At.ID))
		l.Reload(ctx)
	case warmRecover:
		l.findDownloads(ctx)
	case warmAdvance:
		l.advance(ctx)
	case warmReadList:
		l.readList(ctx, e.check)
	case warmFinishCheck:
		l.finishCheck(e.check)
	case warmEnd:
		l.end(e.run)
	case *warmStep:
		l.Await(ctx, e.do)
	}
}
