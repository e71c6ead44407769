package groups

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// NewGroup returns the "group" command, which manages transfer groups.
func NewGroup(a *cli.App) *cobra.Command {
	return a.Group("group", "Manage transfer groups, which control order and concurrency",
		`  godwit group create nightly --behavior serialized
  godwit get --group nightly --detach https://example.com/big.iso s3://bucket/big.iso
  godwit group move nightly ID --first`,
		newGroupCreate(a), newGroupLs(a),
		newGroupShow(a),
		newGroupSet(a),
		session.NewVerb(a, session.Removal("rm NAME", "Remove a group that has no unfinished members", "  godwit group rm nightly",
			&pb.DeleteGroupResponse{}, func(s *session.Session, ctx context.Context, name string) error { return s.DeleteGroup(ctx, name) })),
		session.NewVerb(a, session.Verb[*pb.Group]{
			Use:     "pause NAME",
			Short:   "Pause all members of a group, keeping partial data",
			Example: "  godwit group pause nightly",
			Do:      (*session.Session).PauseGroup,
			Print:   printGroup,
		}),
		session.NewVerb(a, session.Verb[*pb.Group]{
			Use:     "resume NAME",
			Short:   "Resume a paused group",
			Example: "  godwit group resume nightly",
			Do:      (*session.Session).ResumeGroup,
			Print:   printGroup,
		}),
		newGroupMove(a),
	)
}

type groupFlags struct {
	behavior string
	limit    int32
	strict   bool
	// timetable is the schedule on which members run.
	timetable string
}

func (f *groupFlags) add(cmd *cobra.Command) {
	cli.AddWord(cmd, &f.behavior, "behavior", "", "run members in parallel or one at a time (default parallel)", "parallel", "serialized")
	cmd.Flags().Int32Var(&f.limit, "limit", 0, "maximum number of members to run in parallel; 0 for no limit")
	cmd.Flags().BoolVar(&f.strict, "strict-order", false, "do not skip ahead when a member is paused or waiting to retry")
	cmd.Flags().StringVar(&f.timetable, "timetable", "", "run members on this `schedule` in the node time zone, such as '22:00,off 06:00,0' for 22:00 to 6:00")
}

func (f *groupFlags) word() pb.Group_Behavior {
	return cli.Enum[pb.Group_Behavior](pb.Group_Behavior_value, f.behavior)
}

func newGroupCreate(a *cli.App) *cobra.Command {
	var f groupFlags
	var labels []string
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a transfer group",
		Long: `Create a transfer group, or return it if it already exists. If a transfer refers to a group that
does not exist, the group is created with default settings.`,
		Example: `  godwit group create nightly --behavior serialized --strict-order
  godwit group create mirrors --limit 4 --label team=web`,
		Args: cli.Arguments(1, 1),
	}
	f.add(cmd)
	cmd.Flags().StringArrayVar(&labels, "label", nil, "add the label `key=value` (repeatable)")
	prepare := func(args []string) (*pb.Group, error) {
		pairs, err := cli.ParseLabels(labels)
		return &pb.Group{
			Name:        args[0],
			Behavior:    f.word(),
			Limit:       f.limit,
			StrictOrder: f.strict,
			Timetable:   f.timetable,
			Labels:      pairs,
		}, err
	}
	return new(session.Target).PreparedCommand(a, cmd, prepare, func(ctx context.Context, s *session.Session, want *pb.Group) error {
		made, err := s.CreateGroup(ctx, want)
		if err != nil {
			return err
		}
		return printGroup(a, made)
	})
}

func newGroupLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List transfer groups", `  godwit group ls -o json`)
	return new(session.Target).Command(a, cmd, func(ctx context.Context, s *session.Session, _ []string) error {
		found, err := session.CollectWithWarnings(a, s.Groups(ctx))
		if err != nil {
			return err
		}
		return a.Print(&pb.ListGroupsResponse{Groups: found}, func(w io.Writer) { groupTable(w, found, time.Now()) })
	})
}

func newGroupSet(a *cli.App) *cobra.Command {
	var f groupFlags
	var etag string
	cmd := &cobra.Command{
		Use:     "set NAME",
		Short:   "Change the settings of a transfer group",
		Example: `  godwit group set nightly --behavior parallel --limit 3`,
		Args:    cli.Arguments(1, 1),
	}
	f.add(cmd)
	cmd.Flags().StringVar(&etag, "etag", "", "update the group only if its `etag` matches")
	prepare := func(args []string) (*pb.UpdateGroupRequest, error) { return f.change(args[0], etag, cmd.Flags()) }
	return new(session.Target).PreparedCommand(a, cmd, prepare, func(ctx context.Context, s *session.Session, change *pb.UpdateGroupRequest) error {
		changed, err := s.UpdateGroup(ctx, change)
		if err != nil {
			return err
		}
		return printGroup(a, changed)
	})
}

func (f *groupFlags) change(name, etag string, given *pflag.FlagSet) (*pb.UpdateGroupRequest, error) {
	r := &pb.UpdateGroupRequest{Name: name, Etag: etag, Behavior: f.word()}
	if given.Changed("limit") {
		r.Limit = &f.limit
	}
	if given.Changed("strict-order") {
		r.StrictOrder = &f.strict
	}
	if given.Changed("timetable") {
		r.Timetable = &f.timetable
	}
	if f.behavior == "" && r.Limit == nil && r.StrictOrder == nil && r.Timetable == nil {
		return nil, cli.Usagef("nothing to change; pass --behavior, --limit, --strict-order or --timetable")
	}
	return r, nil
}
