package sets

import (
	"fmt"
	"io"
	"strings"
	"time"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/terminal"
	pb "godwit/protos/godwit/v1"
)

func completionTable(a *cli.App, w io.Writer, groups []*pb.CompletionGroup, now time.Time) {
	tb := a.NewTable(w, 1, setColors)
	tb.Add("ID", "STATUS", "MEMBERS", "COMPLETED", "FAILED", "CANCELED", "TASK", "AGE")
	for _, g := range groups {
		m := g.GetMembers()
		tb.Add(g.GetId(), terminal.Lowered(g.GetStatus()), fmt.Sprint(m.GetTotal()), fmt.Sprint(m.GetCompleted()), fmt.Sprint(m.GetFailed()),
			fmt.Sprint(m.GetCanceled()), terminal.OrDash(taskState(g)), terminal.OrDash(terminal.Age(g.GetCreateTime(), now)))
	}
	tb.Print(w)
}

// taskState returns the state of a group's task, or "" if there is no task.
func taskState(g *pb.CompletionGroup) string {
	if t := g.GetTask(); t.GetId() != "" {
		return terminal.Lowered(t.GetStatus())
	}
	return ""
}

// taskText describes the task of a group, "" for none.
func taskText(g *pb.CompletionGroup) string {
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

// completionStatusLine is the state of a completion group in one line.
func completionStatusLine(g *pb.CompletionGroup) string {
	m, task := g.GetMembers(), taskState(g)
	if task != "" {
		task = "task " + task
	}
	return terminal.JoinParts(terminal.Lowered(g.GetStatus()), terminal.Counted(int(m.GetTotal()), "member", "members"),
		terminal.CountedIf(int(m.GetCompleted()), "completed"), terminal.CountedIf(int(m.GetFailed()), "failed"),
		terminal.CountedIf(int(m.GetCanceled()), "canceled"), task, progress.ErrorText(g.GetError()))
}

// completionDetails describes a completion group in full.
func completionDetails(w io.Writer, g *pb.CompletionGroup) {
	task := ""
	if t := g.GetTask(); t.GetId() != "" {
		task = fmt.Sprintf("%s %s, %s", t.GetId(), terminal.Lowered(t.GetStatus()), terminal.Counted(int(t.GetAttempts()), "attempt", "attempts"))
	}
	rows := [][2]string{
		{"id", g.GetId()},
		{"status", completionStatusLine(g)},
		{"waiting on", strings.Join(g.GetMembers().GetWaitingOn(), " ")},
		{"policy", policyText(g)},
		{"triggers", taskText(g)},
		{"task", task},
		{"deadline", terminal.Stamp(g.GetDeadline())},
		{"auto enable", autoEnableText(g)},
		{"parent", g.GetParent()},
		{"labels", terminal.JoinLabels(g.GetLabels())},
		{"created", terminal.Stamp(g.GetCreateTime())},
		{"enabled", terminal.Stamp(g.GetEnableTime())},
		{"finished", terminal.Stamp(g.GetFinishTime())},
		{"etag", g.GetEtag()},
	}
	for _, n := range g.GetNotifications() {
		rows = append(rows, [2]string{"notifies", n.GetChannel() + ":" + n.GetSuccess() + "|" + n.GetFailure()})
	}
	terminal.PrintProperties(w, rows)
}

func policyText(g *pb.CompletionGroup) string {
	s := terminal.Lowered(g.GetPolicy())
	if g.GetQuorum() > 0 {
		s += fmt.Sprintf(" of %d", g.GetQuorum())
	}
	if g.StartOnEnable != nil && !g.GetStartOnEnable() {
		s += ", leaves idle members idle"
	}
	return s
}

func autoEnableText(g *pb.CompletionGroup) string {
	if g.GetAutoEnableAfter() == nil {
		return ""
	}
	return terminal.ShortDuration(g.GetAutoEnableAfter().AsDuration()) + " after creation"
}
