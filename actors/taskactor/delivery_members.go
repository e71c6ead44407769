package taskactor

import (
	"context"
	"io"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/copying/tracing"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/task"
)

const (
	// pageSize is the number of members held in memory at a time. deliveryParallelReads is the number read
	// concurrently.
	pageSize              = 256
	deliveryParallelReads = 16
	// readTimeout is the timeout for reading a group, or a page of its members.
	readTimeout = 10 * time.Minute
)

// report is the data that a task delivers about its group.
type report struct {
	group *groups.Completion
	// members holds the rendered members. It is empty if their total size exceeds the limit.
	members [][]byte
	size    int
	// trace identifies the trace that all members counted so far belong to, or is "" if they belong to different
	// traces.
	trace   string
	counted int
	// attention is the error code of the first member that needs attention, or "".
	attention errcode.Code
}

// newReport returns a report that shows the group as it was when it triggered its task, so that every delivery attempt
// has the same content.
func newReport(c *groups.Completion, taskID string) *report {
	c.State.Phase = completion.PhaseTriggered
	c.State.TaskID = taskID
	c.State.Finished = time.Time{}
	c.State.Err = nil
	c.ETag = ""
	c.Task = &groups.Task{State: task.State{ID: taskID, Phase: task.PhaseRunning}}
	c.Completed = 0
	c.Failed = 0
	c.Canceled = 0
	c.WaitingOn = nil
	return &report{group: c}
}

// count adds a member to the counts, based on the member's record. The group's own counts are not
// used, because they may be incomplete if the group has a new owner.
func (r *report) count(member *transfer.State) {
	switch member.Phase {
	case transfer.PhaseCompleted:
		r.group.Completed++
	case transfer.PhaseFailed:
		r.group.Failed++
	case transfer.PhaseCanceled:
		r.group.Canceled++
	}
	if problem := member.Problem(); problem != nil && r.attention == "" {
		r.attention = problem.Code
	}
	r.counted++
	if r.counted == 1 {
		r.trace = member.Spec.Traceparent
	} else if !tracing.Same(r.trace, member.Spec.Traceparent) {
		r.trace = ""
	}
}

// report reads a task's group and renders its members, unless they exceed limit bytes.
func (d *Deliverer) report(ctx context.Context, t *task.State, limit int) (*report, *errcode.Error) {
	c, err := d.groupOf(ctx, t)
	if err != nil {
		return nil, err
	}
	r := newReport(c, t.ID)
	err = d.eachMember(ctx, c, func(member *record.View) *errcode.Error {
		if err := d.checkEnded(ctx, c, &member.State); err != nil {
			return err
		}
		r.count(&member.State)
		if r.size > limit {
			return nil
		}
		rendered, err := d.Actions.Member(member)
		if err != nil {
			return renderError(err)
		}
		r.members = append(r.members, rendered)
		r.size += len(rendered)
		if r.size > limit {
			r.members = nil
		}
		return nil
	})
	return r, err
}

// checkEnded returns an error, which postpones the task, if a member that had finished when the group was triggered is
// no longer finished. This can happen after a state store rollback.
func (d *Deliverer) checkEnded(ctx context.Context, c *groups.Completion, member *transfer.State) *errcode.Error {
	id := member.Spec.ID
	if member.Phase.Terminal() || c.State.Spec.Policy == completion.Quorum {
		return nil
	}
	idle := member.Phase == transfer.PhaseIdle && member.Spec.CompletionGroup == c.State.Spec.ID
	if idle && c.State.Spec.StartOnEnable { // a group does not start members after it fires
		_, _ = d.Cluster.Request(ctx, &message.Command{ID: id, Event: transfer.Start{}}) // the next attempt retries it
	}
	return errcode.Errorf(errcode.StoreUnavailable, "state store lost the result of transfer %s: waiting for it to finish again", id)
}

// streamMembers calls use with a reader of the rendered members, separated by commas. Members are read on demand. If a
// member cannot be read, the context passed to use is canceled and the error is returned.
func (d *Deliverer) streamMembers(ctx context.Context, c *groups.Completion, use func(context.Context, io.Reader)) *errcode.Error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, w := io.Pipe()
	defer r.Close()
	var failure atomic.Pointer[errcode.Error]
	panics.Go(ctx, func() {
		defer w.CloseWithError(io.ErrUnexpectedEOF) // after a panic; the first close takes precedence
		var separator []byte
		if err := d.eachMember(ctx, c, func(member *record.View) *errcode.Error {
			rendered, err := d.Actions.Member(member)
			if err == nil {
				_, err = w.Write(append(separator, rendered...)) // fails only after use has returned
			}
			if err != nil {
				return renderError(err)
			}
			separator = []byte{','}
			return nil
		}); err != nil {
			failure.Store(err)
			cancel()
			w.CloseWithError(err)
		}
		_ = w.Close()
	})
	use(ctx, r)
	return failure.Load()
}

// groupOf returns a task's group, including its members.
func (d *Deliverer) groupOf(ctx context.Context, t *task.State) (*groups.Completion, *errcode.Error) {
	c, err := d.askGroup(ctx, t.CompletionGroup)
	if err == nil && completion.TaskID(c.State.Spec.ID, c.State.Run) != t.ID {
		err = replaced(t)
	}
	return &c, err
}

func (d *Deliverer) askGroup(ctx context.Context, id string) (groups.Completion, *errcode.Error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	return groups.ReadCompletion(ctx, d.Cluster, id)
}

// memberWarnings returns the first warning from a member, or "". Errors are ignored, because a notification must be
// sent even if its group was removed.
func (d *Deliverer) memberWarnings(ctx context.Context, group string) (text string) {
	c, _ := d.askGroup(ctx, group)
	_ = d.eachMember(ctx, &c, func(member *record.View) *errcode.Error {
		warning := member.State.AttentionWarning()
		if warning != nil {
			ns, id := namespace.Split(member.State.Spec.ID)
			text = id + ": " + namespace.PlainError(ns, warning).Text()
		}
		return warning // stops the iteration
	})
	return text
}

// replaced returns the error for a task whose completion group has been replaced by a new one with the same ID.
func replaced(t *task.State) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.CompletionNotFound,
		Op:      "run task",
		Subject: t.ID,
		Message: "completion group " + t.CompletionGroup + " was replaced, and its original members are no longer available",
	}
}

// eachMember calls visit for each member in order, stopping at the first error.
func (d *Deliverer) eachMember(ctx context.Context, c *groups.Completion, visit func(*record.View) *errcode.Error) *errcode.Error {
	for page := range slices.Chunk(slices.Sorted(maps.Keys(c.State.Members)), pageSize) {
		members, err := d.readMembers(ctx, c, page)
		if err != nil {
			return backend.AsError(err)
		}
		for _, member := range members {
			if err := visit(member); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d *Deliverer) readMembers(ctx context.Context, c *groups.Completion, ids []string) ([]*record.View, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	members := make([]*record.View, len(ids))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(deliveryParallelReads)
	for i, id := range ids {
		group.Go(panics.Func(ctx, func() (err error) {
			members[i], err = d.readMember(ctx, c, id)
			return err
		}))
	}
	return members, group.Wait()
}

func (d *Deliverer) readMember(ctx context.Context, c *groups.Completion, id string) (*record.View, error) {
	rec, err := d.Records.ReadWithRetry(ctx, id)
	switch {
	case err == nil:
	case record.IsIntact(err):
		return nil, err // a later attempt reports the member's real result
	case err.Code == errcode.NotFound || err.Code == errcode.Quarantined:
		return d.removedMemberOr(ctx, c, placeholderMember(id, c.State.Members[id], err))
	default:
		return nil, err
	}
	member := rec.View()
	keepFailure(c, &member.State)
	switch {
	case reusesID(c, &member.State):
		return d.removedMemberOr(ctx, c, placeholderMember(id, c.State.Members[id], nil))
	case member.State.Created.After(c.State.Enabled): // may be a later transfer with the same ID
		return d.removedMemberOr(ctx, c, member)
	}
	return member, nil
}

// keepFailure reports a member as failed if it had failed when its group was triggered, even if a user has since
// retried it, unless that retry has completed. Otherwise the task's next attempt would not tell the receiver that the
// file is missing.
func keepFailure(c *groups.Completion, t *transfer.State) {
	failed := c.State.HadFailed(t.Spec.ID, t)
	rolledBack := t.Phase == transfer.PhaseIdle && t.Spec.CompletionGroup == c.State.Spec.ID // see checkEnded
	hasResult := t.Phase == transfer.PhaseFailed || t.Phase == transfer.PhaseCompleted
	if failed && !rolledBack && !hasResult {
		t.Phase = transfer.PhaseFailed
		t.Err = errcode.Errorf(errcode.Unsatisfied, "transfer failed, and did not complete before this event was sent")
	}
}

// removedMemberOr returns the view that was saved when a user removed the member, or fallback if there is none.
func (d *Deliverer) removedMemberOr(ctx context.Context, c *groups.Completion, fallback *record.View) (*record.View, error) {
	id := fallback.State.Spec.ID
	saved, err := d.Records.ReadRemovedMember(ctx, c.State.Spec.ID, id)
	if recorded := c.State.Members[id]; saved == nil || (recorded != "" && saved.State.Phase != recorded) {
		return fallback, err
	}
	keepFailure(c, &saved.State)
	return saved, nil
}

// reusesID reports whether t is a new transfer with the same ID as a completed or canceled group member that has since
// been deleted.
func reusesID(c *groups.Completion, t *transfer.State) bool {
	recorded := c.State.Members[t.Spec.ID]
	final := recorded == transfer.PhaseCompleted || recorded == transfer.PhaseCanceled
	return final && t.Phase != recorded && t.Created.After(c.State.Enabled)
}

// placeholderMember returns a stand-in for a group member, containing only its ID and the last phase recorded by the
// group. The phase is unknown if the group reached its quorum without that member.
func placeholderMember(id string, phase transfer.Phase, why *errcode.Error) *record.View {
	view := record.Unusable(id, why)
	if phase != transfer.PhaseFailed {
		view.State.Phase = phase
		view.State.Err = nil
	}
	return view
}
