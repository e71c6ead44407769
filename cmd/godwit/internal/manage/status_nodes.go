package manage

import (
	"context"
	"slices"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// nodesTimeout is how long the status waits for the warnings of the nodes.
const nodesTimeout = 5 * time.Second

// nodeRows returns a row of the status for each warning of a node, if the caller may see the nodes. It fails
// only if a drain has left the work without a node, because the lists of work would then wait in vain.
func nodeRows(ctx context.Context, a *cli.App, s *session.Session) (rows []statusRow, _ error) {
	if s.Embedded() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, nodesTimeout)
	defer cancel()
	// A refused call would add a line to the audit log.
	if caller, _ := s.Caller(ctx); !slices.Contains(caller.GetMethods(), "ClusterService/ListNodes") {
		return nil, nil
	}
	nodes, _ := s.Nodes(ctx)
	unowned := !slices.ContainsFunc(nodes, func(n *pb.Node) bool { return n.GetShards() > 0 || n.GetState() == pb.Node_ALIVE })
	for _, n := range nodes {
		if unowned && n.GetWarningDetails()[progress.AllDrained] != "" {
			return nil, &cli.Error{
				Code:    string(errcode.ShuttingDown),
				Message: "all nodes that run are drained, so no work runs or can be listed",
				Advice:  "Run 'godwit node uncordon " + n.GetName() + "'.",
			}
		}
		for _, text := range progress.NodeWarnings(a, n) {
			row := &pb.StatusRow{
				Section:     pb.StatusRow_NEEDS_ATTENTION,
				Kind:        kindNode,
				Id:          n.GetName(),
				Destination: n.GetApiAddr(),
				Description: text,
			}
			rows = append(rows, statusRow{StatusRow: row, result: resultWarning})
		}
	}
	return rows, nil
}
