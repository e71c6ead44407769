package groups

import (
	"fmt"
	"io"
	"time"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func groupTable(w io.Writer, groups []*pb.Group, now time.Time) {
	tb := &cli.TextTable{}
	tb.AddTitles("NAME", "BEHAVIOR", "LIMIT", "RUNNING", "QUEUED", "PAUSED", "AGE")
	for _, g := range groups {
		m := g.GetMembers()
		tb.Add(g.GetName(), behaviorText(g), limitText(g), fmt.Sprint(m.GetRunning()), fmt.Sprint(m.GetQueued()),
			fmt.Sprint(m.GetPaused()), cli.OrDash(cli.Age(g.GetCreateTime(), now)))
	}
	tb.Print(w)
}

// behaviorText formats a group's behavior and any other settings that delay its members.
func behaviorText(g *pb.Group) string {
	if g.GetError() != nil {
		return "unreadable"
	}
	s := cli.Lowered(g.GetBehavior())
	if g.GetStrictOrder() {
		s += ",strict"
	}
	if g.GetTimetable() != "" {
		s += ",timetable"
	}
	if g.GetPaused() {
		s += ",paused"
	}
	return s
}

func limitText(g *pb.Group) string {
	if g.GetLimit() == 0 {
		return "-"
	}
	return fmt.Sprint(g.GetLimit())
}

// memberText formats the counts of unfinished members.
func memberText(m *pb.GroupMembers) string {
	return fmt.Sprintf("%d running, %d queued, %d paused", m.GetRunning(), m.GetQueued(), m.GetPaused())
}

// groupDetails prints a group's details, followed by a numbered list of member IDs.
func groupDetails(w io.Writer, g *pb.Group, ids []string) {
	rows := [][2]string{
		{"name", g.GetName()},
		{"behavior", behaviorText(g)},
		{"limit", limitText(g)},
		{"members", memberText(g.GetMembers())},
		{"labels", cli.JoinLabels(g.GetLabels())},
		{"created", cli.Stamp(g.GetCreateTime())},
		{"updated", cli.Stamp(g.GetUpdateTime())},
		{"etag", g.GetEtag()},
	}
	for i, id := range ids {
		rows = append(rows, [2]string{fmt.Sprint(i + 1), id})
	}
	cli.PrintProperties(w, rows)
}

func printGroup(a *cli.App, g *pb.Group) error {
	return a.Print(g, func(w io.Writer) {
		limit := ""
		if g.GetLimit() > 0 && g.GetBehavior() != pb.Group_SERIALIZED {
			limit = "limit " + limitText(g)
		}
		fmt.Fprintf(w, "%s %s\n", cli.Printable(g.GetName()), cli.JoinParts(behaviorText(g), limit, memberText(g.GetMembers())))
	})
}
