package godwit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// maxAdded is how many members a node adds to a group in one call.
const maxAdded = 10000

// startTimeout is how long after the creation of a member its StartGroup may still be running, perhaps in another program.
const startTimeout = time.Minute

var errAbandoned = errors.New("transfer was never started; call StartGroup again, or cancel the transfer")

// Group says what happens once when all its transfers have ended, with any outcome, even if your program has exited.
// The program of Run may be your own, which then opens the same folder and finds the members in Manager.Transfers.
// It is started again only if a reboot cuts it off. If it fails, the members have an Attention. On a service, the
// operator defines the commands and the notification channel "desktop", and a command that fails is repeated.
type Group struct {
	ID               string // optional: letters, digits and "_-"; an equal StartGroup then runs nothing twice
	Run              string // optional: a name in Options.Commands; the program finds ID in $GODWIT_GROUP
	Success, Failure string // optional desktop notifications of up to 256 bytes, with {total}, {completed} and {failed}
}

// StartGroup starts all requests, or none if one is refused. It returns their transfers in the same order.
// Without requests it succeeds, but only a service then starts Run and notifies.
func (m *Manager) StartGroup(ctx context.Context, g Group, rs ...Request) (members []*Transfer, err error) {
	if g.ID != "" {
		return m.startGroup(ctx, g, rs)
	}
	err = m.chooseID(ctx, g, rs, func(id string) (err error) {
		g.ID = id
		members, err = m.startGroup(ctx, g, rs)
		return err
	})
	return members, err
}

// startGroup is StartGroup for a group with an ID. Each of its steps can be repeated.
func (m *Manager) startGroup(ctx context.Context, g Group, rs []Request) ([]*Transfer, error) {
	rounds, err := m.rounds(ctx, g.ID)
	if err == nil {
		err = m.freeGroup(ctx, rounds)
	}
	if err != nil {
		return nil, translate(err)
	}
	// The members join afterwards, because a node deletes no member of an open group.
	members, err := m.createMembers(ctx, rounds, rs)
	var fresh []string
	for _, t := range members {
		if t.Group == "" {
			fresh = append(fresh, t.ID)
			t.Group = g.ID
		}
	}
	if err == nil {
		err = m.enable(ctx, g, members, fresh)
		if isInterruption(err) {
			return nil, translate(err) // the node may still be adding a member, which would join as a canceled one
		}
	}
	if err != nil {
		m.discard(context.WithoutCancel(ctx), fresh)
		return nil, translate(err)
	}
	for _, t := range members {
		if t.Status == Idle { // the group starts its members after its response
			t.Status = Queued
			t.Attention = nil
		}
	}
	return members, nil
}

// rounds returns the ID of a group and those of its retries. The last is the first that has not ended, or does not exist.
func (m *Manager) rounds(ctx context.Context, id string) (ids []string, _ error) {
	for {
		ids = append(ids, id)
		g, err := m.client.CompletionGroup(ctx, id)
		if err != nil || g.GetStatus() == pb.CompletionGroup_OPEN || g.GetStatus() == pb.CompletionGroup_ENABLED {
			return ids, unlessUnknown(err)
		}
		number := 0
		if at := strings.LastIndex(id, "-r"); at > 0 && g.GetParent() != "" {
			number, _ = strconv.Atoi(id[at+len("-r"):]) // the node has chosen the ID
			id = id[:at]
		}
		id = fmt.Sprintf("%s-r%d", id, number+1)
	}
}

// freeGroup deletes the rounds of a group and their members, if all members are acknowledged.
func (m *Manager) freeGroup(ctx context.Context, rounds []string) error {
	if slices.Contains(rounds, os.Getenv("GODWIT_GROUP")) {
		return nil // this program would start itself for ever (TestStartedProgramFindsItsAcknowledgedGroup)
	}
	members := map[string][]string{}
	for _, id := range rounds {
		for t, err := range m.client.List(ctx, &pb.ListTransfersRequest{CompletionGroup: id}) {
			if err != nil || t.GetAcknowledgeTime() == nil {
				return err
			}
			members[id] = append(members[id], t.GetId())
		}
	}
	var err error
	for i, id := range slices.Backward(rounds) { // after a crash, the first round still leads to the rest
		if err == nil && i < len(rounds)-1 {
			err = unlessUnknown(m.client.DeleteCompletionGroup(ctx, id))
		}
		for _, member := range members[id] {
			if err == nil {
				err = m.freeID(ctx, member)
			}
		}
	}
	return err
}

// createMembers returns a transfer for each request that was accepted. The new ones are idle, and have no group.
func (m *Manager) createMembers(ctx context.Context, rounds []string, rs []Request) (members []*Transfer, _ error) {
	var wanted []*pb.Transfer
	atOnce := max(len(rs), 1)
	attention := map[string]error{}
	for i, r := range rs {
		r.ID = cmp.Or(r.ID, fmt.Sprintf("%s.%d", rounds[0], i+1)) // a repeated call must find the same members
		t, err := m.message(r)
		if err == nil && r.Queue != "" {
			atOnce = 1 // a node creates the transfers of one call in any order, which would be that of the queue
			err = m.createQueue(ctx, r.Queue)
		}
		if err != nil {
			return nil, err
		}
		wanted = append(wanted, t)
	}
	for part := range slices.Chunk(wanted, atOnce) {
		results, err := m.client.CreateMany(ctx, &pb.CreateTransfersRequest{Transfers: part, Start: new(false)})
		for i, result := range results {
			t := result.GetTransfer()
			refusal := errorOf("create transfer", part[i].GetId(), result.GetError())
			if client.CodeOf(refusal) == "id.conflict" || t.GetAcknowledgeTime() != nil {
				t, refusal = m.findMember(ctx, rounds, part[i])
			}
			if refusal == nil {
				members = append(members, m.withGroup(ctx, t, attention))
			}
			err = cmp.Or(err, refusal)
		}
		if err != nil {
			return members, err
		}
	}
	return members, nil
}

// findMember repeats a request whose transfer has joined the group since, or a retry of that group.
// An acknowledged transfer outside the group gives up its ID.
func (m *Manager) findMember(ctx context.Context, rounds []string, want *pb.Transfer) (*pb.Transfer, error) {
	found, err := m.client.Get(ctx, want.GetId())
	if err != nil {
		return nil, err
	}
	if joined := found.GetCompletionGroup(); slices.Contains(rounds, joined) {
		want.CompletionGroup = joined
	} else if err := m.freeID(ctx, found.GetId()); err != nil {
		return nil, err
	}
	return m.client.Create(ctx, want, false) // the node decides whether the requests are equal
}

// enable creates a group, adds the members whose IDs are fresh, and enables it.
func (m *Manager) enable(ctx context.Context, g Group, members []*Transfer, fresh []string) error {
	if len(members) > 0 && len(fresh) == 0 {
		// Members outlast the record of their group until they are acknowledged. That group has run its command.
		if _, err := m.client.CompletionGroup(ctx, g.ID); client.CodeOf(err) == "completion.not_found" {
			return nil
		}
	}
	group, err := m.client.CreateCompletionGroup(ctx, g.message())
	if err != nil {
		return err
	}
	// After an interrupted call, a transfer may name a group that does not know it, and would never start it.
	if !group.GetEnabled() && int(group.GetMembers().GetTotal()) < len(members) {
		fresh = nil
		for _, t := range members {
			fresh = append(fresh, t.ID)
		}
	}
	for ids := range slices.Chunk(fresh, maxAdded) {
		if _, err := m.client.AddTransfers(ctx, g.ID, ids...); err != nil {
			return err
		}
	}
	// The group starts its members in any order, and the first to start would take the turn of its queue.
	begun := map[string]bool{"": true}
	for _, t := range members {
		if !begun[t.queue] && t.Status == Idle {
			// An interrupted call may have started it since, and it may have ended.
			if _, err := m.client.Start(ctx, t.ID); err != nil && client.CodeOf(err) != "state.conflict" {
				return err
			}
		}
		begun[t.queue] = true
	}
	return errorOnly(m.client.EnableCompletionGroup(ctx, g.ID))
}

// discard removes the transfers that have joined no group. Transfers would otherwise yield them, and they would never
// end. It ignores errors, because the caller has one to report.
func (m *Manager) discard(ctx context.Context, ids []string) {
	for _, id := range ids {
		t, err := m.client.Get(ctx, id)
		if err != nil {
			return
		}
		if t.GetStatus() == pb.Transfer_IDLE && t.GetCompletionGroup() == "" {
			_, _ = m.client.Cancel(ctx, id, "group creation failed")
			_ = m.client.Delete(ctx, id)
		}
	}
}

// endIfAbandoned ends the watch of a transfer that no group will start. Otherwise a program that has crashed in
// StartGroup would wait for ever at each later start (TestWaitEndsForAnAbandonedMember).
func (m *Manager) endIfAbandoned(ctx context.Context, id string, end context.CancelCauseFunc) {
	t, err := m.client.Get(ctx, id)
	var group *pb.CompletionGroup
	if t.GetCompletionGroup() != "" {
		group, err = m.client.CompletionGroup(ctx, t.GetCompletionGroup())
	}
	if err == nil && t.GetStatus() == pb.Transfer_IDLE && !group.GetEnabled() {
		end(errAbandoned)
	}
}

// withGroup is like snapshot, but an ended member that is not acknowledged also has the attention of its group, such
// as the failure of its command. The map known has that attention for the groups that were read before.
func (m *Manager) withGroup(ctx context.Context, state *pb.Transfer, known map[string]error) *Transfer {
	t := m.snapshot(state)
	if t.Group == "" || t.Attention != nil || !client.Terminal(state.GetStatus()) || state.GetAcknowledgeTime() != nil {
		return t
	}
	if _, read := known[t.Group]; !read {
		g, _ := m.client.CompletionGroup(ctx, t.Group) // its record may have expired
		known[t.Group] = nil
		if cause := g.GetAttention(); cause.GetField() != "members" { // a member's warning concerns only that member
			known[t.Group] = errorOf("completion group", t.Group, cause)
		}
	}
	t.Attention = known[t.Group]
	return t
}

func (g Group) message() *pb.CompletionGroup {
	group := &pb.CompletionGroup{Id: g.ID, Exec: g.Run, Labels: map[string]string{keepLabel: "true"}}
	if g.Success != "" || g.Failure != "" {
		group.Notifications = []*pb.Notification{{Channel: "desktop", Success: g.Success, Failure: g.Failure}}
	}
	return group
}

// RetryGroup repeats the failed transfers of an ended group, and then its Run and its notification. They keep their
// IDs, and move to a new group: id+"-r1", at the next call id+"-r2". So do those that you have retried
// yourself. It fails if no transfer has failed.
func (m *Manager) RetryGroup(ctx context.Context, id string) error {
	rounds, err := m.rounds(ctx, id)
	if err == nil {
		lastEnded := func() string { return rounds[max(len(rounds)-2, 0)] }
		// The retry of an interrupted call may have ended since, and must not be retried in its turn.
		err = m.journal.Run(id, lastEnded, func(round string) error {
			return errorOnly(m.client.RetryCompletionGroup(ctx, round))
		})
	}
	return translate(err)
}

// CancelGroup ends a group without its Run and its notification. Its transfers continue. It fails if they have all
// ended. To cancel a retry, pass the ID in Transfer.Group.
func (m *Manager) CancelGroup(ctx context.Context, id string) error {
	return translate(errorOnly(m.client.CancelCompletionGroup(ctx, id)))
}
