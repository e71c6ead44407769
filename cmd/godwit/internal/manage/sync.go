package manage

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
)

// SyncCommands returns the subcommands that manage existing syncs.
func SyncCommands(a *cli.App) []*cobra.Command {
	return []*cobra.Command{
		newSyncLs(a), newSyncExplain(a), newSyncHistory(a), newSyncReport(a), newSyncVerify(a),
		newSyncVerb(a, session.Verb[*pb.Sync]{
			Use:     "show NAME",
			Short:   "Show a sync's settings and its current or last run",
			Example: "  godwit sync show nightly",
			Do:      (*session.Session).Sync,
			Print:   func(a *cli.App, m *pb.Sync) error { return a.Print(m, func(w io.Writer) { syncDetails(w, m) }) },
		}),
		newSyncPause(a),
		newSyncVerb(a, session.Verb[*pb.Sync]{
			Use:     "cancel NAME",
			Short:   "Cancel the current run, keeping files already copied",
			Example: "  godwit sync cancel nightly",
			Do:      cancelSync,
			Role:    session.Ends,
			Print:   progress.PrintSync,
		}),
		newSyncVerb(a, session.Verb[*pb.Sync]{
			Use:     "ack NAME",
			Short:   "Acknowledge a sync failure or warning",
			Example: "  godwit sync ack nightly",
			Do:      acknowledgeSync,
			Print:   printAcknowledged,
		}),
		newSyncVerb(a, session.Removal("rm NAME", "Remove a sync, its index and its history without deleting files", "  godwit sync rm nightly",
			&pb.DeleteSyncResponse{}, (*session.Session).DeleteSync)),
		submit.SyncCommand(&submit.Runner{App: a}, &cobra.Command{
			Use:     "watch NAME",
			Short:   "Watch the current run until it finishes",
			Example: "  godwit sync watch nightly",
		}, false, requestedSync),
		submit.SyncCommand(&submit.Runner{App: a}, &cobra.Command{
			Use:     "resume NAME",
			Short:   "Resume a paused sync and show its progress",
			Example: "  godwit sync resume nightly\n  godwit sync resume --all",
		}, true, resumeSync),
		submit.SyncCommand(&submit.Runner{App: a}, &cobra.Command{
			Use:     "approve NAME",
			Short:   "Approve pending deletions and show their progress",
			Example: "  godwit sync report nightly --only deleted\n  godwit sync approve nightly",
		}, true, (*session.Session).ApproveSync),
	}
}

// newSyncVerb returns a command that takes a sync name as its argument.
func newSyncVerb[T any](a *cli.App, v session.Verb[T]) *cobra.Command {
	v.Resolve = (*session.Session).ResolveSyncs
	return session.NewVerb(a, v)
}

// requestedSync returns the state of the named sync for its most recently requested run.
func requestedSync(s *session.Session, ctx context.Context, name string) (*pb.Sync, error) { //nolint:revive // has the signature of (*Session).ResumeSync
	return submit.CurrentRun(ctx, s, name, 0)
}

// resumeSync is like [resumeTransfer], for a sync.
func resumeSync(s *session.Session, ctx context.Context, name string) (*pb.Sync, error) { //nolint:revive // has the signature of (*Session).ResumeSync
	m, err := s.ResumeSync(ctx, name)
	if err == nil && m.GetAttentionDeadline() != nil {
		return s.ResumeSync(ctx, name)
	}
	return m, err
}

func acknowledgeSync(s *session.Session, ctx context.Context, name string) (*pb.Sync, error) { //nolint:revive // has the signature of (*Session).ResumeSync
	if err := dismissThen(s, "", name); err != nil {
		return nil, err
	}
	return s.AcknowledgeSync(ctx, name, 0)
}

// printAcknowledged prints a sync, and warns if it still needs attention after being acknowledged.
func printAcknowledged(a *cli.App, m *pb.Sync) error {
	if e := m.GetAttention(); e != nil {
		a.Warn("sync still needs attention until you run or remove it: " + e.GetMessage())
	}
	return progress.PrintSync(a, m)
}

// cancelSync cancels the current run and waits for it to stop, so that an embedded node has time to remove the partial
// files.
func cancelSync(s *session.Session, ctx context.Context, name string) (*pb.Sync, error) { //nolint:revive // has the signature of (*Session).ResumeSync
	last, err := s.CancelSync(ctx, name)
	if err != nil || !client.SyncActive(last) {
		return last, err
	}
	for last, err = range s.WatchSync(ctx, name, last.GetRun()) {
		if err != nil {
			break
		}
	}
	return last, err
}

func newSyncLs(a *cli.App) *cobra.Command {
	cmd := cli.ListCommand("List syncs", "  godwit sync ls\n  godwit sync ls --all-namespaces --status failed,incomplete")
	statuses := cli.AddStatuses[pb.Sync_Status](cmd, pb.Sync_Status_value, "syncs")
	var all allNamespaces
	all.add(cmd)
	return new(session.Target).PreparedCommand(a, cmd, statuses, func(ctx context.Context, s *session.Session, wanted []pb.Sync_Status) error {
		filter := &pb.ListSyncsRequest{Statuses: wanted, AllNamespaces: bool(all)}
		found, err := session.CollectWithWarnings(a, s.ListSyncs(ctx, filter))
		if err != nil {
			return err
		}
		slices.SortStableFunc(found, func(x, y *pb.Sync) int { return strings.Compare(x.GetNamespace(), y.GetNamespace()) })
		return a.Print(&pb.ListSyncsResponse{Syncs: found}, func(w io.Writer) { syncTable(a, w, found, all, time.Now()) })
	})
}

func newSyncExplain(a *cli.App) *cobra.Command {
	return newSyncVerb(a, session.Verb[*pb.ExplainSyncResponse]{
		Use:     "explain NAME",
		Short:   "Explain what a sync is doing or waiting for",
		Example: "  godwit sync explain nightly",
		Do:      (*session.Session).ExplainSync,
		Print: func(a *cli.App, m *pb.ExplainSyncResponse) error {
			return a.Print(m, func(w io.Writer) {
				for _, reason := range m.GetReasons() {
					fmt.Fprintln(w, cli.Printable(reason))
				}
				progress.PrintSyncFailures(w, m.GetSync())
				if e := m.GetSync().GetAttention(); e != nil {
					fmt.Fprintln(w, "Needs attention: "+progress.ErrorText(e))
				}
			})
		},
	})
}
