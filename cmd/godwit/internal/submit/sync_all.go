package submit

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// NameOrAll requires exactly one sync name, or no arguments if --all is set.
func NameOrAll(all *bool) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case !*all:
			return cli.Arguments(1, 1)(cmd, args)
		case len(args) > 0:
			return cli.Usagef("specify either a sync name or --all, not both")
		}
		return nil
	}
}

// ChangeSyncs calls change for each selected sync, continuing after errors. It returns the changed syncs and
// the first error, and prints any other errors.
func ChangeSyncs(ctx context.Context, a *cli.App, s *session.Session, selected func(*pb.Sync) bool,
	change func(context.Context, string) (*pb.Sync, error),
) (changed []*pb.Sync, first error) {
	all, err := session.Collect(s.Syncs(ctx))
	if err != nil {
		return nil, err
	}
	for _, m := range all {
		if !selected(m) {
			continue
		}
		switch m, err := change(ctx, m.GetName()); {
		case err == nil:
			changed = append(changed, m)
		case first == nil:
			first = err
		default:
			a.ReportError(err)
		}
	}
	return changed, first
}

// PrintSyncs prints the result of [ChangeSyncs].
func PrintSyncs(a *cli.App, changed []*pb.Sync) error {
	return a.Print(&pb.ListSyncsResponse{Syncs: changed}, func(w io.Writer) {
		for _, m := range changed {
			fmt.Fprintf(w, "%s  %s\n", cli.Printable(m.GetName()), progress.SyncStatus(m))
		}
		fmt.Fprintf(w, "%s changed\n", cli.Counted(len(changed), "sync", "syncs"))
	})
}

// resumeAll resumes all paused syncs. Without a server, it also waits for them, since they stop when the command exits.
func (r *Runner) resumeAll(ctx context.Context, s *session.Session, resume func(context.Context, string) (*pb.Sync, error)) error {
	isPaused := func(m *pb.Sync) bool { return m.GetPaused() || (m.GetStatus() == pb.Sync_PAUSED && !m.GetDryRun()) }
	resumed, first := ChangeSyncs(ctx, r.App, s, isPaused, resume)
	if !s.Embedded() || !slices.ContainsFunc(resumed, client.SyncActive) {
		return cmp.Or(first, PrintSyncs(r.App, resumed))
	}
	for _, m := range resumed {
		var err error
		if client.SyncActive(m) {
			err = syncFollower{Runner: r, session: s, executes: true}.finish(ctx, m)
		} else {
			err = progress.PrintSync(r.App, m)
		}
		if first != nil && !cli.StoppedWaiting(err) {
			r.App.ReportError(err)
		}
		first = cmp.Or(first, err)
	}
	return first
}
