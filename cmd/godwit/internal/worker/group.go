package worker

import (
	"context"
	"errors"
	"fmt"
	"os"

	"godwit/client"
	"godwit/node/background"
	"godwit/node/background/handover"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// enableGroup enables the completion group of a ticket, because the writer of the ticket may have died before it did so.
func (k *worker) enableGroup(ctx context.Context, t *background.Ticket) error {
	if t.Group == nil || k.BeganThen(t) { // that command may have created a new group with the same ID
		return nil
	}
	_, err := k.session.EnableCompletionGroup(ctx, t.Group.ID)
	return unlessExpired(err)
}

// retryGroup creates the retry that a ticket announces, if any, and gives the ticket the members of that retry. The
// writer of the ticket replaces it under the same lock, unless it dies, or the node refuses the retry. A ticket that was
// replaced or refused is obsolete.
func (k *worker) retryGroup(ctx context.Context, t *background.Ticket) (obsolete bool, _ error) {
	if t.Group == nil || t.Group.Retries == "" || k.BeganThen(t) {
		return false, nil
	}
	unlock, err := k.LockGroups(ctx)
	if err != nil {
		return false, err
	}
	defer unlock()
	if _, err := k.Read(t.Name); err != nil {
		return errors.Is(err, os.ErrNotExist), err
	}
	if _, err := k.session.RetryCompletionGroup(ctx, t.Group.Retries); err != nil {
		return client.CodeOf(err) == string(errcode.State) || unlessExpired(err) == nil, err
	}
	t.Transfers = nil
	for member, err := range k.session.List(ctx, &pb.ListTransfersRequest{CompletionGroup: t.Group.ID}) {
		if err != nil {
			return false, err
		}
		t.Transfers = append(t.Transfers, member.GetId())
	}
	return len(t.Transfers) == 0, nil
}

// groupHasFired reports whether the node has seen the end of the ticket's group, if it has one, and adds the group to r.
// Before that, the node would refuse a command that retries the group, and a repeated call may replace the ticket.
func (k *worker) groupHasFired(ctx context.Context, t *background.Ticket, r *result) (bool, error) {
	if t.Group == nil || k.BeganThen(t) {
		return true, nil
	}
	unlock, err := k.LockGroups(ctx)
	if err != nil {
		return false, err
	}
	defer unlock()
	r.group, err = k.session.CompletionGroup(ctx, t.Group.ID)
	return handover.HasFired(r.group), unlessExpired(err)
}

func unlessExpired(err error) error {
	if client.CodeOf(err) == string(errcode.CompletionNotFound) {
		return nil
	}
	return err
}

// notice returns the text of a group's notification, or "" if it has none for this outcome.
func (r *result) notice(g *background.Group) string {
	members := r.members()
	n := request.Notice{
		ID:        g.ID,
		Status:    pb.CompletionGroup_DONE.String(),
		Total:     int(members.GetTotal()),
		Completed: int(members.GetCompleted()),
		Failed:    int(members.GetFailed()),
		Canceled:  int(members.GetCanceled()),
	}
	template := g.Success
	if n.Completed < n.Total {
		template = g.Failure
		n.Error = fmt.Sprintf("%d of %d transfers did not complete", n.Total-n.Completed, n.Total)
	} else {
		n.Warning = r.attention()
	}
	text, _ := n.Render(template) // it was checked when the group was created
	return text
}
