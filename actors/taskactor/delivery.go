package taskactor

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"time"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/copying/tracing"
	"godwit/actors/record"
	"godwit/internal/caller"
	"godwit/internal/webhook"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// maxEvent is the size in bytes of the largest event that is kept in memory. A webhook receives a
// larger event without its members, and a command receives it as a stream.
const maxEvent = 16 << 20

// Deliverer executes task attempts. It is safe for concurrent use.
type Deliverer struct {
	// Node is the name of this node.
	Node    string
	Cluster entity.Requester
	Intake  Intake
	Records *record.Store
	Actions Actions
	Logger  *slog.Logger
	// HostRules returns the current per-host limits. It must not block.
	HostRules func() *hostlimit.Rules

	limiter limiter
}

// Intake creates the transfers that tasks submit.
type Intake interface {
	// CreateAccepted creates a transfer, bypassing the quota on waiting transfers. If a transfer with the same ID and
	// spec exists, it is returned instead.
	CreateAccepted(ctx context.Context, spec request.Spec, start, replace bool) (_ *record.View, created bool, _ error)
}

// deliveryOutcome is the result of an attempt. Submitted lists the transfers that the attempt created.
type deliveryOutcome struct {
	Number    int
	Attempt   task.Attempt
	Submitted []string
}

// attempt executes the attempt with the given number. If ctx is canceled, the outcome is unknown, and the next owner
// repeats the attempt with the same ID.
func (d *Deliverer) attempt(ctx context.Context, t *task.State, number int) *deliveryOutcome {
	out := &deliveryOutcome{Number: number, Attempt: task.Attempt{Start: time.Now().UTC(), Node: d.Node}}
	ctx = caller.WithNamespace(ctx, namespace.Of(t.ID))
	switch t.Spec.Kind {
	case task.Webhook:
		d.sendWebhook(ctx, t, out)
	case task.Exec:
		d.runCommand(ctx, t, out)
	case task.Submit:
		d.submitAll(ctx, t, out)
	case task.Notification:
		d.sendNotice(ctx, t, out)
	}
	out.Attempt.End = time.Now().UTC()
	return out
}

// sendWebhook sends the event to the receiver, falling back to simpler formats if the receiver rejects it.
func (d *Deliverer) sendWebhook(ctx context.Context, t *task.State, out *deliveryOutcome) {
	if t.HasEventData() {
		event, err := d.Actions.Notice(t.ID, t.Created, t)
		if err != nil {
			out.Attempt.Err = renderError(err)
			return
		}
		for how, again := t.Spec.Hook, true; again; how, again = how.Fallback(out.Attempt.Status) {
			d.send(ctx, request.Webhook{URL: t.Spec.URL, Secret: t.Spec.Secret}, how, event, out)
		}
		return
	}
	r, err := d.report(ctx, t, maxEvent)
	if err != nil {
		out.Attempt.Err = err
		return
	}
	hook := t.Spec.Hook
	hook.Headers = tracing.Carry(hook.Headers, r.trace)
	hook.Summary = hook.Summary || r.size > maxEvent
	for how, again := hook, true; again; how, again = how.Fallback(out.Attempt.Status) {
		event := webhook.Event{}
		err := error(nil)
		if !how.Summary {
			event, err = d.Actions.Finished(t.ID, t.Created, r.group, r.members)
			how.Summary = len(event.Data) > maxEvent
		}
		if how.Summary && err == nil {
			event, err = d.Actions.Summary(t.ID, t.Created, r.group)
		}
		if err != nil {
			out.Attempt.Err = renderError(err)
			return
		}
		d.send(ctx, request.Webhook{URL: t.Spec.URL, Secret: t.Spec.Secret}, how, event, out)
	}
}

func renderError(err error) *errcode.Error {
	return errcode.Errorf(errcode.Internal, "failed to render event: %v", err)
}

// send posts an event to a webhook. Any 2xx response counts as delivered.
func (d *Deliverer) send(ctx context.Context, to request.Webhook, how task.Hook, event webhook.Event, out *deliveryOutcome) {
	if d.Actions.Deliver == nil {
		out.Attempt.Err = errcode.Errorf(errcode.Internal, "webhooks are not supported on this node")
		return
	}
	delivery := webhook.Delivery{
		URL:     to.URL,
		Secret:  to.Secret,
		ID:      namespace.Plain(event.ID),
		Headers: how.Headers,
		Timeout: how.Timeout,
	}
	if how.Format == task.Binary {
		delivery.Headers = append(event.Headers(), delivery.Headers...)
		delivery.ContentType = webhook.JSONContentType
		delivery.Body = event.Data
	} else {
		body, err := event.Marshal()
		if err != nil {
			out.Attempt.Err = backend.AsError(err)
			return
		}
		delivery.ContentType = webhook.EventContentType
		delivery.Body = body
	}
	if how.Format == task.JSON {
		delivery.ContentType = webhook.JSONContentType
	}
	answer, err := d.Actions.Deliver(ctx, delivery)
	out.Attempt.Status = answer.Status
	out.Attempt.Output = string(answer.Body)
	out.Attempt.Err = nil
	if err != nil {
		out.Attempt.Err = backend.AsError(err)
	}
}

func (d *Deliverer) runCommand(ctx context.Context, t *task.State, out *deliveryOutcome) {
	if d.Actions.Run == nil {
		out.Attempt.Err = &errcode.Error{
			Code:    errcode.Command,
			Op:      "run",
			Subject: t.Spec.Command,
			Message: "node configuration has no command named " + t.Spec.Command,
		}
		return
	}
	command := Command{Name: t.Spec.Command, Task: t.ID, Attempt: out.Number}
	run := func(ctx context.Context, stdin io.Reader) {
		command.Input = stdin
		ran := d.Actions.Run(ctx, command)
		out.Attempt.Exit = ran.Exit
		out.Attempt.HasExit = ran.HasExit
		out.Attempt.Output = ran.Output
		out.Attempt.Err = ran.Err
	}
	if t.HasEventData() {
		event, err := d.Actions.Notice(t.ID, t.Created, t)
		body, marshalErr := event.Marshal()
		if err = cmp.Or(err, marshalErr); err != nil {
			out.Attempt.Err = renderError(err)
			return
		}
		command.Attention = attentionIn(event.Data)
		run(ctx, bytes.NewReader(body))
		return
	}
	r, err := d.report(ctx, t, maxEvent)
	if err != nil {
		out.Attempt.Err = err
		return
	}
	command.Attention = r.attention
	command.Group = r.group.State.Spec.ID
	// If the member list is too large to hold in memory, render the event with a random number in its place. The number
	// marks where the members are inserted when the event is streamed.
	members := r.members
	marker := fmt.Append(nil, rand.Uint64()|1<<63)
	if r.size > maxEvent {
		members = [][]byte{marker}
	}
	event, e := d.Actions.Finished(t.ID, t.Created, r.group, members)
	if e != nil {
		out.Attempt.Err = renderError(e)
		return
	}
	body, e := event.Marshal()
	if e != nil {
		out.Attempt.Err = backend.AsError(e)
		return
	}
	head, tail, streamed := bytes.Cut(body, marker)
	if !streamed {
		run(ctx, bytes.NewReader(body))
		return
	}
	if err := d.streamMembers(ctx, r.group, func(ctx context.Context, members io.Reader) {
		run(ctx, io.MultiReader(bytes.NewReader(head), members, bytes.NewReader(tail)))
	}); err != nil {
		out.Attempt.Err = err
	}
}

// attentionIn returns the attention code in an event's data, or "".
func attentionIn(data []byte) errcode.Code {
	var work struct {
		Attention struct {
			Code errcode.Code `json:"code"`
		} `json:"attention"`
	}
	_ = json.Unmarshal(data, &work) // this node encoded the data
	return work.Attention.Code
}

// submitAll creates a transfer for each completed member. The IDs are derived from the task and the member, so that
// retries create no duplicates. A rejected transfer does not stop the others.
func (d *Deliverer) submitAll(ctx context.Context, t *task.State, out *deliveryOutcome) {
	c, err := d.groupOf(ctx, t)
	if err != nil {
		out.Attempt.Err = err
		return
	}
	var refused task.Refusals
	stopped := d.eachMember(ctx, c, func(member *record.View) *errcode.Error {
		m := &member.State
		if m.Phase != transfer.PhaseCompleted {
			return d.checkEnded(ctx, c, m)
		}
		if m.Created.IsZero() { // see placeholderMember
			if c.State.Phase != completion.PhaseDone { // otherwise an earlier delivery created its transfer
				refused.Add(m.Spec.ID, errcode.Errorf(errcode.NotFound, "transfer record not found"))
			}
			return nil
		}
		id, err := d.submit(ctx, t, m)
		switch {
		case err == nil:
			out.Submitted = append(out.Submitted, id)
		case ctx.Err() != nil, err.Code.Retryable(): // during an outage, all other members would fail too
			return err
		default:
			refused.Add(m.Spec.ID, err)
		}
		return nil
	})
	out.Attempt.Err = cmp.Or(stopped, refused.Err())
	out.Attempt.Output = refused.Output(len(out.Submitted))
}

// submit creates the transfer for one member, and returns its id.
func (d *Deliverer) submit(ctx context.Context, t *task.State, m *transfer.State) (string, *errcode.Error) {
	spec, err := task.Expand(*t.Spec.Template, task.VarsOf(m.Spec.ID, record.RedactedDestination(&m.Spec), t.CompletionGroup, t.ID))
	if err != nil {
		return "", err
	}
	spec = spec.In(namespace.Of(t.ID))
	spec.Traceparent = m.Spec.Traceparent
	if _, _, err := d.Intake.CreateAccepted(ctx, spec, true, false); err != nil {
		return "", backend.AsError(err)
	}
	return spec.ID, nil
}

// sendNotice writes a notification to the log, or sends it to its channel's webhook.
func (d *Deliverer) sendNotice(ctx context.Context, t *task.State, out *deliveryOutcome) {
	if t.CompletionGroup != "" { // the group tracks only phases, so add member warnings here
		told := *t
		told.Spec.Text = request.WithWarning(t.Spec.Text, d.memberWarnings(ctx, t.CompletionGroup))
		t = &told
	}
	if t.Spec.Channel == request.ChannelLog {
		d.Logger.InfoContext(ctx, "notification", slog.String("text", t.Spec.Text), slog.String("tag", t.Spec.Tag),
			slog.String("completion_group", t.CompletionGroup), slog.String("transfer", t.Transfer))
		return
	}
	to := request.Webhook{}
	ok := false
	if find := d.Actions.Channel; find != nil {
		to, ok = find(t.Spec.Channel)
	}
	if !ok {
		out.Attempt.Err = &errcode.Error{
			Code:    errcode.Channel,
			Op:      "send",
			Subject: t.Spec.Channel,
			Message: "node configuration has no channel named " + t.Spec.Channel,
		}
		return
	}
	event, err := d.Actions.Notice(t.ID, t.Created, t)
	if err != nil {
		out.Attempt.Err = renderError(err)
		return
	}
	// The operator configured this webhook, so call it with the node's own permissions rather than those of the task's
	// namespace.
	d.send(caller.WithNamespace(ctx, namespace.Default), to, task.Hook{Headers: t.Spec.Headers}, event, out)
}
