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
	// outageTimeout is how long status waits for job listings during a state store outage.
	outageTimeout = 2 * time.Second
	// noStore is the impairment reported by a node that cannot reach the state store.
	noStore = "no-store"
)

// clusterStatus lists a service's nodes. It is empty if the caller is not allowed to see them.
type clusterStatus []*pb.Node

func readCluster(ctx context.Context, s *session.Session) clusterStatus {
	if s.Embedded() {
		return nil
	}
	// Check permission first, because a denied call would be written to the audit log.
	if caller, _ := s.Caller(ctx); !slices.Contains(caller.GetMethods(), "ClusterService/ListNodes") {
		return nil
	}
	list, _ := s.AllNodes(ctx)
	return append(list.GetNodes(), list.GetDeadNodes()...)
}

// checkDrained returns an error if all running nodes are drained, because listing jobs would then block.
func (c clusterStatus) checkDrained() error {
	unowned := !slices.ContainsFunc(c, func(n *pb.Node) bool { return n.GetShards() > 0 || n.GetState() == pb.Node_ALIVE })
	for _, n := range c {
		if unowned && n.GetWarningDetails()[progress.AllDrained] != "" {
			return &cli.Error{
				Code:    string(errcode.ShuttingDown),
				Message: "cannot run or list jobs: all running nodes are drained",
				Advice:  "To accept jobs again:",
				Command: []string{"node", "uncordon", n.GetName()},
			}
		}
	}
	return nil
}

// inOutage reports whether jobs are blocked because a node they depend on cannot reach the state store.
func (c clusterStatus) inOutage() bool {
	if slices.ContainsFunc(c, func(n *pb.Node) bool { return n.GetImpairment() == noStore && n.GetShards() > 0 }) {
		return true
	}
	return c.withoutStore() != "" && !slices.ContainsFunc(c, func(n *pb.Node) bool { return nodeResult(n) == resultAlive })
}

// withoutStore returns the comma-separated names of the nodes that cannot reach the state store.
func (c clusterStatus) withoutStore() string {
	var names []string
	for _, n := range c {
		if n.GetImpairment() == noStore {
			names = append(names, cli.Printable(n.GetName()))
		}
	}
	return strings.Join(names, ", ")
}

// outageError returns the error to report when jobs cannot be listed because of a state store outage.
func (c clusterStatus) outageError() error {
	cause := ""
	for _, n := range c {
		if n.GetImpairment() == noStore && len(n.GetCause()) > len(cause) { // prefer the most detailed cause; some nodes only see a timeout
			cause = n.GetCause()
		}
	}
	return &cli.Error{
		Code:    string(errcode.StoreUnavailable),
		Message: strings.TrimSuffix("cannot list jobs: state store is unreachable from "+c.withoutStore()+": "+cause, ": "),
		Advice:  "Check the state store and the node logs. Jobs will resume when the store is reachable again.",
	}
}

// print prints the health of the nodes and the state store.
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

// resultAlive is the nodeResult of a node that accepts jobs.
const resultAlive = "alive"

// nodeResult returns a one-word summary of a node's state.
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

// rows returns a row for each unhealthy node and for each node warning.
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
