package completionactor

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// A completion group's actor goes through these steps. The embedded [entity.Shell] provides Receive and drives them:
//
//	Load       decode the record; requests are stashed until then
//	OnRequest  createGroup and commands from clients; memberReport from shards; taskReport from the task
//	apply      pass an event to the state machine, and queue the effects that it returns
//	Execute    start the next effect, such as CheckMembers or CreateTask
//	OnResult   membersFound and completionEvent from goroutines and timers; events go back to apply
//	OnIdle     let the shard passivate the actor once the group has finished
//	OnStop     stop the timers

// aggregator collects the results of a completion group's members, and triggers a task when all have finished.
type aggregator struct {
	*entity.Shell
	cfg *Config

	state    completion.State
	body     *recordpb.CompletionGroup // the encoded state
	exists   bool                      // the record exists or is being created
	recorded completion.Phase          // the last phase that was or is being persisted
	joined   *joinedMembers            // where the members are stored while the group is open (members.go)

	timer      *time.Timer // sends the next Tick
	checkTimer *time.Timer // starts the next member check (check.go)
	checking   bool        // a member check is running
	adopting   bool        // members are being adopted from another group (adopt.go)
}

type (
	completionEvent struct{ event completion.Event } // an event from a goroutine or a timer
	checkAgain      struct{}                         // the next member check is due
	adoptionEnded   struct{}
	phaseRecorded   struct{ phase completion.Phase } // queued after a phase is first persisted
)

// New returns the actor for a completion group.
func New(cfg *Config, start entity.Start) actor.Actor {
	a := &aggregator{cfg: cfg}
	a.Shell = entity.New(cfg.Config, start, a)
	return a
}

// Load decodes the group's record. body is nil if the group does not exist.
func (a *aggregator) Load(ctx actor.Context, body []byte) error {
	entity.StopTimers(a.timer, a.checkTimer)
	// If the actor restarted during a member check or while moving members, the result will never arrive. Clear the
	// in-progress flags, or neither could ever start again.
	a.checking = false
	a.adopting = false
	a.body = &recordpb.CompletionGroup{}
	a.exists = body != nil
	if !a.exists {
		a.state = completion.State{}
		return nil
	}
	if err := proto.Unmarshal(body, a.body); err != nil {
		return errors.New("failed to decode record")
	}
	state, err := record.DecodeCompletion(a.body, a.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	a.state = state
	a.recorded = state.Phase
	a.joined = &joinedMembers{pages: a.body.GetMemberPages(), recent: a.body.GetMembers()}
	if a.state.Phase == completion.PhaseEnabled { // the outcome is recomputed
		a.state.Unsuccessful = nil
	}
	a.report(completion.Recovered{})
	if a.state.Phase.Ended() && time.Now().After(a.expiry()) {
		a.report(completion.Delete{})
	}
	return nil
}

// OnRequest executes a request addressed to the completion group.
func (a *aggregator) OnRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	decoded, err := decodeRequest(r)
	if _, creates := decoded.(createGroup); !a.exists && !creates {
		return completionNotFound(a.At.ID)
	}
	if err != nil {
		return err
	}
	switch msg := decoded.(type) {
	case createGroup:
		return a.create(msg, to)
	case getGroup:
		a.Answer(to, a.show)
	case getPhase:
		return a.answerPhase(msg, to)
	case getRetrySource:
		a.Answer(to, func() proto.Message {
			out := a.shown()
			out.Group = proto.CloneOf(a.body)
			return out
		})
	case getMembers:
		a.Answer(to, func() proto.Message {
			out := a.shown()
			record.EncodeMembers(out.Group, &a.state)
			return out
		})
	case memberReport:
		return a.onMemberReport(msg, to)
	case cancelGroup:
		a.cancel(to)
	case completion.Event:
		return a.answerAfter(to, msg)
	case taskReport:
		if msg.id == completion.TaskID(a.At.ID, a.state.Run) {
			return a.answerAfter(to, completion.TaskEnded{Succeeded: msg.err == nil, Err: msg.err})
		}
		a.Answer(to, nil) // the task belongs to an earlier group with the same ID
	default:
		owner.ReportUnknown(ctx, msg)
	}
	return nil
}

// apply passes an event to the state machine and queues the resulting effects.
func (a *aggregator) apply(ev completion.Event) *errcode.Error {
	state, effects, err := completion.Apply(a.state, ev, completion.Context{Now: time.Now(), TracksRollbacks: a.cfg.Records.Rollbacks != nil})
	a.state = state
	a.queueEffects(effects)
	return err
}

// applyFirst is like apply, but puts the effects at the front of the queue, so that the new state is persisted before
// any waiting response is sent.
func (a *aggregator) applyFirst(ev completion.Event) *errcode.Error {
	later := a.Pending
	a.Pending = nil
	err := a.apply(ev)
	a.Queue(later...)
	return err
}

// report applies an internal event, which never fails.
func (a *aggregator) report(ev completion.Event) {
	if a.exists {
		_ = a.apply(ev)
	}
}

// queueEffects queues effects in order. Each Persist effect is replaced with the individual writes that it needs.
func (a *aggregator) queueEffects(effects []completion.Effect) {
	for _, e := range effects {
		if _, ok := e.(completion.Persist); !ok {
			_, gone := e.(completion.Remove) // later requests get "not found"
			a.exists = a.exists && !gone
			a.Queue(e)
			continue
		}
		a.Queue(savePage{}, entity.Save{})
		if a.state.Phase != a.recorded {
			a.recorded = a.state.Phase
			a.Queue(phaseRecorded{a.state.Phase})
		}
	}
}

// Execute starts the next queued effect. Requests to other actors are retried until they succeed, even across failovers.
func (a *aggregator) Execute(ctx actor.Context, effect any) {
	switch e := effect.(type) {
	case completion.ReadMembers:
		a.readMembers(ctx)
	case savePage:
		a.savePage(ctx)
	case *pageWritten:
		a.confirmPage(ctx, e.page)
	case completion.CheckMembers:
		a.checkMembers(ctx, false)
	case completion.StartMembers:
		a.startMembers(ctx, e.IDs)
	case completion.CancelMembers:
		a.cancelMembers(ctx, e.IDs)
	case completion.CheckRollbacks:
		a.checkRollbacks(ctx)
	case completion.CreateTask:
		a.cfg.Reached(groups.PointGroupDecided)
		a.submitTask(ctx, e.ID, e.Spec, completion.TaskCreated{})
	case completion.AskTask:
		a.askTask(ctx, e.ID)
	case completion.Notify:
		a.submitTask(ctx, e.ID, e.Spec, completion.Notified{Index: e.Index})
	case completion.Adopt:
		a.adopt(ctx, e.IDs)
	case *cancellation:
		a.findTask(ctx, e)
	case phaseRecorded:
		a.onPhaseRecorded(e.phase)
	case completion.WakeAt:
		a.wakeAt(ctx, e.Time)
	case completion.Remove:
		a.Pending = append([]any{entity.Forget{}, removePages{}}, a.Pending...)
	case removePages:
		a.removePages(ctx)
	default:
		owner.ReportUnknown(ctx, e)
	}
}

// Encode returns the record to persist.
func (a *aggregator) Encode() (proto.Message, error) {
	if a.state.Phase == completion.PhaseOpen || a.state.MembersUnread {
		a.body.Members = a.joined.recent
		a.body.MemberPages = a.joined.pages
		a.body.SealedMembers = true
	} else {
		record.EncodeMembers(a.body, &a.state)
	}
	if a.state.Phase.Undecided() {
		a.body.MemberPhases = nil // a member can still be retried, so the next owner must ask again
	}
	return a.body, record.EncodeCompletion(a.body, &a.state, a.cfg.Records.Sealer)
}

// OnResult handles a message from one of the actor's goroutines or timers.
func (a *aggregator) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *pageWritten:
		a.Pending = append([]any{entity.Save{}, msg}, a.Pending...)
	case *pageSaved:
		a.onPageSaved(msg)
	case *membersFound:
		a.onMembersFound(ctx, msg)
	case *cancellation:
		a.finishCancellation(msg)
	case *completion.RollbacksChecked:
		_ = a.applyFirst(*msg) // never fails
	case *adoptionEnded:
		a.adopting = false
	case *checkAgain:
		a.checkMembers(ctx, a.state.Spec.StartOnEnable && a.state.Phase == completion.PhaseEnabled)
	case *completionEvent:
		a.report(msg.event)
	case *pageLost, *pagesRemoved: // these only unblock the queue
	default:
		owner.ReportUnknown(ctx, msg)
	}
}

// Attention returns an error if the group requires user action, or nil otherwise.
func (a *aggregator) Attention() *errcode.Error {
	return a.state.Attention(len(a.state.Members), a.state.Completed+a.state.Failed+a.state.Canceled)
}

// OnIdle reports whether the actor may be passivated. An unfinished group stays active to receive its members' reports.
func (a *aggregator) OnIdle() (bool, time.Time) {
	if !a.exists || !a.state.Phase.Ended() {
		return !a.exists, time.Time{}
	}
	return true, a.expiry()
}

// expiry returns the time at which a finished group is deleted.
func (a *aggregator) expiry() time.Time {
	due := a.ExpiresAt(a.state.Finished)
	last := a.state.Finished.Add(request.MaxKeep)
	// If the user asked to keep a failed group, delay its deletion so that it can still be retried.
	kept := a.state.Failed > 0 && a.state.Spec.Labels[request.KeepLabel] == "true"
	if kept && last.After(due) {
		return last
	}
	return due
}

// OnStop stops the timers.
func (a *aggregator) OnStop(actor.Context) { entity.StopTimers(a.timer, a.checkTimer) }
