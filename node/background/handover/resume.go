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

// queueTimeout is the total time that ResumeQueues waits for other workers.
const queueTimeout = 5 * time.Second

// safeLead limits the cost of preserving a queue's order when its transfers are resumed. Once this many are waiting in
// the queue, the rest are resumed without confirming each one.
const safeLead = 100

func isInterrupted(t *pb.Transfer) bool {
	return t.GetAttention().GetCode() == string(errcode.WorkInterrupted)
}

// adopt hands to the background worker any transfers created through package godwit that have no ticket file. That
// happens if the process dies, or the context is canceled, between creating a transfer and writing its ticket. Such a
// transfer would stay paused after a reboot (TestOpenAdoptsWorkWithoutTicket).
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

// ResumeQueues resumes each queue's interrupted transfers in their original order, because whichever is resumed first
// runs first (TestQueueKeepsItsOrderAfterAReboot). If owns returns false for a transfer's ticket, ResumeQueues instead
// waits for that ticket's worker, which has the credentials. Errors are ignored, because a worker resumes every
// transfer anyway.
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
			// Resumed transfers are reported to their queue in arbitrary order. Fetching the queue forces it to
			// register this transfer before we resume the next one.
			if ready < safeLead {
				queue, _ := c.Group(ctx, name)
				ready = queue.GetMembers().GetQueued()
			}
		}
	}
}

// interruptedQueues returns the IDs of each queue's interrupted members, in execution order.
func interruptedQueues(ctx context.Context, c *client.Client) map[string][]string {
	queues := map[string][]string{}
	for t, err := range c.List(ctx, &pb.ListTransfersRequest{Statuses: []pb.Transfer_Status{pb.Transfer_PAUSED}}) {
		if err == nil && t.GetGroup() != "" && isInterrupted(t) {
			queues[t.GetGroup()] = append(queues[t.GetGroup()], t.GetId())
		}
	}
	for name, oldestFirst := range queues {
		queue, _ := c.Group(ctx, name)
		rank := map[string]int{} // a long queue lists only its first members; they get negative ranks
		for i, id := range queue.GetMembers().GetOrder() {
			rank[id] = i - len(queue.GetMembers().GetOrder())
		}
		slices.SortStableFunc(oldestFirst, func(a, b string) int { return rank[a] - rank[b] })
	}
	return queues
}
