package groups

import (
	"fmt"
	"io"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
)

func completionTable(a *cli.App, w io.Writer, groups []*pb.CompletionGroup, now time.Time) {
	tb := a.NewTable(w, 1, setColors)
	tb.AddTitles("ID", "STATUS", "MEMBERS", "COMPLETED", "FAILED", "CANCELED", "TASK", "AGE")
	for _, g := range groups {
		m := g.GetMembers()
		tb.Add(g.GetId(), cli.Lowered(g.GetStatus()), fmt.Sprint(m.GetTotal()), fmt.Sprint(m.GetCompleted()), fmt.Sprint(m.GetFailed()),
			fmt.Sprint(m.GetCanceled()), cli.OrDash(progress.TaskState(g)), cli.OrDash(cli.Age(g.GetCreateTime(), now)))
	}
	tb.Print(w)
}

// completionDetails prints a completion group's details. If withIDs is set, it includes the IDs of unfinished members.
func completionDetails(w io.Writer, g *pb.CompletionGroup, withIDs bool) {
	waitingOn := ""
	if withIDs {
		waitingOn = strings.Join(g.GetMembers().GetWaitingOn(), " ")
	}
	task := ""
	if t := g.GetTask(); t.GetId() != "" {
		task = fmt.Sprintf("%s %s, %s", t.GetId(), cli.Lowered(t.GetStatus()), cli.Counted(int(t.GetAttempts()), "attempt", "attempts"))
	}
	rows := [][2]string{
		{"id", g.GetId()},
		{"status", progress.CompletionStatusLine(g)},
		{"attention", progress.ErrorText(g.GetAttention())},
		{"waiting on", waitingOn},
		{"policy", policyText(g)},
		{"triggers", progress.TaskText(g)},
		{"task", task},
		{"deadline", cli.Stamp(g.GetDeadline())},
		{"auto enable", autoEnableText(g)},
		{"parent", g.GetParent()},
		{"labels", cli.JoinLabels(g.GetLabels())},
		{"created", cli.Stamp(g.GetCreateTime())},
		{"enabled", cli.Stamp(g.GetEnableTime())},
		{"finished", cli.Stamp(g.GetFinishTime())},
		{"etag", g.GetEtag()},
	}
	for _, n := range g.GetNotifications() {
		rows = append(rows, [2]string{"notifies", n.GetChannel() + ":" + n.GetSuccess() + "|" + n.GetFailure()})
	}
	cli.PrintProperties(w, rows)
}

func policyText(g *pb.CompletionGroup) string {
	s := cli.Lowered(g.GetPolicy())
	if g.GetQuorum() > 0 {
		s += fmt.Sprintf(" of %d", g.GetQuorum())
	}
	if g.StartOnEnable != nil && !g.GetStartOnEnable() {
		s += ", does not start idle members"
	}
	return s
}

func autoEnableText(g *pb.CompletionGroup) string {
	if g.GetAutoEnableAfter() == nil {
		return ""
	}
	return cli.ShortDuration(g.GetAutoEnableAfter().AsDuration()) + " after creation"
}
