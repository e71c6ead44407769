package completionactor

import (
	"errors"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// MemberCheckInterval is how often a completion group checks its members, in case a report was
// lost.
const MemberCheckInterval = 20 * time.Second

// recheckDelay is the delay before the members are checked again after an error.
const recheckDelay = 500 * time.Millisecond

// maxWaitingShown is the limit for members in WaitingOn.
const maxWaitingShown = 100

// aggregator runs one completion group: it turns messages into events, and executes the
// effects of package completion.
type aggregator struct {
	*entity.Shell
	cfg   *Config
	body  *recordpb.CompletionGroup
	state completion.State
	// exists means that the group has a record, or that its record is being created.
	exists bool
	// timer is for the next Tick, checkTimer for the next check of members.
	timer, checkTimer *time.Timer
	// checking and adopting mean that the members are being checked or adopted.
	checking, adopting bool
	// recorded is the last phase that was written, or is being written.
	recorded completion.Phase
	// joined tracks the members that have joined. It is kept while the group is open.
	joined *joinedMembers
}

// New returns the actor of a completion group.
func New(cfg *Config, start entity.Start) actor.Actor {
	a := &aggregator{cfg: cfg}
	a.Shell = entity.New(cfg.Config, start, a)
	return a
}

// Results of the group's goroutines.
type (
	membersFound struct {
		// idle are members whose start has failed, or was undone by a rollback of the state store.
		idle  []string
		ended map[string]transfer.Phase
		gone  []string
		// retried has the members that failed and are running again.
		retried []string
		// incomplete means that some shards were moving between nodes, or that some records could
		// not be read.
		incomplete bool
	}
	completionEvent struct{ event completion.Event }
	checkAgain      struct{}
	adoptionEnded   struct{}
	// phaseRecorded is queued after the first write of a phase.
	phaseRecorded struct{ phase completion.Phase }
)

func (a *aggregator) Restore(ctx actor.Context, body []byte) error {
	entity.StopTimers(a.timer, a.checkTimer)
	// A check of the members may have been running when the actor restarted or reloaded its record. The
	// result of that check is discarded, so it would never reset the flag, and no further check would begin.
	a.checking = false
	a.adopting = false
	a.body = &recordpb.CompletionGroup{}
	a.exists = body != nil
	if !a.exists {
		a.state = completion.State{}
		return nil
	}
	if err := proto.Unmarshal(body, a.body); err != nil {
		return errors.New("its record is not readable")
	}
	state, err := record.DecodeCompletion(a.body, a.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	a.state = state
	a.recorded = state.Phase
	a.joined = &joinedMembers{
		pages:     a.body.GetMemberPages(),
		recent:    a.body.GetMembers(),
		inMarkers: !a.body.GetSealedMembers(),
	}
	if a.state.Phase == completion.PhaseEnabled { // it decides again
		a.state.Unsuccessful = nil
	}
	a.report(completion.Recovered{})
	if a.state.Phase.Ended() && time.Now().After(a.expiry()) {
		a.report(completion.Delete{})
	}
	return nil
}

func (a *aggregator) Encode() (proto.Message, error) {
	if a.state.Phase == completion.PhaseOpen || a.state.MembersUnread {
		a.body.Members = a.joined.recent
		a.body.MemberPages = a.joined.pages
		a.body.SealedMembers = !a.joined.inMarkers
	} else {
		record.EncodeMembers(a.body, &a.state)
	}
	if a.state.Phase.Undecided() {
		a.body.MemberPhases = nil // an earlier version would decide without updating them
	}
	return a.body, record.EncodeCompletion(a.body, &a.state, a.cfg.Records.Sealer)
}

// Idle reports whether the actor may stop. The actor of a group that has not ended keeps running to
// receive reports from the members.
func (a *aggregator) Idle() (bool, time.Time) {
	if !a.exists || !a.state.Phase.Ended() {
		return !a.exists, time.Time{}
	}
	return true, a.expiry()
}

// Attention implements [entity.Judge].
func (a *aggregator) Attention() *errcode.Error {
	return a.state.Attention(len(a.state.Members), a.state.Completed+a.state.Failed+a.state.Canceled)
}

// expiry returns when an ended group is deleted. A program that comes back after a month may still retry its group.
func (a *aggregator) expiry() time.Time {
	due := a.ExpiresAt(a.state.Finished)
	last := a.state.Finished.Add(request.MaxKeep)
	if a.state.Failed > 0 && a.state.Spec.Labels[request.KeepLabel] == "true" && last.After(due) {
		return last
	}
	return due
}

func (a *aggregator) apply(ev completion.Event) *errcode.Error {
	state, effects, err := completion.Apply(a.state, ev, completion.Context{Now: time.Now()})
	a.state = state
	a.queueEffects(effects)
	return err
}

// report applies an event that cannot be refused.
func (a *aggregator) report(ev completion.Event) {
	if a.exists {
		_ = a.apply(ev)
	}
}

// queueEffects queues effects.
func (a *aggregator) queueEffects(effects []completion.Effect) {
	for _, e := range effects {
		if _, ok := e.(completion.Persist); !ok {
			_, gone := e.(completion.Remove) // from here on it answers that there is no such group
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

func (a *aggregator) HandleRequest(_ actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if !a.exists && r.Op != message.OpCreate && r.Op != message.OpCreateAgain {
		return completionNotFound(a.At.ID)
	}
	switch r.Op {
	case message.OpCreate, message.OpCreateAgain:
		return a.create(r, to)
	case message.OpGet:
		a.Answer(to, a.show)
	case message.OpExists:
		return a.answerPhase(r, to)
	case message.OpRetrySource:
		a.Answer(to, func() proto.Message {
			out := a.shown()
			out.Group = proto.CloneOf(a.body)
			return out
		})
	case message.OpMembers:
		a.Answer(to, func() proto.Message {
			out := a.shown()
			record.EncodeMembers(out.Group, &a.state)
			return out
		})
	case message.OpJoin, message.OpMember:
		return a.onMemberReport(r, to)
	case message.OpEnable:
		return a.answerAfter(to, completion.Enable{})
	case message.OpDelete:
		var c clusterpb.DeleteCompletionCall
		if err := entity.Decode(r, &c); err != nil {
			return err
		}
		return a.answerAfter(to, completion.Delete{Force: c.GetForce()})
	case message.OpRetryCreated:
		return a.answerAfter(to, completion.RetryCreated{})
	case message.OpTaskEnded:
		var c recordpb.Task
		if err := entity.Decode(r, &c); err != nil {
			return err
		}
		if c.GetId() == completion.TaskID(a.At.ID, a.state.Run) {
			return a.answerAfter(to, completion.TaskEnded{
				Succeeded: c.GetError() == nil,
				Err:       record.DecodeError(c.GetError()),
			})
		}
		a.Answer(to, nil) // of an earlier group of this id
	default:
		return entity.Unreadable(r.Op)
	}
	return nil
}

// answerPhase responds with the phase, and with the given transfer if it is a member. It is called
// for every member, so it omits the other members.
func (a *aggregator) answerPhase(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	var c clusterpb.MemberCall
	if err := entity.Decode(r, &c); err != nil {
		return err
	}
	if c.GetId() != "" && a.state.MembersUnread {
		return errcode.Errorf(errcode.Overloaded, "completion group %s is loading its members; try again", a.At.ID)
	}
	a.Answer(to, func() proto.Message {
		out := &recordpb.CompletionGroup{
			Id:       a.At.ID,
			Phase:    string(a.state.Phase),
			Created:  a.body.GetCreated(),
			TaskKind: a.body.GetTaskKind(),
		}
		if a.state.HasMember(c.GetId()) {
			out.Members = []string{c.GetId()}
		}
		return &clusterpb.CompletionState{Group: out}
	})
	return nil
}

// create creates a group, or compares the request with the existing one.
func (a *aggregator) create(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	var c recordpb.CompletionGroup
	if err := entity.Decode(r, &c); err != nil {
		return err
	}
	asked, err := record.DecodeCompletion(&c, a.cfg.Records.Sealer)
	again := a.exists && r.Op == message.OpCreateAgain
	replaces := again && a.state.Phase.Ended()
	if old := a.state.Spec.Task; replaces && asked.Spec.Task.LacksSecret() && old != nil && old.URL == asked.Spec.Task.URL {
		asked.Spec.Task.Secret = old.Secret
	}
	switch {
	case err != nil:
		return record.Quarantined(a.At, err)
	case (!a.exists || replaces) && asked.Spec.Task.LacksSecret():
		return completionNotFound(a.At.ID)
	case replaces:
	case again && (a.state.Phase != completion.PhaseOpen || len(a.state.Adopting) > 0):
		return notEnded(&a.state)
	case a.exists:
		return a.repeatCreate(asked.Spec, again, to)
	}
	state, effects := completion.New(asked.Spec, time.Now().UTC(), asked.Adopting...)
	state.Run = record.NewNonce()
	state.Inherited = asked.Inherited
	entity.StopTimers(a.timer, a.checkTimer)
	a.checking = false
	a.state = state
	a.exists = true
	a.body = &recordpb.CompletionGroup{}
	a.joined = &joinedMembers{}
	a.Queue(removePages{})
	a.queueEffects(effects)
	a.Answer(to, func() proto.Message {
		out := a.shown()
		out.Created = true
		return out
	})
	return nil
}

// repeatCreate returns the existing group if it has the same spec. With again, the group is open and
// takes the new deadline, because "24h" is a different time every night. An open group is never
// replaced: the script that fills it may still be running.
func (a *aggregator) repeatCreate(spec completion.Spec, again bool, to *actor.PID) *errcode.Error {
	existing := a.state.Spec
	if again {
		existing.Deadline = spec.Deadline
	}
	if record.SameCompletion(&spec, &existing) {
		return a.answerAfter(to, completion.SetDeadline{Time: existing.Deadline})
	}
	err := entity.Conflict("completion group", a.At.ID)
	if again {
		err.Message += "; it is still open, so remove it first: godwit completion rm " + a.At.ID
	}
	return err
}

// onMemberReport handles a report about a member.
func (a *aggregator) onMemberReport(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	var c clusterpb.MemberCall
	if err := entity.Decode(r, &c); err != nil {
		return err
	}
	var ev completion.Event
	switch phase := transfer.Phase(c.GetStatus()); {
	case r.Op == message.OpJoin:
		ev = completion.Join{ID: c.GetId()}
	case phase.Terminal():
		ev = completion.Ended{ID: c.GetId(), Phase: phase}
	default:
		ev = completion.Retried{ID: c.GetId()}
	}
	before := len(a.state.Members)
	if err := a.apply(ev); err != nil {
		return err
	}
	if _, adopting := slices.BinarySearch(a.state.Adopting, c.GetId()); !adopting && len(a.state.Members) > before {
		a.joined.recent = append(a.joined.recent, c.GetId())
	}
	a.Answer(to, nil)
	return nil
}

// answerAfter applies an event, and responds when the result is recorded.
func (a *aggregator) answerAfter(to *actor.PID, ev completion.Event) *errcode.Error {
	if err := a.apply(ev); err != nil {
		return err
	}
	a.Answer(to, a.show)
	return nil
}

func (a *aggregator) HandleResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *membersRead:
		a.onMembersRead(msg)
	case *pageWritten:
		a.Pending = append([]any{entity.Save{}, msg}, a.Pending...)
	case *pageSaved:
		a.onPageSaved(msg)
	case *membersFound:
		a.checking = false
		for id, phase := range msg.ended {
			a.report(completion.Ended{ID: id, Phase: phase})
		}
		for _, id := range msg.gone {
			a.report(completion.Left{ID: id})
		}
		for _, id := range msg.retried {
			a.report(completion.Retried{ID: id})
		}
		if len(msg.idle) > 0 {
			a.startMembers(ctx, msg.idle)
		}
		if msg.incomplete {
			a.checkLater(ctx, recheckDelay)
		} else if a.state.Phase == completion.PhaseEnabled {
			a.checkLater(ctx, MemberCheckInterval)
		}
	case *adoptionEnded:
		a.adopting = false
	case *checkAgain:
		a.checkMembers(ctx, a.state.Spec.StartOnEnable && a.state.Phase == completion.PhaseEnabled)
	case *completionEvent:
		a.report(msg.event)
	}
}

func completionNotFound(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.CompletionNotFound,
		Op:      "find completion group",
		Subject: id,
		Message: "there is no completion group with the ID " + namespace.Plain(id),
	}
}

// notEnded returns the error for replacing a group that has not ended.
func notEnded(s *completion.State) *errcode.Error {
	e := &errcode.Error{
		Code:    errcode.State,
		Op:      "create completion group",
		Subject: s.Spec.ID,
		Field:   "id",
		Message: "the completion group has not ended yet; wait for it (godwit completion wait " + s.Spec.ID + "), or choose another ID",
	}
	if s.Phase == completion.PhaseTriggered {
		e.Message = "the members of this group have ended, but its task has not succeeded yet (godwit task show " + s.TaskID +
			"); to cancel the task: godwit task cancel " + s.TaskID
	}
	return e
}
