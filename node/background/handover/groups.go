package handover

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// A node without a configuration file has no commands or notification channels, so the background worker runs a
// completion group's command and shows its notification instead. These labels on the group hold the command name and
// the notification texts. They are inherited when the group is retried.
const (
	runLabel     = "godwit/run"
	successLabel = "godwit/success"
	failureLabel = "godwit/failure"
)

// desktop is the channel for desktop notifications, which the worker shows.
const desktop = "desktop"

func isForDesktop(n *pb.Notification) bool { return n.GetChannel() == desktop }

func refuseGroup(g *pb.CompletionGroup, code errcode.Code, message string) error {
	return &client.Error{Op: "hand over completion group", ID: g.GetId(), Code: string(code), Message: message}
}

// createGroup creates a group, replacing its command and desktop notification with labels.
func (n *Node) createGroup(ctx context.Context, req *pb.CreateCompletionGroupRequest, call call) (proto.Message, error) {
	g := proto.CloneOf(req.GetCompletionGroup())
	at := slices.IndexFunc(g.GetNotifications(), isForDesktop)
	switch {
	case g.GetExec() == "" && at < 0:
		return call()
	case g.GetPolicy() > pb.CompletionGroup_ALL_FINISHED, g.GetAutoEnableAfter() != nil:
		return nil, refuseGroup(g, errcode.Field, "combining a policy or auto_enable_after with a command or desktop notification requires a service")
	case slices.ContainsFunc(g.GetNotifications()[at+1:], isForDesktop):
		return nil, refuseGroup(g, errcode.Template, "only one desktop notification is allowed per group")
	}
	texts := map[string]string{runLabel: g.GetExec()}
	if at >= 0 {
		texts[successLabel] = g.GetNotifications()[at].GetSuccess()
		texts[failureLabel] = g.GetNotifications()[at].GetFailure()
	}
	for _, label := range []string{successLabel, failureLabel} {
		if _, err := (request.Notice{}).Render(texts[label]); err != nil {
			return nil, refuseGroup(g, err.Code, err.Message)
		}
	}
	maps.Copy(texts, g.GetLabels())
	g.Labels = texts
	g.Exec = ""
	g.Notifications = slices.DeleteFunc(g.GetNotifications(), isForDesktop)
	if err := n.checkCommand(g); err != nil {
		return nil, err
	}
	if req.GetAgain() {
		return n.Client.CreateCompletionGroupAgain(ctx, g)
	}
	return n.Client.CreateCompletionGroup(ctx, g)
}

func (n *Node) checkCommand(g *pb.CompletionGroup) error {
	if name := g.GetLabels()[runLabel]; name != "" && n.commands[name] == "" {
		return refuseGroup(g, errcode.Command, fmt.Sprintf("command %q not found in Options.Commands", name))
	}
	return nil
}

// closeGroup performs a call that enables or retries the completion group with the given ID, and hands the group to the
// background worker. It ensures that the group's command or desktop notification, if any, runs to completion at most
// once (TestGroupEndsOnce).
func (n *Node) closeGroup(ctx context.Context, id string, req proto.Message, call call) (proto.Message, error) {
	unlock, err := n.folder().LockGroups(ctx)
	if err != nil {
		return nil, handoverError(err)
	}
	defer unlock()
	g, err := n.Client.CompletionGroup(ctx, id)
	if _, labeled := g.GetLabels()[runLabel]; err == nil && !labeled {
		return n.start(ctx, req, call)
	}
	if err == nil {
		err = n.checkCommand(g)
	}
	if err != nil {
		return nil, err
	}
	if _, retries := req.(*pb.RetryCompletionGroupRequest); retries {
		return n.retryGroup(ctx, g, call)
	}
	// Write the ticket file before enabling the group. The worker also enables the group, so a crash between the two
	// steps is harmless. Write no ticket if the group is already enabled. A group's command may launch a program that
	// repeats these calls on every start, and it would then be relaunched forever.
	if !g.GetEnabled() {
		if err := n.commitGroup(ctx, g, &background.Group{ID: id}); err != nil {
			return nil, err
		}
	}
	return call()
}

// retryGroup performs a RetryCompletionGroup call, which either creates a new group for the retry or returns the one
// created by an earlier call.
func (n *Node) retryGroup(ctx context.Context, parent *pb.CompletionGroup, call call) (proto.Message, error) {
	// The members of the new group are not known yet, so write a preliminary ticket. If this process dies before
	// writing the final ticket, the worker retries the group itself (TestKeeperRetriesAGroup).
	id := completion.RetryID(completion.Spec{ID: parent.GetId(), Parent: parent.GetParent()})
	if _, err := n.Client.CompletionGroup(ctx, id); HasFired(parent) && client.CodeOf(err) == string(errcode.CompletionNotFound) {
		if err := n.commitGroup(ctx, parent, &background.Group{ID: id, Retries: parent.GetId()}); err != nil {
			return nil, err
		}
	}
	began := time.Now()
	response, err := call()
	if err != nil {
		return nil, err
	}
	g := response.(*pb.CompletionGroup)
	if HasFired(g) && g.GetCreateTime().AsTime().Before(began) {
		return g, nil
	}
	return g, n.commitGroup(context.WithoutCancel(ctx), g, &background.Group{ID: g.GetId()})
}

// cancelGroup performs a CancelCompletionGroup call and replaces the group's ticket file with one that lists only its
// members, so that the worker does not run the group's command. The worker cannot rely on the group's status for that,
// because the group may later be removed or replaced.
func (n *Node) cancelGroup(ctx context.Context, req *pb.CancelCompletionGroupRequest, call call) (proto.Message, error) {
	response, err := n.start(ctx, req, call)
	for _, t := range n.folder().All() {
		if err == nil && n.hasPendingCommand(t, req.GetId()) {
			err = handoverError(n.folder().Remove(t.Name))
		}
	}
	return response, err
}

// hasPendingCommand reports whether t is the ticket of the given group, and its command has not started.
func (n *Node) hasPendingCommand(t *background.Ticket, group string) bool {
	return t.Group != nil && t.Group.ID == group && !n.folder().BeganThen(t)
}

// ticketPoll is the interval at which awaitCommand reads the tickets.
const ticketPoll = 50 * time.Millisecond

// awaitCommand waits until the worker starts a finished group's command. Otherwise a new group with the same ID would
// replace the ticket, and the command would never run (TestAcknowledgedGroupRunsAgain).
func (n *Node) awaitCommand(ctx context.Context, id string) {
	if g, err := n.Client.CompletionGroup(ctx, id); err != nil || !HasFired(g) {
		return // the node will reject the deletion, or there is no command to run
	}
	isDue := func(t *background.Ticket) bool { return n.hasPendingCommand(t, id) }
	for tick := time.Tick(ticketPoll); ctx.Err() == nil; <-tick {
		tickets, _ := n.folder().Followed() // no worker runs the command of an unreadable ticket
		if !slices.ContainsFunc(tickets, isDue) {
			return
		}
	}
}

// HasFired reports whether a completion group has stopped waiting for its members.
func HasFired(g *pb.CompletionGroup) bool {
	return g.GetStatus() != pb.CompletionGroup_OPEN && g.GetStatus() != pb.CompletionGroup_ENABLED
}

// commitGroup writes a completion group's ticket, with the labels and members of g. It replaces any earlier ticket for
// the group.
func (n *Node) commitGroup(ctx context.Context, g *pb.CompletionGroup, end *background.Group) error {
	labels := g.GetLabels()
	end.Success = labels[successLabel]
	end.Failure = labels[failureLabel]
	work := n.newWork(ctx)
	work.Group = end
	n.setCommand(&work.Ticket, labels[runLabel])
	for t, err := range n.Client.List(ctx, &pb.ListTransfersRequest{CompletionGroup: g.GetId()}) {
		if err != nil {
			return err
		}
		work.AddTransfer(t.GetId(), t)
	}
	if work.Empty() {
		return nil // or a program with nothing to update would relaunch itself forever
	}
	return handoverError(n.handover.Commit(ctx, work))
}

// settleGroups lets paused completion groups run their commands if all their members have finished. Normally the worker
// that runs the last member does this, but no worker is involved when a member is canceled while paused.
func (n *Node) settleGroups(ctx context.Context) {
	n.resumeTickets(ctx, func(t *background.Ticket) bool {
		return t.Group != nil && t.Owner == background.Paused && !slices.ContainsFunc(t.Transfers, func(id string) bool {
			member, err := n.Client.Get(ctx, id)
			return err == nil && !client.Terminal(member.GetStatus())
		})
	})
}
