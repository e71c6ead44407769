package groups

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

func newGroupShow(a *cli.App) *cobra.Command {
	return new(session.Target).Command(a, &cobra.Command{
		Use:     "show NAME",
		Short:   "Show a group and the order of its members",
		Example: "  godwit group show nightly",
		Args:    cli.Arguments(1, 1),
	}, func(ctx context.Context, s *session.Session, args []string) error {
		g, err := s.Group(ctx, args[0])
		if err != nil {
			return err
		}
		return a.Print(g, func(w io.Writer) {
			ids := g.GetMembers().GetOrder()
			if len(ids) == 0 || !cli.IsTerminal(w) {
				groupDetails(w, g, ids)
				return
			}
			groupDetails(w, g, nil)
			fmt.Fprintln(w)
			progress.PrintTransfers(a, w, nextMembers(ctx, a, s, ids), false)
			if len(ids) > maxShownMembers {
				fmt.Fprintf(w, "and %d more: %s\n", g.GetMembers().GetTotal()-maxShownMembers, a.CommandLine("transfer", "ls", "--group", g.GetName()))
			}
		})
	})
}

// nextMembers fetches the transfers for the first maxShownMembers IDs. On error, it prints a warning and stops.
func nextMembers(ctx context.Context, a *cli.App, s *session.Session, ids []string) (members []*pb.Transfer) {
	for _, id := range ids[:min(len(ids), maxShownMembers)] {
		t, err := s.Get(ctx, id)
		if err != nil {
			a.Warn("failed to list members: " + cli.Describe(err).GetMessage())
			break
		}
		members = append(members, t)
	}
	return members
}
