package groupactor

import (
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
)

// recountInterval is how often a transfer group counts its members, and recountRetryDelay is the
// delay before a retry after an error.
const (
	recountInterval   = 5 * time.Second
	recountRetryDelay = 500 * time.Millisecond
)

// logic grants turns to the members of one transfer group; see package group. Turns are not
// recorded, because each member knows its own turn. A new owner therefore asks all nodes before it
// grants any turn.
type logic struct {
	*entity.Shell
	cfg    *Config
	body   *recordpb.Group
	state  group.State
	exists bool
	// members has the members that have not ended. complete means that all members are known.
	members  *group.Members
	complete bool
	// reports has the last report of each member. step is a sequence number that increases with
	// each report.
	reports map[string]memberReport
	step    uint64
	// revoking has the members with a pending request to give up their turn.
	revoking map[string]bool
	// counting means that members are being counted. waitingReplies get their responses afterwards.
	counting       bool
	waitingReplies []countedReply
	// timer is for the next count, nil if there is none; due is its time.
	timer *time.Timer
	due   time.Time
	// nextPlan is the earliest time at which reports may cause the turns to be planned again.
	// planScheduled means that this planning is scheduled for that time.
	nextPlan      time.Time
	planScheduled bool
}

// New returns the actor of a transfer group.
func New(cfg *Config, start entity.Start) actor.Actor {
	l := &logic{cfg: cfg}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}

// memberReport describes the last report of a member. Reports may arrive out of order. A member is
// considered to have its turn as soon as the turn is granted, even before the member confirms it.
type memberReport struct {
	source   string
	sequence uint64
	step     uint64
	// granted means that the member was granted a turn and has not reported it yet. confirmed means
	// that the member's owner has responded.
	granted, confirmed bool
}

// countedReply is a reply that waits until the members are counted.
type countedReply struct {
	to *actor.PID
	// remove means that the group is to be removed if it has no members.
	remove bool
	// move is a request to move a member within the group's order, which depends on the other
	// members. It is nil for other requests.
	move *message.EntityRequest
	// early means that the request arrived during a count, which may have missed some members.
	early bool
}

type (
	counted struct {
		members []message.Member
		// step is the value of logic.step when the count began.
		step uint64
		err  *errcode.Error
	}
	recount struct{}
	// turnConfirmed reports that a member knows of its turn, turnRefused that the message failed.
	turnConfirmed struct{ id string }
	turnRefused   struct{ id string }
	// revokeSent reports that a member was asked to give its turn back.
	revokeSent struct{ id string }
)

func (l *logic) Restore(ctx actor.Context, body []byte) error {
	l.body = &recordpb.Group{}
	l.exists = body != nil
	l.members = group.NewMembers()
	l.reports = map[string]memberReport{}
	l.revoking = map[string]bool{}
	l.complete = false
	l.counting = false
	l.planScheduled = false
	entity.StopTimers(l.timer)
	l.timer = nil
	if !l.exists {
		return nil
	}
	if err := proto.Unmarshal(body, l.body); err != nil {
		return errors.New("its record is not readable")
	}
	l.state = record.DecodeGroup(l.body)
	l.count(ctx)
	return nil
}

func (l *logic) Encode() (proto.Message, error) {
	record.EncodeGroup(l.body, &l.state)
	return l.body, nil
}

// Idle reports whether the actor may stop. The actor of a group with members keeps running to grant
// turns.
func (l *logic) Idle() (bool, time.Time) {
	return !l.exists || (l.complete && l.members.Len() == 0 && len(l.waitingReplies) == 0 && !l.counting), time.Time{}
}

func (l *logic) HandleRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	if !l.exists && r.Op != message.OpCreate && r.Op != message.OpMember {
		return groupNotFound(l.At.ID)
	}
	switch r.Op {
	case message.OpCreate:
		return l.create(ctx, r, to)
	case message.OpMember:
		return l.onMemberReport(ctx, r, to)
	case message.OpExists:
		l.Answer(to, nil)
	case message.OpGet:
		l.answerCountedLater(ctx, countedReply{to: to})
	case message.OpDelete:
		l.answerCountedLater(ctx, countedReply{to: to, remove: true})
	case message.OpChange:
		return l.change(ctx, r, to, false)
	default:
		return entity.Unreadable(r.Op)
	}
	return nil
}

func (l *logic) create(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	asked := &recordpb.Group{}
	if err := entity.Decode(r, asked); err != nil {
		return err
	}
	spec := record.DecodeGroup(asked).Spec
	switch {
	case l.exists && !record.SameGroup(&spec, &l.state.Spec):
		return entity.Conflict("group", l.At.ID)
	case l.exists:
		l.answerCountedLater(ctx, countedReply{to: to})
		return nil
	}
	l.begin(ctx, spec)
	l.Answer(to, func() proto.Message {
		out := l.shown()
		out.Created = true
		return out
	})
	return nil
}

// begin creates the group.
func (l *logic) begin(ctx actor.Context, spec group.Spec) {
	l.state = group.New(spec, time.Now().UTC())
	l.exists = true
	l.body = &recordpb.Group{}
	l.Queue(entity.Save{})
	l.count(ctx)
}

// onMemberReport handles a report of a member. A transfer may be in a group that does not exist
// yet.
func (l *logic) onMemberReport(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	m := &clusterpb.Member{}
	if err := entity.Decode(r, m); err != nil {
		return err
	}
	if now := message.DecodeMember(m); !l.exists && !l.isMember(&now) {
		l.Answer(to, nil) // it was the last one of a group that was removed since
		return nil
	}
	if !l.exists {
		l.begin(ctx, group.Spec{Name: l.At.ID, Behavior: group.Parallel})
	}
	l.Answer(to, nil)
	last := l.reports[m.GetId()]
	if last.source == m.GetSource() && last.sequence >= m.GetSequence() {
		return nil
	}
	now := l.newReport(m.GetId())
	now.source = m.GetSource()
	now.sequence = m.GetSequence()
	now.granted = last.granted && !m.GetTurn()
	l.put(message.DecodeMember(m), now)
	if _, member := l.members.Get(m.GetId()); member && now.granted && last.source != m.GetSource() {
		// The member has a new owner, and the turn may have been granted to the previous owner.
		l.sendTurns(ctx, []string{m.GetId()}, true)
	}
	l.updateTurnsSoon(ctx)
	l.countLater(ctx, l.recountDelay())
	return nil
}

// newReport returns the last report of a member with a new step.
func (l *logic) newReport(id string) memberReport {
	l.step++
	h := l.reports[id]
	h.step = l.step
	return h
}

// isMember reports whether a transfer has neither ended nor left the group.
func (l *logic) isMember(m *message.Member) bool {
	return !m.Phase.Terminal() && m.Group == l.At.ID
}

// put sets the state of a member. The report of a member that has ended or left is kept until the
// next count, since older reports may still arrive.
func (l *logic) put(m message.Member, h memberReport) {
	if !l.isMember(&m) {
		l.members.Remove(m.ID)
		l.reports[m.ID] = h
		return
	}
	known := groupMember(&m)
	if h.granted && known.Status == group.Waiting {
		// The turn was granted, and is not reported yet.
		known.Turn = true
	}
	l.members.Put(known)
	l.reports[m.ID] = h
}

func (l *logic) forgetMember(id string) {
	l.members.Remove(id)
	delete(l.reports, id)
}

// groupMember converts a member for package group.
func groupMember(m *message.Member) group.Member {
	out := group.Member{
		ID:        m.ID,
		Priority:  m.Priority,
		Created:   m.Created,
		Turn:      m.Turn,
		NotBefore: m.NotBefore,
	}
	switch m.Phase {
	case transfer.PhaseIdle:
		out.Status = group.Idle
	case transfer.PhasePaused:
		out.Status = group.Paused
	case transfer.PhaseQueued:
		out.Status = group.Waiting
		if m.NotBefore.After(time.Now()) {
			out.Status = group.Delayed
		}
	default:
		// The member may be running on a node that cannot be reached.
		out.Status = group.Running
		out.Turn = true
	}
	return out
}

func (l *logic) change(ctx actor.Context, r *message.EntityRequest, to *actor.PID, counted bool) *errcode.Error {
	c := &clusterpb.GroupChange{}
	if err := entity.Decode(r, c); err != nil {
		return err
	}
	if c.GetEtag() != "" && c.GetEtag() != l.ETag() {
		return staleGroup(l.At.ID)
	}
	if c.GetMove() != nil && !counted {
		// A transfer is accepted before it is reported to its group, so the group may not know all
		// its members yet. Count them before moving one.
		l.answerCountedLater(ctx, countedReply{to: to, move: r})
		return nil
	}
	state, err := group.ApplyChange(l.state, l.members, groups.DecodeChange(c), time.Now().UTC())
	if err != nil {
		return err
	}
	l.state = state
	l.Queue(entity.Save{}, updateTurns{})
	l.Answer(to, func() proto.Message { return l.shown() })
	return nil
}

func (l *logic) HandleResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *recount:
		l.timer = nil
		l.updateTurns(ctx)
		l.count(ctx)
	case *planDue:
		l.planScheduled = false
		l.updateTurns(ctx)
	case *counted:
		l.onCounted(ctx, msg)
	case *turnConfirmed:
		if l.reports[msg.id].granted {
			h := l.newReport(msg.id)
			h.confirmed = true
			l.reports[msg.id] = h
		}
	case *revokeSent:
		delete(l.revoking, msg.id)
	case *turnRefused:
		delete(l.revoking, msg.id)
		// The next count shows whether the member has its turn.
		if h, ok := l.reports[msg.id]; ok {
			h.granted = false
			l.reports[msg.id] = h
		}
		l.countLater(ctx, recountRetryDelay)
	}
}
