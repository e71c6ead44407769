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
	cmd := cli.ListCommand("List completion groups", "  godwit completion ls --status open,enabled")
	statuses := cli.AddStatuses[pb.CompletionGroup_Status](cmd, pb.CompletionGroup_Status_value, "groups")
	return new(session.Target).PreparedCommand(a, cmd, statuses, func(ctx context.Context, s *session.Session, wanted []pb.CompletionGroup_Status) error {
		found, err := session.CollectWithWarnings(a, s.CompletionGroups(ctx, wanted...))
		if err != nil {
			return err
		}
		return a.Print(&pb.ListCompletionGroupsResponse{CompletionGroups: found}, func(w io.Writer) { completionTable(a, w, found, time.Now()) })
	})
}
