package groups

import (
	"context"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// moveFlags specify the new position of a member.
type moveFlags struct {
	first, last, playFromHere bool
	before, after             string
}

func newGroupMove(a *cli.App) *cobra.Command {
	var f moveFlags
	cmd := &cobra.Command{
		Use:   "move NAME ID",
		Short: "Move a transfer within its group",
		Long: `Move a transfer within its group. With --play-from-here, this transfer and the ones after it run
first, and the currently running transfer is requeued.`,
		Example: `  godwit group move nightly 01J… --first
  godwit group move nightly 01J… --after 01H…`,
		Args: cli.Arguments(2, 2),
	}
	fs := cmd.Flags()
	fs.BoolVar(&f.first, "first", false, "move to the front")
	fs.BoolVar(&f.last, "last", false, "move to the end")
	fs.StringVar(&f.before, "before", "", "move before the member with this `ID`")
	fs.StringVar(&f.after, "after", "", "move after the member with this `ID`")
	fs.BoolVar(&f.playFromHere, "play-from-here", false, "run this transfer now, followed by the ones after it")
	prepare := func(args []string) (*pb.MoveTransferRequest, error) { return f.request(args[0], args[1]) }
	return new(session.Target).PreparedCommand(a, cmd, prepare, func(ctx context.Context, s *session.Session, move *pb.MoveTransferRequest) error {
		ids := []string{move.GetId(), move.GetOther()}
		if err := s.ResolveTransfers(ctx, ids); err != nil {
			return err
		}
		move.Id = ids[0]
		move.Other = ids[1]
		changed, err := s.MoveTransfer(ctx, move)
		if err != nil {
			return err
		}
		return printGroup(a, changed)
	})
}

// request builds the request. The flags must specify exactly one position.
func (f *moveFlags) request(name, id string) (*pb.MoveTransferRequest, error) {
	r := &pb.MoveTransferRequest{Name: name, Id: id, Other: f.before + f.after}
	places := 0
	for _, p := range []struct {
		given bool
		where pb.MoveTransferRequest_Where
	}{
		{f.first, pb.MoveTransferRequest_FIRST},
		{f.last, pb.MoveTransferRequest_LAST},
		{f.before != "", pb.MoveTransferRequest_BEFORE},
		{f.after != "", pb.MoveTransferRequest_AFTER},
		{f.playFromHere, pb.MoveTransferRequest_PLAY_FROM_HERE},
	} {
		if p.given {
			places++
			r.Where = p.where
		}
	}
	if places != 1 {
		return nil, cli.Usagef("pass exactly one of --first, --last, --before ID, --after ID or --play-from-here")
	}
	return r, nil
}
