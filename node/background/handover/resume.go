package handover

import (
	"context"
	"maps"
	"slices"
	"time"

	"godwit/client"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// queueTimeout is how long ResumeQueues waits for other workers in all.
const queueTimeout = 5 * time.Second

// safeLead is how many members of a queue must be ready to run before the order of further reports no longer matters.
const safeLead = 100

func isInterrupted(t *pb.Transfer) bool {
	return t.GetAttention().GetCode() == string(errcode.WorkInterrupted)
}

// adopt writes a ticket for the transfers of package godwit that have none. A process may die, or a context may end,
// between a call and its ticket. Such a transfer would stay paused after a reboot (TestOpenAdoptsWorkWithoutTicket).
func (n *Node) adopt(ctx context.Context) error {
	ticketOf := n.folder().ByTransfer()
	work := n.newWork(ctx)
	statuses := []pb.Transfer_Status{pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_PAUSED}
	for t, err := range n.Client.List(ctx, &pb.ListTransfersRequest{Statuses: statuses, Labels: map[string]string{request.KeepLabel: "true"}}) {
		if err != nil {
			return err
		}
		if ticketOf[t.GetId()] == nil && t.GetSync() == "" && !slices.Contains(t.GetPauseReasons(), pb.Transfer_APPLICATION) {
			work.AddTransfer(t.GetId(), t)
		}
	}
	if work.Empty() {
		return nil
	}
	return n.handover.Commit(ctx, work)
}

// ResumeQueues resumes the interrupted members of each queue in their order, because the first to be resumed takes the
// turn (TestQueueKeepsItsOrderAfterAReboot). If owns rejects the ticket of a member, it waits for the worker of that
// ticket, which has its credentials. It ignores errors, because a worker resumes each member in any case.
func ResumeQueues(ctx context.Context, c *client.Client, folder background.Folder, owns func(*background.Ticket) bool) {
	queues := interruptedQueues(ctx, c)
	if len(queues) == 0 {
		return
	}
	ticketOf := folder.ByTransfer()
	end := time.Now().Add(queueTimeout)
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		var ready int32
		for _, id := range queues[name] {
			ticket := ticketOf[id]
			waits := func() bool {
				t, _ := c.Get(ctx, id)
				return isInterrupted(t)
			}
			switch {
			case ticket == nil:
			case owns(ticket) && waits():
				_, _ = c.Resume(ctx, id)
			case ticket.Owner != background.Waiting && ticket.Resumable(ctx, true):
				for tick := time.Tick(ticketPoll); time.Now().Before(end) && waits(); {
					<-tick
				}
			}
			// A queue hears of resumed members in any order. Reading it makes it count them before the next is resumed.
			if ready < safeLead {
				queue, _ := c.Group(ctx, name)
				ready = queue.GetMembers().GetQueued()
			}
		}
	}
}

// interruptedQueues returns the IDs of the interrupted members of each queue, in the order in which they are to run.
func interruptedQueues(ctx context.Context, c *client.Client) map[string][]string {
	queues := map[string][]string{}
	for t, err := range c.List(ctx, &pb.ListTransfersRequest{Statuses: []pb.Transfer_Status{pb.Transfer_PAUSED}}) {
		if err == nil && t.GetGroup() != "" && isInterrupted(t) {
			queues[t.GetGroup()] = append(queues[t.GetGroup()], t.GetId())
		}
	}
	for name, oldestFirst := range queues {
		queue, _ := c.Group(ctx, name)
		rank := map[string]int{} // a long queue shows only its first members, whose ranks are negative
		for i, id := range queue.GetMembers().GetOrder() {
			rank[id] = i - len(queue.GetMembers().GetOrder())
		}
		slices.SortStableFunc(oldestFirst, func(a, b string) int { return rank[a] - rank[b] })
	}
	return queues
}
