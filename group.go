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

// maxAdded is the maximum number of members that a node adds to a group in one call.
const maxAdded = 10000

// startTimeout is how long a StartGroup call, possibly in another program, is assumed to still be in progress after it
// creates a member.
const startTimeout = time.Minute

var errAbandoned = errors.New("transfer was never started; call StartGroup again, or cancel the transfer")

// Group specifies actions that run once after all its transfers finish, successfully or not, even if your program has
// exited. Run may name your own program, which can open the same folder and find the members with Manager.Transfers. It
// is rerun only if a reboot interrupts it. If it fails, Attention is set on the members. On a service, the operator
// defines the commands and the "desktop" channel, and a failed command is retried.
type Group struct {
	ID               string // optional: letters, digits and "_-"; makes StartGroup idempotent
	Run              string // optional: a name in Options.Commands; the program receives ID in $GODWIT_GROUP
	Success, Failure string // optional desktop notifications of up to 256 bytes, with {total}, {completed} and {failed}
}

// StartGroup starts all requests, or none if any is rejected, and returns their transfers in order. Only a service runs
// the actions of an empty group.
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

// startGroup implements StartGroup for a group with an ID. Each step is idempotent.
func (m *Manager) startGroup(ctx context.Context, g Group, rs []Request) ([]*Transfer, error) {
	rounds, err := m.rounds(ctx, g.ID)
	if err == nil {
		err = m.freeGroup(ctx, rounds)
	}
	if err != nil {
		return nil, translate(err)
	}
	// Create the members first and add them to the group afterward. They must be deleted if a request is rejected, and
	// a node does not allow deleting a member of an open group.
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
			return nil, translate(err) // skip cleanup: the node may still be adding a member, which would join canceled
		}
	}
	if err != nil {
		m.discard(context.WithoutCancel(ctx), fresh)
		return nil, translate(err)
	}
	for _, t := range members {
		if t.Status == Idle { // the group starts its members asynchronously
			t.Status = Queued
			t.Attention = nil
		}
	}
	return members, nil
}

// rounds returns the ID of a completion group followed by the IDs of the groups created by retrying it (id-r1, id-r2
// and so on). The list ends with the first group that is unfinished or does not exist.
func (m *Manager) rounds(ctx context.Context, id string) (ids []string, _ error) {
	for {
		ids = append(ids, id)
		g, err := m.client.CompletionGroup(ctx, id)
		if err != nil || g.GetStatus() == pb.CompletionGroup_OPEN || g.GetStatus() == pb.CompletionGroup_ENABLED {
			return ids, unlessUnknown(err)
		}
		number := 0
		if base, suffix, found := strings.CutLast(id, "-r"); found && base != "" && g.GetParent() != "" {
			number, _ = strconv.Atoi(suffix) // the node generated the ID, so it is well formed
			id = base
		}
		id = fmt.Sprintf("%s-r%d", id, number+1)
	}
}

// freeGroup makes a group's ID available for reuse by deleting the group, the groups created by retrying it, and their
// members. It does nothing unless all members have been acknowledged.
func (m *Manager) freeGroup(ctx context.Context, rounds []string) error {
	if slices.Contains(rounds, os.Getenv("GODWIT_GROUP")) {
		return nil // avoid relaunching this program forever (TestStartedProgramFindsItsAcknowledgedGroup)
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
	for i, id := range slices.Backward(rounds) { // newest first, so that the rest can still be found after a crash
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

// createMembers returns a transfer for each accepted request. Newly created transfers are idle and have no group.
func (m *Manager) createMembers(ctx context.Context, rounds []string, rs []Request) (members []*Transfer, _ error) {
	var wanted []*pb.Transfer
	atOnce := max(len(rs), 1)
	attention := map[string]error{}
	for i, r := range rs {
		r.ID = cmp.Or(r.ID, fmt.Sprintf("%s.%d", rounds[0], i+1)) // a repeated call must find the same members
		t, err := m.message(r)
		if err == nil && r.Queue != "" {
			atOnce = 1 // a batch is created in arbitrary order, which would shuffle the queue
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

// findMember submits a request again after its ID turned out to be in use. If the existing transfer is a member of this
// group or of one of its retries, the node returns it, provided that the requests are equal. If it is an unrelated
// transfer that has been acknowledged, it is deleted first.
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

// enable creates the completion group g, adds the newly created transfers whose IDs are in fresh, and enables the
// group, which starts its members.
func (m *Manager) enable(ctx context.Context, g Group, members []*Transfer, fresh []string) error {
	if len(members) > 0 && len(fresh) == 0 {
		// A group's record may be deleted while its unacknowledged members still exist. If the record is gone, the
		// group has already run its command and must not be created again.
		if _, err := m.client.CompletionGroup(ctx, g.ID); client.CodeOf(err) == "completion.not_found" {
			return nil
		}
	}
	group, err := m.client.CreateCompletionGroup(ctx, g.message())
	if err != nil {
		return err
	}
	// If an earlier call was interrupted, a transfer may refer to the group without being listed in it, and would never
	// be started. Add all members again to repair that.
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
	// Start the first member of each queue explicitly. The group starts its members in arbitrary order, and whichever
	// starts first would run first.
	begun := map[string]bool{"": true}
	for _, t := range members {
		if !begun[t.queue] && t.Status == Idle {
			// An interrupted call may already have started the transfer, and it may have finished.
			if _, err := m.client.Start(ctx, t.ID); err != nil && client.CodeOf(err) != "state.conflict" {
				return err
			}
		}
		begun[t.queue] = true
	}
	return errorOnly(m.client.EnableCompletionGroup(ctx, g.ID))
}

// discard removes the given transfers unless they joined a group. Otherwise they would be listed by Transfers but never
// finish. It ignores errors, because the caller is already reporting one.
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

// endIfAbandoned stops the watch of an idle transfer that will never start because it has no enabled group. A crash
// during StartGroup can leave such transfers behind, and waiting for them would block the program on every later run
// (TestWaitEndsForAnAbandonedMember).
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

// withGroup converts state to a Transfer. If it is a finished, unacknowledged member of a group, it also reports the
// group's problem, such as a failed command, in its Attention field. known caches those problems by group ID.
func (m *Manager) withGroup(ctx context.Context, state *pb.Transfer, known map[string]error) *Transfer {
	t := m.snapshot(state)
	if t.Group == "" || t.Attention != nil || !client.Terminal(state.GetStatus()) || state.GetAcknowledgeTime() != nil {
		return t
	}
	if _, read := known[t.Group]; !read {
		g, _ := m.client.CompletionGroup(ctx, t.Group) // the group's record may have expired
		known[t.Group] = nil
		if cause := g.GetAttention(); cause.GetField() != "members" { // a member's warning does not apply to the other members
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

// RetryGroup retries a finished group's failed transfers, and then repeats its Run command and notification. They keep
// their IDs and move to a new group, id+"-r1", then id+"-r2" and so on, as do transfers that you retried yourself. It
// fails if no transfer failed.
func (m *Manager) RetryGroup(ctx context.Context, id string) error {
	rounds, err := m.rounds(ctx, id)
	if err == nil {
		lastEnded := func() string { return rounds[max(len(rounds)-2, 0)] }
		// Record in the journal which group is being retried, so that an interrupted call retries the same group when
		// it is repeated. Otherwise, if the first retry had finished in the meantime, the repeated call would start a
		// second one.
		err = m.journal.Run(id, lastEnded, func(round string) error {
			return errorOnly(m.client.RetryCompletionGroup(ctx, round))
		})
	}
	return translate(err)
}

// CancelGroup cancels a group's Run command and notification, but not its transfers. It fails if they all finished. For
// a retry, pass Transfer.Group.
func (m *Manager) CancelGroup(ctx context.Context, id string) error {
	return translate(errorOnly(m.client.CancelCompletionGroup(ctx, id)))
}
