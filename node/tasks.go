package node

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"godwit/actors"
	"godwit/internal/subprocess"
	"godwit/internal/webhook"
	"godwit/node/api/translate"
	"godwit/node/config"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// taskActions holds the targets of this node's background tasks: webhook receivers, and the configured commands and
// channels.
type taskActions struct {
	node     *Node
	commands *subprocess.Runner
	runner   commandRunner
	channels map[string]request.Webhook
}

// commandRunner runs commands. A simulated host may implement it, because virtual time does not advance while a real
// process runs.
type commandRunner interface {
	Run(context.Context, subprocess.Request) subprocess.Result
}

func (n *Node) openTaskActions() (err error) {
	n.taskActions.node = n
	if n.taskActions.commands, err = subprocess.New(n.cfg.Commands); err != nil {
		return config.CommandError(err)
	}
	n.taskActions.runner = n.taskActions.commands
	if simulated, ok := n.cfg.Host.(commandRunner); ok {
		n.taskActions.runner = simulated
	}
	n.taskActions.channels, err = n.cfg.LoadChannels()
	return err
}

func (o *taskActions) hasChannel(name string) bool {
	_, ok := o.channels[name]
	return ok
}

// forTasks returns the callbacks with which the actors deliver webhooks and run commands. cluster is the cluster ID
// that events carry as their source, and address is the API address used in their links.
func (o *taskActions) forTasks(cluster, address string) actors.TaskActions {
	event := func(kind webhook.EventType, id string, at time.Time, subject string, data []byte) webhook.Event {
		return webhook.Event{
			Type:    kind,
			ID:      id,
			Cluster: cluster,
			Subject: subject,
			Time:    at,
			Data:    data,
		}
	}
	return actors.TaskActions{
		Deliver: o.node.scopes.Deliver,
		Run:     o.run,
		Limit:   func(command string) int { return o.node.cfg.Commands[command].Limit },
		Channel: func(name string) (request.Webhook, bool) {
			hook, ok := o.channels[name]
			return hook, ok
		},
		Member: translate.FinishedMember,
		Finished: func(id string, at time.Time, c *actors.Completion, members [][]byte) (webhook.Event, error) {
			data, err := translate.Finished(*c, members)
			return event(webhook.EventCompletionFinished, id, at, c.State.Spec.ID, data), err
		},
		Summary: func(id string, at time.Time, c *actors.Completion) (webhook.Event, error) {
			data, err := translate.FinishedSummary(*c, address)
			return event(webhook.EventCompletionFinished, id, at, c.State.Spec.ID, data), err
		},
		Notice: func(id string, at time.Time, t *task.State) (webhook.Event, error) {
			if t.HasEventData() {
				subject := cmp.Or(t.Transfer, t.CompletionGroup, t.Spec.Tag)
				return event(eventType(t), id, at, subject, []byte(t.Spec.Text)), nil
			}
			data, err := noticeData(t)
			return event(webhook.EventNotification, id, at, cmp.Or(t.CompletionGroup, t.Transfer), data), err
		},
	}
}

// eventType returns the type of the event that a task carries.
func eventType(t *task.State) webhook.EventType {
	switch {
	case t.Transfer != "":
		return webhook.EventTransferFinished
	case t.CompletionGroup != "":
		return webhook.EventCompletionFailed
	case t.Spec.Silence:
		return webhook.EventSyncSilent
	}
	return webhook.EventSyncFinished
}

func (o *taskActions) run(ctx context.Context, c actors.Command) actors.CommandResult {
	if e := o.node.scopes.in(ctx).rules.CheckCommand(c.Name); e != nil {
		return actors.CommandResult{Err: e}
	}
	r := o.runner.Run(ctx, subprocess.Request(c))
	if r.Err != nil && r.Err.Code == errcode.Command {
		r.Err.Message = o.node.missingCommand(ctx, c.Name)
	}
	return actors.CommandResult{Exit: r.Exit, HasExit: r.HasExit, Output: r.Output, Err: r.Err}
}

// missingCommand returns the error message for a command that is not configured on this node. It lists the nodes that
// have the command.
func (n *Node) missingCommand(ctx context.Context, command string) string {
	others := n.member.others()
	var nodes []string
	for i, res := range n.member.askEach(ctx, others, &clusterpb.Hello{}) {
		if slices.Contains(res.GetCommands(), command) {
			nodes = append(nodes, others[i].Name)
		}
	}
	message := "command is not configured on node " + n.cfg.Name
	if len(nodes) > 0 {
		message += ", only on " + strings.Join(nodes, ", ")
	}
	return message + "; add it to the configuration of " + n.cfg.Name + " and restart that node before you redeliver the task"
}

// noticeData returns the data of a notification's event: a human-readable text, an expiry time and a tag. A notification
// replaces earlier ones with the same tag.
func noticeData(t *task.State) ([]byte, error) {
	data := struct {
		Text            string     `json:"text"`
		Tag             string     `json:"tag,omitempty"`
		Expires         *time.Time `json:"expires,omitempty"`
		CompletionGroup string     `json:"completionGroup,omitempty"`
		Transfer        string     `json:"transfer,omitempty"`
	}{
		Text:            t.Spec.Text,
		Tag:             t.Spec.Tag,
		CompletionGroup: namespace.Plain(t.CompletionGroup),
		Transfer:        namespace.Plain(t.Transfer),
	}
	if !t.Spec.Expires.IsZero() {
		data.Expires = &t.Spec.Expires
	}
	return json.Marshal(data)
}
