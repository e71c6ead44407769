package manage

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// endReasons maps each [pb.Attempt.EndReason] to a description of why the transfer stopped running on a node.
var endReasons = map[string]string{
	"died":     "node died: stopped responding",
	"drained":  "handed over: node drained or stopped",
	"balanced": "handed over to balance the load",
}

// hasMoved reports whether the transfer's attempt history shows that it moved off a node.
func hasMoved(t *pb.Transfer) bool {
	history := t.GetAttemptHistory()
	return slices.ContainsFunc(history, func(a *pb.Attempt) bool {
		return a.GetEndReason() != "" || a.GetNode() != history[0].GetNode()
	})
}

// printTimeline prints each node that ran a transfer, the offset at which it began, and why the transfer left it.
func printTimeline(w io.Writer, t *pb.Transfer) {
	table := &cli.TextTable{}
	table.AddTitles("TIME", "NODE", "OFFSET", "EVENT")
	add := func(at *timestamppb.Timestamp, node, offset, event string) {
		table.Add(cli.Stamp(at), cli.OrDash(node), cli.OrDash(offset), event)
	}
	add(t.GetCreateTime(), "", "", "created")
	var previous *pb.Attempt
	for _, a := range t.GetAttemptHistory() {
		offset := cli.HumanBytes(a.GetOffset() + a.GetLaterBytes())
		switch {
		case previous != nil && previous.GetNode() != a.GetNode():
			add(a.GetTime(), a.GetNode(), offset, "took over from "+previous.GetNode())
		case previous == nil && a.GetOffset() == 0:
			add(a.GetTime(), a.GetNode(), offset, "started")
		case previous == nil, previous.GetEndReason() != "", previous.GetError() != nil && a.GetError() == nil:
			add(a.GetTime(), a.GetNode(), offset, "resumed")
		}
		if e := a.GetError(); e != nil && e.GetMessage() != previous.GetError().GetMessage() {
			add(a.GetTime(), a.GetNode(), "", e.GetMessage())
		}
		if reason := a.GetEndReason(); reason != "" {
			add(a.GetEndTime(), a.GetNode(), "", cmp.Or(endReasons[reason], reason))
		}
		previous = a
	}
	if t.GetFinishTime() != nil {
		end := cli.Lowered(t.GetStatus())
		if t.GetStatus() == pb.Transfer_FAILED && t.GetError().GetCode() != previous.GetError().GetCode() {
			end += ": " + t.GetError().GetMessage()
		}
		add(t.GetFinishTime(), "", "", end)
	}
	fmt.Fprintln(w)
	table.Print(w)
}
