package groupactor

import (
	"errors"
	"maps"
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
)

// MemberCheckInterval is how often a completion group checks its members, in case a report was
// lost.
const MemberCheckInterval = 20 * time.Second

// maxWaitingShown is the limit for members in WaitingOn.
const maxWaitingShown = 100

// completionLogic runs one completion group: it turns messages into events, and executes the
// effects of package completion.
type completionLogic struct {
	*entity.Shell
	cfg   *Config
	body  *recordpb.CompletionGroup
	state completion.State
	// exists means that the group has a record, or that its record is being created.
	exists bool
	// timer is for the next Tick, checkTimer for the next check of members.
	timer, checkTimer *time.Timer
	// checking means that the members are being checked.
	checking bool
	// recorded is the last phase that was written, or is being written.
	recorded completion.Phase
	// joined tracks the members that have joined. It is kept while the group is open.
	joined *joinedMembers
}

// Results of the group's goroutines.
type (
	membersFound struct {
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
	// phaseRecorded is queued after the first write of a phase.
	phaseRecorded struct{ phase completion.Phase }
)

func (l *completionLogic) Restore(ctx actor.Context, body []byte) error {
	entity.StopTimers(l.timer, l.checkTimer)
	l.checking = false // what an earlier instance counts is not reported any more
	l.body = &recordpb.CompletionGroup{}
	l.exists = body != nil
	if !l.exists {
		l.state = completion.State{}
		return nil
	}
	if err := proto.Unmarshal(body, l.body); err != nil {
		return errors.New("its record is not readable")
	}
	state, err := record.DecodeCompletion(l.body, l.cfg.Records.Sealer)
	if err != nil {
		return err
	}
	l.state = state
	l.recorded = state.Phase
	l.joined = &joinedMembers{
		pages:     l.body.GetMemberPages(),
		recent:    l.body.GetMembers(),
		inMarkers: !l.body.GetSealedMembers(),
	}
	l.report(completion.Recovered{})
	if l.state.Phase.Ended() && time.Now().After(l.ExpiresAt(l.state.Finished)) {
		l.report(completion.Delete{})
	}
	return nil
}

func (l *completionLogic) Encode() (proto.Message, error) {
	if l.state.Phase == completion.PhaseOpen || l.state.MembersUnread {
		l.body.Members = l.joined.recent
		l.body.MemberPages = l.joined.pages
		l.body.SealedMembers = !l.joined.inMarkers
	} else {
		record.EncodeMembers(l.body, &l.state)
	}
	return l.body, record.EncodeCompletion(l.body, &l.state, l.cfg.Records.Sealer)
}

// Idle reports whether the actor may stop. The actor of a group that has not ended keeps running to
// receive reports from the members.
func (l *completionLogic) Idle() (bool, time.Time) {
	if !l.exists || !l.state.Phase.Ended() {
		return !l.exists, time.Time{}
	}
	return true, l.ExpiresAt(l.state.Finished)
}

func (l *completionLogic) apply(ev completion.Event) *errcode.Error {
	state, effects, err := completion.Apply(l.state, ev, completion.Context{Now: time.Now()})
	l.state = state
	l.queueEffects(effects)
	return err
}

// report applies an event that cannot be refused.
func (l *completionLogic) report(ev completion.Event) {
	if l.exists {
		_ = l.apply(ev)
	}
}

// queueEffects queues effects.
func (l *completionLogic) queueEffects(effects []completion.Effect) {
	for _, e := range effects {
		if _, ok := e.(completion.Persist); !ok {
			_, gone := e.(completion.Remove) // from here on it answers that there is no such group
			l.exists = l.exists && !gone
			l.Queue(e)
			continue
		}
		l.Queue(savePage{}, entity.Save{})
		if l.state.Phase != l.recorded {
			l.recorded = l.state.Phase
			l.Queue(phaseRecorded{l.state.Phase})
		}
	}
}

func (l *completionLogic) HandleRequest(_ actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if !l.exists && r.Op != message.OpCreate && r.Op != message.OpCreateAgain {
		return completionNotFound(l.At.ID)
	}
	switch r.Op {
	case message.OpCreate, message.OpCreateAgain:
		return l.create(r, to)
	case message.OpGet:
		l.Answer(to, l.show)
	case message.OpExists:
		return l.answerPhase(r, to)
	case message.OpRetrySource:
		l.Answer(to, func() proto.Message {
			out := l.shown()
			out.Group = proto.CloneOf(l.body)
			return out
		})
	case message.OpMembers:
		l.Answer(to, func() proto.Message {
			out := l.shown()
			out.Group.Members = slices.Sorted(maps.Keys(l.state.Members))
			return out
		})
	case message.OpJoin, message.OpMember:
		return l.onMemberReport(r, to)
	case message.OpEnable:
		return l.answerAfter(to, completion.Enable{})
	case message.OpDelete:
		return l.answerAfter(to, completion.Delete{})
	case message.OpTaskEnded:
		var c recordpb.Task
		if err := entity.Decode(r, &c); err != nil {
			return err
		}
		if c.GetId() == completion.TaskID(l.At.ID, l.state.Run) {
			return l.answerAfter(to, completion.TaskEnded{
				Succeeded: c.GetError() == nil,
				Err:       record.DecodeError(c.GetError()),
			})
		}
		l.Answer(to, nil) // of an earlier group of this id
	default:
		return entity.Unreadable(r.Op)
	}
	return nil
}

// answerPhase responds with the phase, and with the given transfer if it is a member. It is called
// for every member, so it omits the other members.
func (l *completionLogic) answerPhase(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	var c clusterpb.MemberCall
	if err := entity.Decode(r, &c); err != nil {
		return err
	}
	l.Answer(to, func() proto.Message {
		out := &recordpb.CompletionGroup{Id: l.At.ID, Phase: string(l.state.Phase)}
		if _, member := l.state.Members[c.GetId()]; member {
			out.Members = []string{c.GetId()}
		}
		return &clusterpb.CompletionState{Group: out}
	})
	return nil
}

// create creates a group, or compares the request with the existing one.
func (l *completionLogic) create(r *message.EntityRequest, to *actor.PID) *errcode.Error {
	var c recordpb.CompletionGroup
	if err := entity.Decode(r, &c); err != nil {
		return err
	}
	asked, err := record.DecodeCompletion(&c, l.cfg.Records.Sealer)
	again := l.exists && r.Op == message.OpCreateAgain
	replaces := again && l.state.Phase.Ended()
	if old := l.state.Spec.Task; replaces && asked.Spec.Task.LacksSecret() && old != nil && old.URL == asked.Spec.Task.URL {
		asked.Spec.Task.Secret = old.Secret
	}
	switch {
	case err != nil:
		return record.Quarantined(l.At, err)
	case (!l.exists || replaces) && asked.Spec.Task.LacksSecret():
		return completionNotFound(l.At.ID)
	case replaces:
	case again && l.state.Phase != completion.PhaseOpen:
		return notEnded(&l.state)
	case l.exists && !record.SameCompletion(&asked.Spec, &l.state.Spec):
		return entityConflict("completion group", l.At.ID)
	case l.exists:
		l.Answer(to, l.show)
		return nil
	}
	state, effects := completion.New(asked.Spec, time.Now().UTC(), asked.Adopting...)
	state.Run = record.NewNonce()
	entity.StopTimers(l.timer, l.checkTimer)
	l.checking = false
	l.state = state
	l.exists = true
	l.body = &recordpb.CompletionGroup{}
	l.joined = &joinedMembers{}
	l.Queue(removePages{})
	l.queueEffects(effects)
	l.Answer(to, func() proto.Message {
		out := l.shown()
		out.Created = true
		return out
	})
	return nil
}

// onMemberReport handles a report about a member.
func (l *completionLogic) onMemberReport(r *message.EntityRequest, to *actor.PID) *errcode.Error {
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
	before := len(l.state.Members)
	if err := l.apply(ev); err != nil {
		return err
	}
	if _, adopting := slices.BinarySearch(l.state.Adopting, c.GetId()); !adopting && len(l.state.Members) > before {
		l.joined.recent = append(l.joined.recent, c.GetId())
	}
	l.Answer(to, nil)
	return nil
}

// answerAfter applies an event, and responds when the result is recorded.
func (l *completionLogic) answerAfter(to *actor.PID, ev completion.Event) *errcode.Error {
	if err := l.apply(ev); err != nil {
		return err
	}
	l.Answer(to, l.show)
	return nil
}

func (l *completionLogic) HandleResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *membersRead:
		l.onMembersRead(msg)
	case *pageSaved:
		l.onPageSaved(msg)
	case *membersFound:
		l.checking = false
		for id, phase := range msg.ended {
			l.report(completion.Ended{ID: id, Phase: phase})
		}
		for _, id := range msg.gone {
			l.report(completion.Left{ID: id})
		}
		for _, id := range msg.retried {
			l.report(completion.Retried{ID: id})
		}
		if msg.incomplete {
			l.checkLater(ctx, recountRetryDelay)
			return
		}
		l.checkLater(ctx, MemberCheckInterval)
	case *checkAgain:
		l.checkMembers(ctx)
	case *completionEvent:
		l.report(msg.event)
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

func entityConflict(what, id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.IDConflict,
		Op:      "create " + what,
		Subject: id,
		Field:   "id",
		Message: "there is another " + what + " with this ID and different settings",
	}
}
