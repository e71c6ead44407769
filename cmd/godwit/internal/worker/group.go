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

// enableGroup enables a ticket's completion group, in case the process that wrote the ticket died before doing so.
func (k *worker) enableGroup(ctx context.Context, t *background.Ticket) error {
	if t.Group == nil || k.BeganThen(t) { // the --then command may have created a new group with the same ID
		return nil
	}
	_, err := k.session.EnableCompletionGroup(ctx, t.Group.ID)
	return unlessExpired(err)
}

// retryGroup completes an interrupted request to retry a completion group. Normally the process that writes the ticket
// file also retries the group and then replaces the ticket, under one lock. If that process died or the node rejected
// the retry, retryGroup repeats the call and sets the ticket's transfers to the members of the new group. obsolete is
// true if the ticket has been replaced or the retry was rejected.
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

// groupHasFired reports whether the node has noticed that all members of the ticket's completion group have finished,
// and stores the group in r. It returns true if there is no group. The worker must wait for this, because until then
// the group cannot be retried and a repeated call may still replace the ticket.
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

// notice returns a group's notification text, or "" if there is none for this outcome.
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
	text, _ := n.Render(template) // validated when the group was created
	return text
}
