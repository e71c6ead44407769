package groups

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// NewCompletion returns the "completion" command, which manages completion groups.
func NewCompletion(a *cli.App) *cobra.Command {
	return a.Group("completion", "Trigger a webhook or command when a set of transfers finishes",
		`  godwit completion create release --webhook https://ci.example.com/hooks/godwit
  godwit get --completion-group release --detach https://example.com/big.iso s3://bucket/big.iso
  godwit completion enable release
  godwit completion show release   # show pending members
  godwit completion wait release`,
		newCompletionCreate(a), newCompletionAdd(a),
		session.NewVerb(a, session.Verb[*pb.CompletionGroup]{
			Use:     "enable ID",
			Short:   "Close a group to new members and trigger its task when all finish",
			Example: "  godwit completion enable release",
			Do:      (*session.Session).EnableCompletionGroup,
			Print:   printCompletion,
		}),
		newCompletionLs(a),
		newCompletionShow(a),
		newCompletionWait(a),
		session.NewVerb(a, session.Verb[*pb.CompletionGroup]{
			Use:     "retry ID",
			Short:   "Retry the failed members of a finished group in a new group",
			Example: "  godwit completion retry release",
			Do:      retryCompletion,
			Print:   printCompletion,
		}),
		session.NewVerb(a, session.Verb[*pb.CompletionGroup]{
			Use:     "cancel ID...",
			Short:   "End completion groups without running their tasks, keeping their transfers",
			Example: "  godwit completion cancel release",
			Do:      (*session.Session).CancelCompletionGroup,
			Print:   printCompletion,
		}),
		session.NewVerb(a, session.Removal("rm ID...", "Remove open or finished completion groups, keeping their transfers", "  godwit completion rm release",
			&pb.DeleteCompletionGroupResponse{}, (*session.Session).ForceDeleteCompletionGroup)),
	)
}

func newCompletionAdd(a *cli.App) *cobra.Command {
	return new(session.Target).Command(a, &cobra.Command{
		Use:     "add ID TRANSFER...",
		Short:   "Add existing transfers to a completion group",
		Example: `  godwit completion add release 01J… 01H…`,
		Args:    cli.Arguments(2, -1),
	}, func(ctx context.Context, s *session.Session, args []string) error {
		if err := s.ResolveTransfers(ctx, args[1:]); err != nil {
			return err
		}
		changed, err := s.AddTransfers(ctx, args[0], args[1:]...)
		if err != nil {
			return err
		}
		return printCompletion(a, changed)
	})
}

func newCompletionLs(a *cli.App) *cobra.Command {
	var t session.Target
	var words []string
	cmd := &cobra.Command{
		Use:     "ls",
		Aliases: []string{"list"},
		Short:   "List completion groups",
		Example: `  godwit completion ls --status open,enabled`,
		Args:    cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			wanted, err := cli.ParseStatuses[pb.CompletionGroup_Status](pb.CompletionGroup_Status_value, words)
			if err != nil {
				return err
			}
			return t.With(cmd.Context(), a, func(s *session.Session) error {
				found, err := session.CollectWithWarnings(a, s.CompletionGroups(cmd.Context(), wanted...))
				if err != nil {
					return err
				}
				return a.Print(&pb.ListCompletionGroupsResponse{CompletionGroups: found}, func(w io.Writer) { completionTable(a, w, found, time.Now()) })
			})
		},
	}
	cmd.Flags().StringSliceVar(&words, "status", nil, "list only groups with this `status` (repeatable)")
	t.Add(cmd)
	a.AddOutput(cmd)
	return cmd
}
