package completionactor

import (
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

// These are the requests to a completion group. A command that only changes the state is a [completion.Event].
type (
	createGroup struct {
		group *recordpb.CompletionGroup
		again bool // replace a finished group
	}
	getGroup       struct{}
	getMembers     struct{}                // like getGroup, but includes all members
	getRetrySource struct{}                // the whole record, so that another group can retry its members
	getPhase       struct{ member string } // also asks whether a transfer is a member
	cancelGroup    struct{}
	// memberReport reports that a member joined, finished or was retried.
	memberReport struct {
		member string
		joins  bool
		phase  transfer.Phase
	}
	// taskReport reports that a task finished. err is nil if it succeeded.
	taskReport struct {
		id  string
		err *errcode.Error
	}
)

// decodeRequest converts a request from its wire format.
func decodeRequest(r *message.EntityRequest) (any, *errcode.Error) {
	switch r.Op {
	case message.OpCreate, message.OpCreateAgain:
		c := createGroup{&recordpb.CompletionGroup{}, r.Op == message.OpCreateAgain}
		return c, entity.Decode(r, c.group)
	case message.OpGet:
		return getGroup{}, nil
	case message.OpMembers:
		return getMembers{}, nil
	case message.OpRetrySource:
		return getRetrySource{}, nil
	case message.OpExists:
		var c clusterpb.MemberCall
		err := entity.Decode(r, &c)
		return getPhase{c.GetId()}, err
	case message.OpCancel:
		return cancelGroup{}, nil
	case message.OpJoin, message.OpMember:
		var c clusterpb.MemberCall
		err := entity.Decode(r, &c)
		return memberReport{c.GetId(), r.Op == message.OpJoin, transfer.Phase(c.GetStatus())}, err
	case message.OpTaskEnded:
		var c recordpb.Task
		err := entity.Decode(r, &c)
		return taskReport{c.GetId(), record.DecodeError(c.GetError())}, err
	case message.OpEnable:
		return completion.Enable{}, nil
	case message.OpRetryCreated:
		return completion.RetryCreated{}, nil
	case message.OpDelete:
		var c clusterpb.DeleteCompletionCall
		err := entity.Decode(r, &c)
		return completion.Delete{Force: c.GetForce()}, err
	}
	return nil, entity.Unreadable(r.Op)
}

// answerPhase responds with the group's phase and whether the given transfer is a member. It leaves out the other
// members to keep the response small, since every member sends this request.
func (a *aggregator) answerPhase(c getPhase, to *actor.PID) *errcode.Error {
	if c.member != "" && a.state.MembersUnread {
		return errcode.Errorf(errcode.Overloaded, "completion group %s is still loading its members; try again", a.At.ID)
	}
	a.Answer(to, func() proto.Message {
		out := &recordpb.CompletionGroup{
			Id:       a.At.ID,
			Phase:    string(a.state.Phase),
			Created:  a.body.GetCreated(),
			TaskKind: a.body.GetTaskKind(),
			Task:     a.state.TaskID,
			Error:    record.EncodeError(a.state.Err),
		}
		if a.state.HasMember(c.member) {
			out.Members = []string{c.member}
		}
		return &clusterpb.CompletionState{Group: out}
	})
	return nil
}

// create creates the group. If it already exists, the request must match it or replace a finished group.
func (a *aggregator) create(c createGroup, to *actor.PID) *errcode.Error {
	asked, err := record.DecodeCompletion(c.group, a.cfg.Records.Sealer)
	again := a.exists && c.again
	replaces := again && a.state.Phase.Ended()
	if old := a.state.Spec.Task; replaces && asked.Spec.Task.LacksSecret() && old != nil && old.URL == asked.Spec.Task.URL {
		asked.Spec.Task.Secret = old.Secret
	}
	isNew := !a.exists || replaces
	underway := a.state.Phase != completion.PhaseOpen || len(a.state.Adopting) > 0
	switch {
	case err != nil:
		return record.Quarantined(a.At, err)
	case isNew && asked.Spec.Task.LacksSecret():
		return completionNotFound(a.At.ID)
	case replaces:
	case again && underway:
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

// repeatCreate handles a request to create a group that already exists. It succeeds if the specs match. If again is
// set, the deadlines may differ and the new one is used, because rerunning a command with a relative deadline such as
// "24h" yields a different time. An open group is never replaced, because a script may still be adding members.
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
		err.Message += "; remove the open group first: godwit completion rm " + a.At.ID
	}
	return err
}

// onMemberReport handles a member that joined, finished or was retried.
func (a *aggregator) onMemberReport(c memberReport, to *actor.PID) *errcode.Error {
	var ev completion.Event
	switch {
	case c.joins:
		ev = completion.Join{ID: c.member}
	case c.phase.Terminal():
		ev = completion.Ended{ID: c.member, Phase: c.phase}
	default:
		ev = completion.Retried{ID: c.member}
	}
	before := len(a.state.Members)
	if err := a.apply(ev); err != nil {
		return err
	}
	if _, adopting := slices.BinarySearch(a.state.Adopting, c.member); !adopting && len(a.state.Members) > before {
		a.joined.recent = append(a.joined.recent, c.member)
	}
	a.Answer(to, nil)
	return nil
}

// answerAfter applies an event and responds once the new state is persisted.
func (a *aggregator) answerAfter(to *actor.PID, ev completion.Event) *errcode.Error {
	if err := a.apply(ev); err != nil {
		return err
	}
	a.Answer(to, a.show)
	return nil
}

func completionNotFound(id string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.CompletionNotFound,
		Op:      "find completion group",
		Subject: id,
		Message: "completion group " + namespace.Plain(id) + " not found",
	}
}

// notEnded returns the error for replacing an unfinished group.
func notEnded(s *completion.State) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.State,
		Op:      "create completion group",
		Subject: s.Spec.ID,
		Field:   "id",
		Message: "completion group has not finished yet; wait for it (godwit completion wait " + s.Spec.ID + "), or choose another ID",
	}
}
