package admin

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
)

func nodeTable(a *cli.App, w io.Writer, nodes []*pb.Node) {
	tb := a.NewTable(w, 1, nodeColors)
	titles := []string{"NAME", "STATE", "SHARDS", "RUNNING", "QUEUED", "API", "VERSION", "EPOCH", "FREE"}
	if slices.ContainsFunc(nodes, func(n *pb.Node) bool { return len(n.GetWarnings()) > 0 }) {
		titles = append(titles, "WARNINGS")
	}
	tb.AddTitles(titles...)
	for _, n := range nodes {
		row := []string{
			n.GetName(), shownState(w, n),
			fmt.Sprint(n.GetShards()), fmt.Sprint(n.GetTransfers().GetRunning()), fmt.Sprint(n.GetTransfers().GetQueued()),
			cli.OrDash(n.GetApiAddr()), cli.OrDash(n.GetVersion()), fmt.Sprint(n.GetEpoch()), cli.OrDash(freeSlots(n)),
			cli.OrDash(strings.Join(n.GetWarnings(), ",")),
		}
		tb.Add(row[:len(titles)]...)
	}
	tb.Print(w)
	for _, n := range nodes {
		if n.GetCause() != "" && n.GetState() != pb.Node_DEAD {
			fmt.Fprintf(w, "%s: %s\n", cli.Printable(n.GetName()), cli.Printable(n.GetCause()))
		}
		for _, text := range progress.NodeWarnings(a, n) {
			fmt.Fprintf(w, "%s: %s\n", cli.Printable(n.GetName()), cli.Printable(text))
		}
	}
}

// freeSlots formats a node's slots as "free/total". It returns "" if the node reports no load.
func freeSlots(n *pb.Node) string {
	if n.GetLoad() == nil {
		return ""
	}
	return fmt.Sprintf("%d/%d", n.GetLoad().GetFreeSlots(), n.GetLoad().GetSlots())
}

// nodeStateText formats a node's state, followed by whether it is cordoned or degraded.
func nodeStateText(n *pb.Node) string {
	text := n.GetState().String()
	if n.GetCordoned() {
		text += ",cordoned"
	}
	if n.GetImpairment() != "" {
		text += "," + cli.Printable(n.GetImpairment())
	}
	return text
}

// shownState is like nodeStateText, but shows a finished drain as DRAINED on a terminal. Scripts get the unmodified API
// state.
func shownState(w io.Writer, n *pb.Node) string {
	if progress.Drained(n) && cli.IsTerminal(w) {
		return strings.Replace(nodeStateText(n), pb.Node_DRAINING.String(), "DRAINED", 1)
	}
	return nodeStateText(n)
}

// nodeColors shows dead nodes in red, serving nodes in green, and all others in yellow.
var nodeColors = cli.Palette{"DEAD": cli.Red, "DEAD,cordoned": cli.Red, "ALIVE": cli.Green, "": cli.Yellow}

// nodeDetails describes a node in full, one property per line.
func nodeDetails(w io.Writer, n *pb.Node, now time.Time) {
	since := cli.Stamp(n.GetStateTime())
	if since != "" {
		since += " (" + cli.Age(n.GetStateTime(), now) + " ago)"
	}
	cli.PrintProperties(w, [][2]string{
		{"name", n.GetName()},
		{"state", shownState(w, n)},
		{"since", since},
		{"cause", progress.NodeReason(n)},
		{"warnings", strings.Join(n.GetWarnings(), ", ")},
		{"epoch", fmt.Sprint(n.GetEpoch())},
		{"shards", fmt.Sprint(n.GetShards())},
		{"transfers", fmt.Sprintf("%d running, %d queued", n.GetTransfers().GetRunning(), n.GetTransfers().GetQueued())},
		{"free", freeSlots(n)},
		{"api", n.GetApiAddr()},
		{"remote", n.GetRemoteAddr()},
		{"gossip", n.GetGossipAddr()},
		{"version", n.GetVersion()},
	})
}

func printNode(a *cli.App, n *pb.Node) error {
	if text := n.GetWarningDetails()[progress.AllDrained]; text != "" {
		a.Warn(text)
	}
	return a.Print(n, func(w io.Writer) {
		fmt.Fprintf(w, "%s %s, %s\n", cli.Printable(n.GetName()), shownState(w, n), nodeLoad(n))
	})
}

// nodeLoad summarizes a node's shard and transfer counts.
func nodeLoad(n *pb.Node) string {
	return fmt.Sprintf("%s, %d running, %d queued",
		cli.Counted(int(n.GetShards()), "shard", "shards"), n.GetTransfers().GetRunning(), n.GetTransfers().GetQueued())
}
