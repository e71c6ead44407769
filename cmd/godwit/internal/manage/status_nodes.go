package manage

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

const (
	// outageTimeout is how long the status waits for the lists of jobs during an outage of the state store.
	outageTimeout = 2 * time.Second
	// noStore is the impairment of a node that cannot use the state store.
	noStore = "no-store"
)

// clusterStatus has the nodes of a service. It is empty if the caller may not see them.
type clusterStatus []*pb.Node

func readCluster(ctx context.Context, s *session.Session) clusterStatus {
	if s.Embedded() {
		return nil
	}
	// A refused call would add a line to the audit log.
	if caller, _ := s.Caller(ctx); !slices.Contains(caller.GetMethods(), "ClusterService/ListNodes") {
		return nil
	}
	list, _ := s.AllNodes(ctx)
	return append(list.GetNodes(), list.GetDeadNodes()...)
}

// checkDrained fails if drains left the jobs without a node, because their lists would then wait in vain.
func (c clusterStatus) checkDrained() error {
	unowned := !slices.ContainsFunc(c, func(n *pb.Node) bool { return n.GetShards() > 0 || n.GetState() == pb.Node_ALIVE })
	for _, n := range c {
		if unowned && n.GetWarningDetails()[progress.AllDrained] != "" {
			return &cli.Error{
				Code:    string(errcode.ShuttingDown),
				Message: "cannot run or list jobs: all running nodes are drained",
				Advice:  "Run 'godwit node uncordon " + n.GetName() + "'.",
			}
		}
	}
	return nil
}

// inOutage reports whether jobs depend on a node that cannot use the state store.
func (c clusterStatus) inOutage() bool {
	return slices.ContainsFunc(c, func(n *pb.Node) bool { return n.GetImpairment() == noStore && n.GetShards() > 0 }) ||
		(c.withoutStore() != "" && !slices.ContainsFunc(c, func(n *pb.Node) bool { return nodeResult(n) == resultAlive }))
}

// withoutStore returns the names of the nodes that cannot use the state store, or "".
func (c clusterStatus) withoutStore() string {
	var names []string
	for _, n := range c {
		if n.GetImpairment() == noStore {
			names = append(names, cli.Printable(n.GetName()))
		}
	}
	return strings.Join(names, ", ")
}

// outageError is the error of a status that cannot list jobs during an outage of the state store.
func (c clusterStatus) outageError() error {
	cause := ""
	for _, n := range c {
		if n.GetImpairment() == noStore && len(n.GetCause()) > len(cause) { // some nodes may know only of a timeout
			cause = n.GetCause()
		}
	}
	return &cli.Error{
		Code:    string(errcode.StoreUnavailable),
		Message: strings.TrimSuffix("cannot list jobs: state store is unreachable from "+c.withoutStore()+": "+cause, ": "),
		Advice:  "Check the state store and the node logs. Jobs will resume when the store is reachable again.",
	}
}

// print prints the state of the nodes and of the state store.
func (c clusterStatus) print(w io.Writer) {
	if len(c) == 0 {
		return
	}
	names := map[string][]string{}
	for _, n := range c {
		names[nodeResult(n)] = append(names[nodeResult(n)], cli.Printable(n.GetName()))
	}
	counts := []string{cli.CountedIf(len(names[resultAlive]), resultAlive)}
	for _, result := range []string{"dead", "suspect", "impaired", "draining", "drained", "cordoned"} {
		if found := names[result]; len(found) > 0 {
			counts = append(counts, fmt.Sprintf("%d %s (%s)", len(found), result, strings.Join(found, ", ")))
		}
	}
	store := "reachable"
	if nodes := c.withoutStore(); nodes != "" {
		store = "unreachable from " + nodes
	}
	fmt.Fprintf(w, "Nodes:       %s\nState store: %s\n", cli.JoinParts(counts...), store)
}

// resultAlive is the result of a node that takes jobs.
const resultAlive = "alive"

// nodeResult returns the state of a node in one word.
func nodeResult(n *pb.Node) string {
	switch {
	case n.GetState() == pb.Node_DEAD, n.GetState() == pb.Node_SUSPECT:
	case n.GetImpairment() != "":
		return "impaired"
	case progress.Drained(n):
		return "drained"
	case n.GetState() == pb.Node_ALIVE && n.GetCordoned():
		return "cordoned"
	}
	return cli.Lowered(n.GetState())
}

// rows returns a row for each node that cannot work, and for each warning of a node.
func (c clusterStatus) rows(a *cli.App, now time.Time) (rows []statusRow) {
	for _, n := range c {
		if result := nodeResult(n); slices.Contains([]string{"dead", "suspect", "impaired"}, result) {
			row := nodeRow(n, result, progress.NodeReason(n))
			row.Time = n.GetStateTime()
			row.Description = endedText(result, row.StatusRow, now) + "; " + row.hint
			rows = append(rows, row)
		}
		for _, text := range progress.NodeWarnings(a, n) {
			rows = append(rows, nodeRow(n, resultWarning, text))
		}
	}
	return rows
}

func nodeRow(n *pb.Node, result, text string) statusRow {
	row := &pb.StatusRow{
		Section:     pb.StatusRow_NEEDS_ATTENTION,
		Kind:        kindNode,
		Id:          n.GetName(),
		Destination: n.GetApiAddr(),
		Description: text,
	}
	return statusRow{StatusRow: row, result: result, hint: text}
}
