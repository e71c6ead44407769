package godwit

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"

	pb "godwit/protos/godwit/v1"
)

// Group says what happens once when all its transfers have ended, with any outcome, even if your program has exited.
type Group struct {
	ID               string // optional: letters, digits and "_-"; an equal StartGroup then runs nothing twice
	Run              string // optional: a name in Options.Commands; the program finds ID in $GODWIT_GROUP
	Success, Failure string // optional texts of a desktop notification, with {total}, {completed} and {failed}
}

// StartGroup starts all requests, or none if one is refused. It returns their transfers in the same order.
func (m *Manager) StartGroup(ctx context.Context, g Group, rs ...Request) ([]*Transfer, error) {
	g.ID = cmp.Or(g.ID, rand.Text())
	members := &pb.CreateTransfersRequest{Start: new(false)}
	queues := map[string]bool{}
	for i, r := range rs {
		r.ID = cmp.Or(r.ID, fmt.Sprintf("%s.%d", g.ID, i+1)) // a repeated call must find the same members
		t, err := m.message(r)
		if err != nil {
			return nil, err
		}
		t.CompletionGroup = g.ID
		members.Transfers = append(members.Transfers, t)
		queues[r.Queue] = true
	}
	for name := range queues {
		if err := m.createQueue(ctx, name); err != nil {
			return nil, err
		}
	}
	group, err := m.client.CreateCompletionGroup(ctx, g.message())
	if err != nil {
		return nil, translate(err)
	}
	return m.fill(ctx, group, members)
}

// fill creates the members of a group, and enables it.
func (m *Manager) fill(ctx context.Context, group *pb.CompletionGroup, members *pb.CreateTransfersRequest) ([]*Transfer, error) {
	results, err := m.client.CreateMany(ctx, members)
	if err != nil {
		return nil, translate(err)
	}
	var all []*Transfer
	older := 0
	for i, result := range results {
		if refusal := result.GetError(); refusal != nil {
			m.discard(ctx, group, results)
			return nil, errorOf("create transfer", members.GetTransfers()[i].GetId(), refusal)
		}
		all = append(all, m.snapshot(result.GetTransfer()))
		if finish := result.GetTransfer().GetFinishTime(); finish != nil && finish.AsTime().Before(group.GetCreateTime().AsTime()) {
			older++
		}
	}
	// Members outlast the record of their group until they are acknowledged. That group has already run its command.
	if older > 0 && older == len(all) {
		m.discard(ctx, group, nil)
		return all, nil
	}
	if _, err := m.client.EnableCompletionGroup(ctx, group.GetId()); err != nil {
		return nil, translate(err)
	}
	return all, nil
}

// discard removes a group that will not be enabled. Transfers would otherwise yield its members, which never end.
// It ignores errors, because the caller has a result of its own.
func (m *Manager) discard(ctx context.Context, group *pb.CompletionGroup, members []*pb.CreateTransferResult) {
	if group.GetEnabled() {
		return
	}
	for _, member := range members {
		if t := member.GetTransfer(); t.GetStatus() == pb.Transfer_IDLE {
			_, _ = m.client.Cancel(ctx, t.GetId(), "another member of its group was refused")
			_ = m.client.Delete(ctx, t.GetId())
		}
	}
	_ = m.client.DeleteCompletionGroup(ctx, group.GetId())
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
