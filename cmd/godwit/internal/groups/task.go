package groups

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// NewTask returns the "task" command.
func NewTask(a *cli.App) *cobra.Command {
	return a.Group("task", "Manage the webhooks and commands triggered by transfers and syncs",
		`  godwit task ls --status dead-letter
  godwit task redeliver ID
  godwit task set ID --webhook https://ci.example.com/hooks/new`,
		newTaskLs(a),
		session.NewVerb(a, session.Verb[*pb.Task]{
			Use:     "show ID",
			Short:   "Show a task and its recent attempts",
			Example: "  godwit task show ID",
			Do:      (*session.Session).Task,
			Print: func(a *cli.App, t *pb.Task) error {
				return a.Print(t, func(w io.Writer) { taskDetails(w, t, time.Now()) })
			},
		}),
		session.NewVerb(a, session.Verb[*pb.Task]{
			Use:     "redeliver ID",
			Short:   "Redeliver a successful or abandoned task",
			Example: "  godwit task redeliver ID",
			Do:      (*session.Session).RedeliverTask,
			Print:   printTask,
		}),
		newTaskSet(a),
		session.NewVerb(a, session.Verb[*pb.Task]{
			Use:     "cancel ID",
			Short:   "Cancel a task that has not succeeded",
			Example: "  godwit task cancel ID",
			Do:      (*session.Session).CancelTask,
			Print:   printTask,
		}),
		session.NewVerb(a, session.Removal("rm ID", "Remove a successful or abandoned task", "  godwit task rm ID", &pb.DeleteTaskResponse{},
			func(s *session.Session, ctx context.Context, id string) error { return s.DeleteTask(ctx, id) })),
	)
}

func printTask(a *cli.App, t *pb.Task) error {
	return a.Print(t, func(w io.Writer) {
		fmt.Fprintf(w, "%s %s\n", cli.Printable(t.GetId()), progress.TaskStatusLine(t, time.Now()))
	})
}

func newTaskSet(a *cli.App) *cobra.Command {
	var t session.Target
	var hook webhookFlags
	cmd := &cobra.Command{
		Use:   "set ID",
		Short: "Change the webhook that a task calls",
		Long: `Change the URL, headers, secret or format of a task's webhook, and deliver the task immediately.
Omitted settings are unchanged. Any headers you pass replace all existing headers.`,
		Example: `  godwit task set ID --webhook https://ci.example.com/hooks/new
  godwit task set ID -H "Authorization: Bearer $TOKEN"`,
		Args: cli.Arguments(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			want, err := hook.message()
			if err != nil {
				return err
			}
			if proto.Equal(want, &pb.Webhook{}) {
				return cli.Usagef("nothing to change; pass --webhook, -H or a --webhook-* flag")
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				changed, err := s.UpdateTask(cmd.Context(), args[0], want)
				if err != nil {
					return err
				}
				return printTask(a, changed)
			})
		},
	}
	hook.add(cmd)
	t.Add(cmd)
	a.AddOutput(cmd)
	return cmd
}

func newTaskLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List tasks", "  godwit task ls --status pending,dead-letter")
	statuses := cli.AddStatuses[pb.Task_Status](cmd, pb.Task_Status_value, "tasks")
	return new(session.Target).PreparedCommand(a, cmd, statuses, func(ctx context.Context, s *session.Session, wanted []pb.Task_Status) error {
		found, err := session.CollectWithWarnings(a, s.Tasks(ctx, wanted...))
		if err != nil {
			return err
		}
		return a.Print(&pb.ListTasksResponse{Tasks: found}, func(w io.Writer) { taskTable(a, w, found, time.Now()) })
	})
}

func taskTable(a *cli.App, w io.Writer, tasks []*pb.Task, now time.Time) {
	tb := a.NewTable(w, 1, setColors)
	tb.AddTitles("ID", "STATUS", "KIND", "TRIGGER", "ATTEMPTS", "AGE", "TARGET")
	for _, t := range tasks {
		tb.Add(t.GetId(), cli.Lowered(t.GetStatus()), cli.Lowered(t.GetKind()), cli.OrDash(t.GetCompletionGroup()+t.GetTransfer()+t.GetSync()),
			fmt.Sprint(t.GetAttempts()), cli.OrDash(cli.Age(t.GetCreateTime(), now)), cli.OrDash(t.GetTarget()))
	}
	tb.Print(w)
}

// setColors maps completion group and task statuses to colors.
var setColors = cli.Palette{"failed": cli.Red, "dead-letter": cli.Red, "done": cli.Green, "succeeded": cli.Green}

// taskDetails prints a task's details, followed by its recent attempts.
func taskDetails(w io.Writer, t *pb.Task, now time.Time) {
	status := progress.TaskStatusLine(t, now)
	if t.GetStatus() == pb.Task_PENDING && !t.GetNextAttemptTime().AsTime().After(now) {
		status += ", waiting for a free slot"
	}
	rows := [][2]string{
		{"id", t.GetId()},
		{"status", status},
		{"kind", cli.Lowered(t.GetKind())},
		{"target", t.GetTarget()},
		{"completion group", t.GetCompletionGroup()},
		{"transfer", t.GetTransfer()},
		{"sync", t.GetSync()},
		{"attempts", fmt.Sprint(t.GetAttempts())},
		{"submitted", strings.Join(t.GetSubmitted(), " ")},
		{"created", cli.Stamp(t.GetCreateTime())},
		{"finished", cli.Stamp(t.GetFinishTime())},
		{"etag", t.GetEtag()},
	}
	for _, attempt := range t.GetAttemptHistory() {
		rows = append(rows, [2]string{"attempt", attemptText(attempt)})
		label := "output"
		for line := range strings.Lines(attempt.GetOutput()) {
			// Use a space for an empty line, because PrintProperties omits empty values.
			rows = append(rows, [2]string{label, cmp.Or(strings.TrimSuffix(line, "\n"), " ")})
			label = ""
		}
	}
	cli.PrintProperties(w, rows)
}

func attemptText(a *pb.TaskAttempt) string {
	parts := []string{cli.Stamp(a.GetStartTime()), progress.OnNode(a.GetNode())}
	if a.GetEndTime() != nil {
		parts = append(parts, "took "+a.GetEndTime().AsTime().Sub(a.GetStartTime().AsTime()).Round(time.Millisecond).String())
	}
	if a.GetStatusCode() != 0 {
		parts = append(parts, fmt.Sprintf("status %d", a.GetStatusCode()))
	}
	if a.ExitCode != nil {
		parts = append(parts, fmt.Sprintf("exit %d", a.GetExitCode()))
	}
	switch e := a.GetError(); {
	case e.GetCode() != "":
		parts = append(parts, progress.ErrorText(e))
	case a.GetEndTime() != nil:
		parts = append(parts, "succeeded")
	}
	return cli.JoinParts(parts...)
}
