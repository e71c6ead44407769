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

// maxShownMembers is the maximum number of members that "completion show" and "group show" list.
const maxShownMembers = 30

// memberOrder lists member statuses from most to least urgent.
var memberOrder = [][]pb.Transfer_Status{
	{pb.Transfer_FAILED},
	{pb.Transfer_CANCELED},
	{pb.Transfer_PAUSED, pb.Transfer_IDLE},
	{pb.Transfer_RUNNING},
	{pb.Transfer_QUEUED},
	{pb.Transfer_COMPLETED},
}

func newCompletionShow(a *cli.App) *cobra.Command {
	return new(session.Target).Command(a, &cobra.Command{
		Use:     "show ID",
		Short:   "Show a completion group and its members, failures first",
		Example: "  godwit completion show release",
		Args:    cli.Arguments(1, 1),
	}, func(ctx context.Context, s *session.Session, args []string) error {
		g, err := s.CompletionGroup(ctx, args[0])
		if err != nil {
			return err
		}
		return a.Print(g, func(w io.Writer) {
			members, err := firstMembers(ctx, s, g.GetId())
			if err != nil {
				a.Warn("failed to list members: " + cli.Describe(err).GetMessage())
			}
			completionDetails(w, g, len(members) == 0 || !cli.IsTerminal(w))
			if len(members) == 0 {
				return
			}
			fmt.Fprintln(w)
			progress.PrintTransfers(a, w, members, false)
			if more := int(g.GetMembers().GetTotal()) - len(members); more > 0 && len(members) == maxShownMembers {
				fmt.Fprintf(w, "and %d more: %s\n", more, a.CommandLine("transfer", "ls", "--completion-group", g.GetId()))
			}
		})
	})
}

// firstMembers returns up to maxShownMembers members of a group, in memberOrder.
func firstMembers(ctx context.Context, s *session.Session, group string) (members []*pb.Transfer, _ error) {
	seen := map[string]bool{}
	for _, statuses := range memberOrder {
		for t, err := range s.List(ctx, &pb.ListTransfersRequest{CompletionGroup: group, Statuses: statuses, PageSize: maxShownMembers}) {
			if err != nil {
				return nil, err
			}
			// Skip duplicates and former members. A transfer may change status between two listings, or move to another
			// group while it is being listed.
			if !seen[t.GetId()] && t.GetCompletionGroup() == group {
				seen[t.GetId()] = true
				members = append(members, t)
			}
			if len(members) == maxShownMembers {
				return members, nil
			}
		}
	}
	return members, nil
}
