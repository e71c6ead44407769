package groups

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// completionCommand holds the options of "completion create".
type completionCommand struct {
	a                    *cli.App
	target               session.Target
	webhook              webhookFlags
	exec, submit         string
	policy               string
	quorum               int32
	deadline, autoEnable string
	noStart, again       bool
	onFailure            bool
	labels, notify       []string
}

func newCompletionCreate(a *cli.App) *cobra.Command {
	c := &completionCommand{a: a}
	cmd := &cobra.Command{
		Use:   "create [ID]",
		Short: "Create a completion group and its task",
		Long: `Create a completion group. Add transfers with 'godwit get --completion-group ID' or
'godwit completion add', then enable the group. When all members finish, the group triggers its
task once. A task calls a webhook, runs a configured command or starts more transfers.

A group without a task only waits for its members.

Webhook requests are signed (Standard Webhooks). Without --webhook-secret-file, godwit generates a
secret and prints it once, on a separate line. Use --webhook-format json for receivers that accept
only application/json.

--submit takes a transfer template in JSON or YAML and creates one transfer for each completed
member. The source, destination, group and label values may contain {id}, {name},
{destination}, {group} and {task}.

Running the command again with the same settings returns the existing group. For a nightly job, use
--again to replace a finished group. If the group is still open, it keeps its members and its
deadline is updated. If its task is failing or a dead letter, it gets one more attempt, and the
command fails unless that succeeds. To discard the task, run 'godwit task rm'.

--notify takes CHANNEL:SUCCESS|FAILURE, where SUCCESS and FAILURE are the messages to send.
Either may be empty. Notifications require a service. The log channel is always available.`,
		Example: `  godwit completion create release --webhook https://ci.example.com/hooks/godwit
  godwit completion create release --webhook https://ci.example.com/ -H "Authorization: Bearer $TOKEN"
  godwit completion create nightly --exec index --policy all-succeeded --deadline 24h
  godwit completion create nightly --again --webhook https://ci.example.com/hooks/godwit
  godwit completion create --notify 'log:{total} files are there|{failed} of {total} failed'`,
		Args: cli.Arguments(0, 1),
	}
	c.addFlags(cmd)
	prepare := func(args []string) (*pb.CompletionGroup, error) { return c.request(args, time.Now()) }
	return c.target.PreparedCommand(a, cmd, prepare, c.run)
}

func (c *completionCommand) addFlags(cmd *cobra.Command) {
	fs := cmd.Flags()
	c.webhook.add(cmd)
	fs.BoolVar(&c.onFailure, "webhook-on-failure", false, "also call the webhook if the policy cannot be met")
	fs.StringVar(&c.exec, "exec", "", "run the command `NAME` from the node configuration")
	fs.StringVar(&c.submit, "submit", "", "start a transfer from this template `file` for each completed member; - for standard input")
	cli.AddWord(cmd, &c.policy, "policy", "", "when to trigger the task (default all-finished)", "all-finished", "all-succeeded", "quorum")
	fs.Int32Var(&c.quorum, "quorum", 0, "number of members that must complete with --policy quorum")
	fs.StringVar(&c.deadline, "deadline", "", "cancel unfinished members at this `time`: RFC 3339, or 24h or 7d")
	fs.StringVar(&c.autoEnable, "auto-enable-after", "", "enable the group automatically after this `duration`, such as 1h")
	fs.BoolVar(&c.noStart, "no-start-on-enable", false, "do not start idle members when the group is enabled")
	fs.BoolVar(&c.again, "again", false, "replace the group with this ID if it has finished")
	fs.StringArrayVar(&c.labels, "label", nil, "add the label `key=value` (repeatable)")
	fs.StringArrayVar(&c.notify, "notify", nil, "send a `message` when done: 'CHANNEL:SUCCESS|FAILURE' (repeatable)")
}

// request builds a completion group from the command line.
func (c *completionCommand) request(args []string, now time.Time) (*pb.CompletionGroup, error) {
	g := &pb.CompletionGroup{
		Exec:   c.exec,
		Quorum: c.quorum,
		Policy: cli.Enum[pb.CompletionGroup_Policy](pb.CompletionGroup_Policy_value, c.policy),
	}
	if len(args) > 0 {
		g.Id = args[0]
	}
	if c.noStart {
		g.StartOnEnable = new(false)
	}
	var err error
	if g.Labels, err = cli.ParseLabels(c.labels); err != nil {
		return nil, err
	}
	if g.Deadline, err = parseDeadline(c.deadline, now); err != nil {
		return nil, err
	}
	if g.AutoEnableAfter, err = cli.OptionalDuration("--auto-enable-after", c.autoEnable); err != nil {
		return nil, err
	}
	if g.Notifications, err = cli.ParseNotifications(c.notify); err != nil {
		return nil, err
	}
	if len(c.notify) > 0 && len(c.target.Servers) == 0 {
		c.a.Warn(cli.NotifyWithoutServer)
	}
	return g, c.addTask(g)
}

// addTask sets the group's task, reading any secret or template file.
func (c *completionCommand) addTask(g *pb.CompletionGroup) error {
	hook, err := c.webhook.message()
	if err != nil {
		return err
	}
	tasks := 0
	for _, given := range []string{c.webhook.url, c.exec, c.submit} {
		if given != "" {
			tasks++
		}
	}
	switch {
	case tasks > 1:
		return cli.Usagef("only one of --webhook, --exec and --submit can be used")
	case hook.GetUrl() != "":
		g.Webhook = hook
		if c.onFailure {
			g.WebhookOnFailure = new(true)
		}
	case c.onFailure || !proto.Equal(hook, &pb.Webhook{}):
		return cli.Usagef("--webhook-* flags require --webhook")
	case c.submit != "":
		template, err := readTransfer(c.submit, c.a.Stdin)
		g.Submit = &pb.SubmitTemplate{Transfer: template}
		return err
	}
	return nil
}

// run creates the group. If the server generated a secret, run prints it, because the server does
// not return it again.
func (c *completionCommand) run(ctx context.Context, s *session.Session, want *pb.CompletionGroup) error {
	create := s.CreateCompletionGroup
	if c.again {
		create = s.CreateCompletionGroupAgain
	}
	made, err := create(ctx, want)
	if err != nil {
		return err
	}
	if err := printCompletion(c.a, made); err != nil {
		return err
	}
	if client.CompletionEnded(made.GetStatus()) {
		fmt.Fprintf(c.a.Stderr, "This group has finished and no longer accepts transfers. To replace it, add --again: %s …\n",
			s.CommandLine("completion", "create", made.GetId(), "--again"))
		return nil
	}
	if want.GetWebhook() == nil || want.GetWebhook().GetSecret() != "" || c.a.Format != cli.Table {
		return nil
	}
	switch secret := made.GetWebhook().GetSecret(); {
	case secret != "":
		showSecret(c.a, secret)
	case c.again:
		fmt.Fprintln(c.a.Stderr, "Webhook requests are signed with the previous group's secret.")
	default:
		fmt.Fprintln(c.a.Stderr, "The group already exists; its secret was shown when it was created.")
	}
	return nil
}

// parseDeadline parses an RFC 3339 time or a duration from now.
func parseDeadline(text string, now time.Time) (*timestamppb.Timestamp, error) {
	if text == "" {
		return nil, nil
	}
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return timestamppb.New(at), nil
	}
	after, err := cli.ParseDuration(text)
	if err != nil {
		return nil, cli.Usagef("invalid --deadline %q: expected a time such as 2027-01-31T12:00:00Z or a duration such as 24h or 7d", text)
	}
	return timestamppb.New(now.Add(after)), nil
}
