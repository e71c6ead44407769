package manage

import (
	"cmp"
	"context"
	"iter"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

// maxTroubled limits how many completion groups and how many tasks the status command reads.
const maxTroubled = 100

// groupAndTaskRows returns rows for the completion groups and tasks that need attention.
func groupAndTaskRows(ctx context.Context, a *cli.App, s *session.Session, now time.Time) (rows []statusRow, _ error) {
	groups, err := firstTroubled(s.ListCompletionGroups(ctx, &pb.ListCompletionGroupsRequest{PageSize: maxTroubled, NeedsAttention: true}))
	if err != nil {
		return nil, err
	}
	for _, g := range groups {
		rows = append(rows, statusRow{StatusRow: completionRow(a, g), result: cli.Lowered(g.GetStatus())})
	}
	tasks, err := firstTroubled(s.ListTasks(ctx, &pb.ListTasksRequest{PageSize: maxTroubled, NeedsAttention: true}))
	for _, t := range tasks {
		row := taskRow(a, t, hasLostGroup(ctx, s, t), now)
		rows = append(rows, statusRow{StatusRow: row, result: taskResult(t)})
	}
	return rows, err
}

// firstTroubled returns the first maxTroubled items of a list.
func firstTroubled[T any](list iter.Seq2[T, error]) ([]T, error) {
	return session.Collect(session.First(maxTroubled, list))
}

func completionRow(a *cli.App, g *pb.CompletionGroup) *pb.StatusRow {
	row := &pb.StatusRow{
		Kind:        kindCompletion,
		Id:          g.GetId(),
		Destination: cli.Printable(cli.OrDash(progress.TaskText(g))),
		Description: "completion group " + progress.CompletionStatusLine(g),
		Time:        cmp.Or(g.GetFinishTime(), g.GetCreateTime()),
	}
	switch {
	case g.GetStatus() == pb.CompletionGroup_OPEN:
		steps{"enable", "rm"}.advise(a, row)
	case g.GetMembers().GetFailed() > 0 && g.GetError().GetReason() != string(errcode.NoRetry):
		steps{"retry", "rm"}.advise(a, row)
	default:
		steps{"show", "rm"}.advise(a, row)
	}
	return row
}

func taskRow(a *cli.App, t *pb.Task, lostGroup bool, now time.Time) *pb.StatusRow {
	what := "task"
	if trigger := cmp.Or(t.GetCompletionGroup(), t.GetTransfer(), t.GetSync()); trigger != "" {
		what += " of " + trigger
	}
	row := &pb.StatusRow{
		Kind:        kindTask,
		Id:          t.GetId(),
		Destination: cli.Printable(cli.OrDash(t.GetTarget())),
		Description: what + " " + progress.TaskStatusLine(t, now),
		Time:        cmp.Or(t.GetFinishTime(), t.GetCreateTime()),
	}
	advice := steps{"redeliver", "rm"}
	if t.GetStatus() != pb.Task_DEAD_LETTER {
		advice.dismiss = "cancel"
	}
	if lostGroup || session.IsSetAside(t.GetError()) || t.GetError().GetCode() == string(errcode.Command) {
		advice.next = "show"
	}
	advice.advise(a, row)
	return row
}

// taskResult returns the one-word status shown for a task that needs attention. A task that is still pending is shown
// as "failing".
func taskResult(t *pb.Task) string {
	if t.GetStatus() == pb.Task_PENDING {
		return "failing"
	}
	return cli.Lowered(t.GetStatus())
}

// hasLostGroup reports whether the completion group that triggered a task was removed or replaced. Such a task can
// never succeed.
func hasLostGroup(ctx context.Context, s *session.Session, t *pb.Task) bool {
	if t.GetCompletionGroup() == "" || !strings.HasPrefix(t.GetId(), completion.TaskID("", "")) {
		return false
	}
	g, _ := s.CompletionGroup(ctx, t.GetCompletionGroup()) // on error, assume lost, which only makes the hint more cautious
	return g.GetTask().GetId() != t.GetId()
}

// adviseGroupRetry suggests retrying a failed group instead of its member, because retrying only the member would not
// trigger the group's task.
func adviseGroupRetry(a *cli.App, member statusRow, group string, groups []statusRow) {
	retryGroup := a.CommandLine(kindCompletion, "retry", group)
	for _, row := range groups {
		if row.GetNextStep() == retryGroup && member.GetNextStep() == a.CommandLine(kindTransfer, "retry", member.GetId()) {
			member.NextStep = retryGroup
		}
	}
}
