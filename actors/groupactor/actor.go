package groupactor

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

// Config is the configuration shared by a node's transfer groups.
type Config struct {
	*entity.Config
	Cluster groups.Cluster
}

// groupActor grants permits to the members of one transfer group; see package group. Permits are not persisted, because
// each member knows whether it holds one. A new owner therefore queries all nodes before granting any.
type groupActor struct {
	*entity.Shell
	cfg    *Config
	body   *recordpb.Group
	state  group.State
	exists bool
	// members holds the unfinished members. complete is set once all members are known.
	members  *group.Members
	complete bool
	// reports holds each member's last report. step increases with every report, which lets a recount of the members
	// tell which reports arrived after it began.
	reports map[string]memberReport
	step    uint64
	// revoking holds the members that were asked to give up their permit and have not responded yet.
	revoking map[string]bool
	// counting is set while members are being counted. waitingReplies are sent once the count finishes.
	counting       bool
	waitingReplies []countedReply
	// timer triggers the next count at time due. It is nil if no count is scheduled.
	timer *time.Timer
	due   time.Time
	// nextPlan is the earliest time at which a report may trigger reassignment of permits. planScheduled is set if a
	// reassignment is scheduled for that time.
	nextPlan      time.Time
	planScheduled bool
}

// New returns the actor for a transfer group.
func New(cfg *Config, start entity.Start) actor.Actor {
	g := &groupActor{cfg: cfg}
	g.Shell = entity.New(cfg.Config, start, g)
	return g
}

// memberReport describes a member's last report. Reports may arrive out of order. A member is considered to hold a
// permit as soon as it is granted, even before the member confirms it.
type memberReport struct {
	source   string
	sequence uint64
	step     uint64
	// granted is set if the member was granted a permit but has not reported it yet. confirmed is set once the member's
	// owner acknowledges the grant.
	granted, confirmed bool
	// finished is set if a recount of the group's members found that this member finished or left the group.
	finished bool
}

// countedReply is a reply that is deferred until the members are counted.
type countedReply struct {
	to *actor.PID
	// remove requests that the group be removed if it has no members.
	remove bool
	// move is a request to move a member within the group's order, which depends on the other
	// members. It is nil for other requests.
	move *message.EntityRequest
	// early is set if the request arrived while the group was already counting its members. That count may miss
	// recently added members, so a request to reorder them has to wait for the next one.
	early bool
}

type (
	counted struct {
		members []message.Member
		// step is the group's report sequence number at the time the count began.
		step uint64
		err  *errcode.Error
	}
	recount struct{}
	// permitConfirmed reports that a member received its permit. permitRejected reports that the request failed.
	permitConfirmed struct{ id string }
	permitRejected  struct{ id string }
	// revokeSent reports that a member was asked to release its permit.
	revokeSent struct{ id string }
)

func (g *groupActor) Load(ctx actor.Context, body []byte) error {
	g.body = &recordpb.Group{}
	g.exists = body != nil
	g.members = group.NewMembers()
	g.reports = map[string]memberReport{}
	g.revoking = map[string]bool{}
	g.complete = false
	g.counting = false
	g.planScheduled = false
	entity.StopTimers(g.timer)
	g.timer = nil
	if !g.exists {
		return nil
	}
	if err := proto.Unmarshal(body, g.body); err != nil {
		return errors.New("cannot decode record")
	}
	g.state = record.DecodeGroup(g.body)
	g.count(ctx)
	return nil
}

func (g *groupActor) Encode() (proto.Message, error) {
	record.EncodeGroup(g.body, &g.state)
	return g.body, nil
}

// OnIdle reports whether the actor may be passivated. A group with members stays active to grant permits.
func (g *groupActor) OnIdle() (bool, time.Time) {
	if !g.exists {
		return true, time.Time{}
	}
	empty := g.complete && g.members.Len() == 0
	busy := len(g.waitingReplies) > 0 || g.counting
	return empty && !busy, time.Time{}
}

func (g *groupActor) OnRequest(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	mayCreate := r.Op == message.OpCreate || r.Op == message.OpMember
	if !g.exists && !mayCreate {
		return groupNotFound(g.At.ID)
	}
	switch r.Op {
	case message.OpCreate:
		return g.create(ctx, r, to)
	case message.OpMember:
		return g.onMemberReport(ctx, r, to)
	case message.OpExists:
		g.Answer(to, nil)
	case message.OpGet:
		g.answerCountedLater(ctx, countedReply{to: to})
	case message.OpDelete:
		g.answerCountedLater(ctx, countedReply{to: to, remove: true})
	case message.OpChange:
		return g.change(ctx, r, to, false)
	default:
		return entity.Unreadable(r.Op)
	}
	return nil
}

func (g *groupActor) create(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	asked := &recordpb.Group{}
	if err := entity.Decode(r, asked); err != nil {
		return err
	}
	spec := record.DecodeGroup(asked).Spec
	switch {
	case g.exists && !record.SameGroup(&spec, &g.state.Spec):
		return entity.Conflict("group", g.At.ID)
	case g.exists:
		g.answerCountedLater(ctx, countedReply{to: to})
		return nil
	}
	g.begin(ctx, spec)
	g.Answer(to, func() proto.Message {
		out := g.publicState()
		out.Created = true
		return out
	})
	return nil
}

func (g *groupActor) begin(ctx actor.Context, spec group.Spec) {
	g.state = group.New(spec, time.Now().UTC())
	g.exists = true
	g.body = &recordpb.Group{}
	g.Queue(entity.Save{})
	g.count(ctx)
}

// onMemberReport handles a member's report. The group is created if it does not exist yet.
func (g *groupActor) onMemberReport(ctx actor.Context, r *message.EntityRequest, to *actor.PID) *errcode.Error {
	m := &clusterpb.Member{}
	if err := entity.Decode(r, m); err != nil {
		return err
	}
	if now := message.DecodeMember(m); !g.exists && !g.isMember(&now) {
		g.Answer(to, nil) // the group was removed after its last member left
		return nil
	}
	if !g.exists {
		g.begin(ctx, group.Spec{Name: g.At.ID, Behavior: group.Parallel})
	}
	g.Answer(to, nil)
	last := g.reports[m.GetId()]
	if last.source == m.GetSource() && last.sequence >= m.GetSequence() {
		return nil
	}
	g.countLater(ctx, g.recountDelay())
	if last.finished && m.GetTurn() {
		return nil // a stale report would take the permit from the next member
	}
	now := g.newReport(m.GetId())
	now.source = m.GetSource()
	now.sequence = m.GetSequence()
	now.finished = false
	now.granted = last.granted && !m.GetTurn()
	g.put(message.DecodeMember(m), now)
	if _, member := g.members.Get(m.GetId()); member && now.granted && last.source != m.GetSource() {
		// The member has moved to another node. Send the permit again, since it may have gone to the previous owner.
		g.sendPermits(ctx, []string{m.GetId()}, true)
	}
	g.updatePermitsSoon(ctx)
	return nil
}

// newReport returns a copy of a member's last report with a new sequence number, so that a member count that began
// earlier does not overwrite it.
func (g *groupActor) newReport(id string) memberReport {
	g.step++
	h := g.reports[id]
	h.step = g.step
	return h
}

// isMember reports whether a transfer is unfinished and still in the group.
func (g *groupActor) isMember(m *message.Member) bool {
	return !m.Phase.Terminal() && m.Group == g.At.ID
}

// put updates a member's state. If the member finished or left the group, its report is kept until the next recount,
// because older reports may still arrive out of order.
func (g *groupActor) put(m message.Member, h memberReport) {
	if !g.isMember(&m) {
		g.members.Remove(m.ID)
		g.reports[m.ID] = h
		return
	}
	known := groupMember(&m)
	if h.granted && known.Status == group.Waiting {
		// The permit was granted, but the member has not reported it yet.
		known.HasPermit = true
	}
	g.members.Put(known)
	g.reports[m.ID] = h
}

func groupMember(m *message.Member) group.Member {
	out := group.Member{
		ID:        m.ID,
		Priority:  m.Priority,
		Created:   m.Created,
		HasPermit: m.HasPermit,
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
		// The member may be running on an unreachable node.
		out.Status = group.Running
		out.HasPermit = true
	}
	return out
}

func (g *groupActor) change(ctx actor.Context, r *message.EntityRequest, to *actor.PID, counted bool) *errcode.Error {
	c := &clusterpb.GroupChange{}
	if err := entity.Decode(r, c); err != nil {
		return err
	}
	if c.GetEtag() != "" && c.GetEtag() != g.ETag() {
		return staleGroup(g.At.ID)
	}
	if c.GetMove() != nil && !counted {
		// A transfer is accepted before it is reported to its group, so the group may not know all its members yet.
		// Recount them before changing their order.
		g.answerCountedLater(ctx, countedReply{to: to, move: r})
		return nil
	}
	state, err := group.ApplyChange(g.state, g.members, groups.DecodeChange(c), time.Now().UTC())
	if err != nil {
		return err
	}
	g.state = state
	g.Queue(entity.Save{}, updatePermits{})
	g.Answer(to, func() proto.Message { return g.publicState() })
	return nil
}

func (g *groupActor) OnResult(ctx actor.Context, msg any) {
	switch msg := msg.(type) {
	case *recount:
		g.timer = nil
		g.updatePermits(ctx)
		g.count(ctx)
	case *planDue:
		g.planScheduled = false
		g.updatePermits(ctx)
	case *counted:
		g.onCounted(ctx, msg)
	case *permitConfirmed:
		if g.reports[msg.id].granted {
			h := g.newReport(msg.id)
			h.confirmed = true
			g.reports[msg.id] = h
		}
	case *revokeSent:
		delete(g.revoking, msg.id)
	case *permitRejected:
		delete(g.revoking, msg.id)
		// The next recount of the members will show whether this member received its permit.
		if h, ok := g.reports[msg.id]; ok {
			h.granted = false
			g.reports[msg.id] = h
		}
		g.countLater(ctx, recountRetryDelay)
	default:
		owner.ReportUnknown(ctx, msg)
	}
}
