package admin

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// NewNode returns the "node" command, which manages cluster nodes.
func NewNode(a *cli.App) *cobra.Command {
	return a.Group("node", "List, inspect, drain, cordon and remove cluster nodes",
		`  godwit node ls --server http://127.0.0.1:7480
  godwit node show n1
  godwit node drain n1 --server http://10.0.0.1:7480,http://10.0.0.2:7480
  godwit node uncordon n1`,
		newNodeLs(a), newNodeHosts(a), newNodeDrain(a),
		newNodeCommand(a, "show", "Show a node's state, and when and why it changed", (*session.Session).Node, func(a *cli.App, n *pb.Node) error {
			return a.Print(n, func(w io.Writer) { nodeDetails(w, n, time.Now()) })
		}),
		newNodeCommand(a, "cordon", "Mark a node as unschedulable and move its jobs without waiting", (*session.Session).Cordon, printNode),
		newNodeCommand(a, "uncordon", "Allow a cordoned or drained node to accept jobs again", (*session.Session).Uncordon, printNode),
		session.NewClusterVerb(a, session.Removal("rm NAME...", "Remove dead nodes from the status and the list of nodes", "  godwit node rm n3",
			&pb.DeleteNodeResponse{}, (*session.Session).DeleteNode)),
	)
}

func newNodeLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List cluster nodes and their load", `  godwit node ls --server http://127.0.0.1:7480
  GODWIT_SERVER=http://10.0.0.1:7480,http://10.0.0.2:7480 godwit node ls -o json`)
	return new(session.Target).ClusterCommand(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		found, err := s.AllNodes(ctx)
		if err != nil {
			return err
		}
		rows := found.GetNodes()
		if cli.IsTerminal(a.Stdout) { // scripts may wait until all listed nodes are alive
			rows = append(rows, found.GetDeadNodes()...)
		}
		return a.Print(found, func(w io.Writer) { nodeTable(a, w, rows) })
	})
}

func newNodeCommand(a *cli.App, name, short string,
	do func(*session.Session, context.Context, string) (*pb.Node, error), show func(*cli.App, *pb.Node) error,
) *cobra.Command {
	return session.NewClusterVerb(a, session.Verb[*pb.Node]{
		Use:     name + " NAME",
		Short:   short,
		Example: fmt.Sprintf("  godwit node %s n1 --server http://127.0.0.1:7480", name),
		Do:      do,
		Print:   show,
	})
}
