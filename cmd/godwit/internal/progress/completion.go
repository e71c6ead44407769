package progress

import (
	"fmt"
	"time"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// TaskState returns the state of a group's task, or "" if there is no task.
func TaskState(g *pb.CompletionGroup) string {
	if t := g.GetTask(); t.GetId() != "" {
		return cli.Lowered(t.GetStatus())
	}
	return ""
}

// TaskText describes a group's task, or returns "" if there is none.
func TaskText(g *pb.CompletionGroup) string {
	switch {
	case g.GetWebhook() != nil:
		return "webhook " + g.GetWebhook().GetUrl()
	case g.GetExec() != "":
		return "exec " + g.GetExec()
	case g.GetSubmit() != nil:
		t := g.GetSubmit().GetTransfer()
		return "submit " + t.GetSource().GetUrl() + " to " + t.GetDestination().GetUrl()
	}
	return ""
}

// CompletionStatusLine returns a one-line summary of a completion group.
func CompletionStatusLine(g *pb.CompletionGroup) string {
	m := g.GetMembers()
	task := TaskState(g)
	if task != "" {
		task = "task " + task
	}
	if g.GetStatus() == pb.CompletionGroup_OPEN && g.GetParent() != "" {
		return fmt.Sprintf("open, moving members from %s (%d so far)", cli.Printable(g.GetParent()), m.GetTotal())
	}
	return cli.JoinParts(cli.Lowered(g.GetStatus()), cli.Counted(int(m.GetTotal()), "member", "members"),
		cli.CountedIf(int(m.GetCompleted()), "completed"), cli.CountedIf(int(m.GetFailed()), "failed"),
		cli.CountedIf(int(m.GetCanceled()), "canceled"), task, ErrorText(g.GetError()))
}

// TaskStatusLine returns a one-line summary of a task.
func TaskStatusLine(t *pb.Task, now time.Time) string {
	retry := ""
	if next := t.GetNextAttemptTime(); next != nil && next.AsTime().After(now) {
		retry = "next try in " + cli.ShortDuration(next.AsTime().Sub(now))
	}
	return cli.JoinParts(cli.Lowered(t.GetStatus()), ErrorText(t.GetError()), retry)
}
