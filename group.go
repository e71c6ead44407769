package godwit

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// maxAdded is how many members a node adds to a group in one call.
const maxAdded = 10000

// startTimeout is how long after the creation of a member its StartGroup may still be running, perhaps in another program.
const startTimeout = time.Minute

var errAbandoned = errors.New("the transfer was never started; repeat its StartGroup, or cancel the transfer")

// Group says what happens once when all its transfers have ended, with any outcome, even if your program has exited.
// The program of Run may be your own, which then opens the same folder and finds the members in Manager.Transfers.
// It is started again only if a reboot cuts it off. On a service, the operator defines the commands and the
// notification channel "desktop", and a command that fails is repeated.
type Group struct {
	ID               string // optional: letters, digits and "_-"; an equal StartGroup then runs nothing twice
	Run              string // optional: a name in Options.Commands; the program finds ID in $GODWIT_GROUP
	Success, Failure string // optional desktop notifications of up to 256 bytes, with {total}, {completed} and {failed}
}

// StartGroup starts all requests, or none if one is refused. It returns their transfers in the same order.
func (m *Manager) StartGroup(ctx context.Context, g Group, rs ...Request) ([]*Transfer, error) {
	g.ID = cmp.Or(g.ID, rand.Text())
	// The members join afterwards, because a node deletes no member of an open group.
	members, err := m.createMembers(ctx, g.ID, rs)
	var fresh []string
	for _, t := range members {
		if t.Group == "" {
			fresh = append(fresh, t.ID)
			t.Group = g.ID
		}
	}
	if err == nil {
		err = m.enable(ctx, g, members, fresh)
	}
	if err != nil {
		m.discard(context.WithoutCancel(ctx), fresh)
		return nil, translate(err)
	}
	return members, nil
}

// createMembers returns a transfer for each request that was accepted. The new ones are idle, and have no group.
func (m *Manager) createMembers(ctx context.Context, group string, rs []Request) (members []*Transfer, _ error) {
	var wanted []*pb.Transfer
	atOnce := max(len(rs), 1)
	for i, r := range rs {
		r.ID = cmp.Or(r.ID, fmt.Sprintf("%s.%d", group, i+1)) // a repeated call must find the same members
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
			if client.CodeOf(refusal) == "id.conflict" {
				t, refusal = m.findMember(ctx, group, part[i])
			}
			if refusal == nil {
				members = append(members, m.snapshot(t))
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
func (m *Manager) findMember(ctx context.Context, group string, want *pb.Transfer) (*pb.Transfer, error) {
	found, err := m.client.Get(ctx, want.GetId())
	if err != nil {
		return nil, err
	}
	if joined := found.GetCompletionGroup(); joined == group || strings.HasPrefix(joined, group+"-r") {
		want.CompletionGroup = joined
	}
	return m.client.Create(ctx, want, false) // the node compares the other settings
}

// enable creates a group, adds the members whose IDs are fresh, and enables it.
func (m *Manager) enable(ctx context.Context, g Group, members []*Transfer, fresh []string) error {
	if len(members) > 0 && len(fresh) == 0 {
		// Members outlast the record of their group until they are acknowledged. That group has run its command.
		if _, err := m.client.CompletionGroup(ctx, g.ID); client.CodeOf(err) == "completion.not_found" {
			return nil
		}
	}
	if _, err := m.client.CreateCompletionGroup(ctx, g.message()); err != nil {
		return err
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
			if _, err := m.client.Start(ctx, t.ID); err != nil {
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
			_, _ = m.client.Cancel(ctx, id, "its group was refused")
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

func (g Group) message() *pb.CompletionGroup {
	group := &pb.CompletionGroup{Id: g.ID, Exec: g.Run, Labels: map[string]string{keepLabel: "true"}}
	if g.Success != "" || g.Failure != "" {
		group.Notifications = []*pb.Notification{{Channel: "desktop", Success: g.Success, Failure: g.Failure}}
	}
	return group
}

// RetryGroup repeats the failed transfers of an ended group, and then its Run and its notification. They keep their
// IDs, and move to a new group: id+"-r1", whose own retry is id+"-r2". It fails if no transfer has failed.
func (m *Manager) RetryGroup(ctx context.Context, id string) error {
	_, err := m.client.RetryCompletionGroup(ctx, id)
	return translate(err)
}
