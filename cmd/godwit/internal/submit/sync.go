package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Polling interval and timeout for webhook delivery when running without a server.
const (
	taskPoll    = 20 * time.Millisecond
	taskTimeout = 40 * time.Second
)

// RunSync creates or updates a sync, starts a run, waits for it unless the command is detached, and prints the
// result. The returned error determines the exit code.
func RunSync(ctx context.Context, r *Runner, s *session.Session, want *pb.Sync) error {
	if err := r.checkSourceExists(ctx, s, want); err != nil {
		return err
	}
	return startSync(ctx, r, s, want, false)()
}

// startSync starts a run. finish waits for it and prints the result, or returns why the run did not start.
func startSync(ctx context.Context, r *Runner, s *session.Session, want *pb.Sync, once bool) (finish func() error) {
	var hadWebhook []string
	if hook := want.GetWebhook(); hook != nil && hook.GetSecret() == "" {
		hadWebhook = syncsWithWebhook(ctx, s)
	}
	f := syncFollower{Runner: r, session: s, executes: true, once: once, rerunCommand: cli.SameCommand(r.App.Args)}
	if want.GetTemplate().GetRetryFor().AsDuration() > 0 {
		f.onRetrying = func(Result) {} // the progress display already shows the reason
	}
	m, err := s.CreateSync(ctx, &pb.CreateSyncRequest{Sync: want, Replace: true, Run: true})
	if err != nil {
		if ctx.Err() != nil && !want.GetDryRun() { // the node may have received the request
			s.PauseInterrupted(ctx, want.GetName())
		}
		return func() error { return err }
	}
	if secret := m.GetWebhook().GetSecret(); secret != "" && !want.GetDryRun() && !slices.Contains(hadWebhook, m.GetName()) {
		fmt.Fprintf(r.App.Stderr, "Webhook signing secret: %s\n", secret)
	}
	if other := m.GetPredecessor(); other != "" && r.Quiet.ShowsText(r.App) {
		fmt.Fprintf(r.App.Stderr, "Replacing sync %s, which copied a different source to this destination, and taking over its files.\n", cli.Printable(other))
		if m.GetPredecessorCanceled() {
			fmt.Fprintln(r.App.Stderr, "Canceled the replaced sync's unfinished run.")
		}
	}
	return func() error { return f.finish(ctx, m) }
}

// syncsWithWebhook returns the names of the syncs that already have a webhook. Their secrets must not be printed again, since the
// output of recurring commands often ends up in logs.
func syncsWithWebhook(ctx context.Context, s *session.Session) (names []string) {
	for m, err := range s.Syncs(ctx) {
		if err == nil && m.GetWebhook() != nil {
			names = append(names, m.GetName())
		}
	}
	return names
}

// StartSyncOnce is like [RunSync], but returns once the run has started. finish does the rest, and then deletes the sync. The
// sync is kept if it can be resumed, if --detach is set, or if it has a warning that the user has not seen yet.
func StartSyncOnce(ctx context.Context, r *Runner, s *session.Session, want *pb.Sync) (finish func() error) {
	if err := r.checkSourceExists(ctx, s, want); err != nil {
		return func() error { return err }
	}
	if want.GetDryRun() {
		return startSync(ctx, r, s, want, true)
	}
	// Remove any finished sync left by a previous command. Its saved state could hide a missing source, or make a deleted destination
	// look like an unmounted disk. See sync_attention.txtar.
	r.removeFinishedSync(ctx, s, want.GetName(), func(m *pb.Sync) bool {
		neededAttention := m.GetAttention() != nil || m.GetAcknowledgeTime() != nil
		return r.Detached() || neededAttention
	})
	wait := startSync(ctx, r, s, want, true)
	return func() error {
		if !r.Detached() {
			defer r.removeFinishedSync(ctx, s, want.GetName(), func(m *pb.Sync) bool {
				endedCleanly := m.GetStatus() == pb.Sync_COMPLETED && m.GetAttention() == nil
				return m.GetStatus() == pb.Sync_FAILED || endedCleanly
			})
		}
		return wait()
	}
}

// removeFinishedSync deletes a temporary sync if it has finished and shouldRemove returns true.
func (r *Runner) removeFinishedSync(ctx context.Context, s *session.Session, name string, shouldRemove func(*pb.Sync) bool) {
	if ctx.Err() != nil || s.InBackground().Syncs[name] { // a background worker would treat a deleted sync as canceled
		return
	}
	m, err := s.Sync(ctx, name) // another process may have started a new run
	neverBegan := m.GetStatus() == pb.Sync_FAILED && m.GetRun() == 1 && m.GetProgress().GetFilesTotal() == 0
	onlyLacks := m.GetStatus() == pb.Sync_INCOMPLETE && syncProblems(m) == ""
	finished := m.GetStatus() == pb.Sync_COMPLETED || neverBegan || onlyLacks
	if err != nil || !finished || !shouldRemove(m) {
		return
	}
	if err := s.DeleteSync(ctx, name); err != nil {
		r.App.Warn("failed to remove sync " + name + ": " + cli.Describe(err).GetMessage())
	}
}

// Errors that indicate that a sync has nothing to do. The command prints them and exits successfully.
var (
	ErrNoPaths    = errors.New("nothing to do: the file list is empty")
	ErrNoFailures = errors.New("nothing to retry: no files failed in the last run")
)

// ErrEmptyServer is returned if a command that removes files is given an empty --server, such as an unset variable.
var ErrEmptyServer = cli.Usagef("--server must not be empty when removing files; specify the service URL, or omit --server to run locally")

// SyncCommand configures cmd to call start and then display the sync's progress. Set executes to false if start only looks up the
// sync without running it.
func SyncCommand(r *Runner, cmd *cobra.Command, executes bool, start func(*session.Session, context.Context, string) (*pb.Sync, error)) *cobra.Command {
	a := r.App
	r.AddFlags(cmd)
	cmd.Flags().BoolVarP(&r.Verbose, "verbose", "v", false, VerboseUsage)
	var all bool
	if cmd.Name() == "resume" {
		cmd.Flags().BoolVar(&all, "all", false, "resume all paused syncs; with --server, do not wait for them")
	}
	cmd.Args = NameOrAll(&all)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := r.RunWithTimeout(cmd.Context(), func(ctx context.Context) error {
			dryRun, _ := cmd.Flags().GetBool("dry-run") // only "sync run" has this flag
			r.DisableDetachIf(dryRun || (!executes && r.Detached()))
			return r.Target.With(ctx, a, func(s *session.Session) error {
				begin := func(ctx context.Context, name string) (*pb.Sync, error) {
					if executes && cmd.Flags().Changed("server") && len(r.Target.Servers) == 0 {
						if m, _ := s.Sync(ctx, name); m.GetRemoveSource() || m.GetDelete() != 0 { // start reports the error if the sync does not exist
							return nil, ErrEmptyServer
						}
					}
					if executes && s.Embedded() && !dryRun {
						s.RenewSyncProxy(ctx, a, name, cmd.Name() == "resume")
					}
					return start(s, ctx, name)
				}
				if all {
					return r.resumeAll(ctx, s, begin)
				}
				if err := s.ResolveSyncs(ctx, args); err != nil {
					return err
				}
				m, err := begin(ctx, args[0])
				switch {
				case errors.Is(err, ErrNoPaths), errors.Is(err, ErrNoFailures):
					r.note("godwit: " + err.Error())
					return nil
				case client.CodeOf(err) == string(errcode.State):
					return cli.WithAdvice(err, "To see the status: "+r.App.CommandLine("sync", "explain", args[0]))
				case err != nil:
					return err
				case cmd.Name() == "resume" && !client.SyncActive(m): // only the schedule was paused
					return progress.PrintSync(a, m)
				}
				given := cmd.Flags().Changed
				return syncFollower{Runner: r, session: s, executes: executes, listsFiles: given("files-from"), onlyFailed: given("failed")}.finish(ctx, m)
			})
		})
		if cmd.Name() == "approve" { // having nothing to approve is a normal conflict
			return err
		}
		return SyncResult(err)
	}
	return cmd
}

// SyncResult makes sure that a sync command exits with code 5 only if a run needs approval, so that scripts can rely on
// it. Other errors that would exit with 5 are given a different exit code.
func SyncResult(err error) error {
	if err == nil {
		return nil
	}
	code := cli.Describe(err).GetCode()
	if approval := string(errcode.NeedsApproval); code != approval && cli.ExitOf(code) == cli.ExitOf(approval) {
		return cli.WithExit(err, cli.ExitOf(client.CodeCanceled))
	}
	return err
}

// syncFollower watches one run of a sync and reports its result.
type syncFollower struct {
	*Runner
	session *session.Session
	// executes is true if, without a server, this command runs the sync itself rather than just watching it.
	executes bool
	// rerunCommand is the command to suggest for resuming the sync. It defaults to "sync resume".
	rerunCommand string
	// listsFiles is true if the files were selected with --files-from.
	listsFiles bool
	// once is true if the sync and its report are deleted after the run completes.
	once bool
	// onlyFailed is true if the run retries only the files that failed.
	onlyFailed bool
	// stopOnPause makes the command stop waiting if the user pauses the sync.
	stopOnPause bool
	// onRetrying is called for each update during an outage. If it is nil, the command returns instead of waiting for recovery.
	onRetrying func(Result)
}

// finish waits for the sync run to finish and prints the result.
func (f syncFollower) finish(ctx context.Context, m *pb.Sync) error {
	f.warnOfOtherDisk(ctx, m)
	if f.Detached() {
		f.session.KeepSync(m, background.RunKind{Partial: f.listsFiles || f.onlyFailed})
		return f.App.Print(m, func(w io.Writer) { fmt.Fprintln(w, cli.Printable(m.GetName())) })
	}
	last, earlier, err := f.follow(ctx, m)
	if err != nil {
		if cli.StoppedWaiting(err) && m.GetPreviewRun() == 0 { // dry runs are never resumed
			f.leave(ctx, m.GetName())
		}
		return err
	}
	f.awaitAllEvents(ctx, append(earlier, last))
	mayHaveTasks := m.GetSilent() || last.GetSilent() || m.GetOutbox()
	if f.runsHere() && mayHaveTasks {
		f.awaitOpenTasks(ctx, m, last.GetTask())
	}
	if n := len(earlier); n > 0 && !earlier[n-1].GetDryRun() { // the counts include the earlier run
		last.RunTime = earlier[n-1].GetRunTime()
	}
	for _, warning := range last.GetWarnings() {
		f.App.Warn(warning)
	}
	if last.GetSilent() {
		f.App.Warn("no new files received in the last " + cli.ShortDuration(last.GetExpectEvery().AsDuration()))
	}
	if last.GetDryRun() && last.GetStatus() == pb.Sync_COMPLETED && last.GetReason() != "" {
		f.App.Warn("deletions would require approval: " + last.GetReason())
	}
	missing := f.reportMissing(ctx, last)
	if f.App.Format == cli.Table {
		hasPreview := last.GetDryRun() && !client.SyncActive(last) && last.GetError() == nil
		if hasPreview && f.ListsFiles() {
			changes := f.session.SyncRunEntries(ctx, m.GetName(), last.GetRun(), syncChanges(last)...)
			if err := progress.PrintSyncEntries(f.App, last.GetArchiveDir() != "", changes); err != nil {
				return err
			}
		}
		progress.PrintSyncFailures(f.App.Stderr, last)
		if f.once && last.GetCounts() != nil {
			last.Counts.Extra = 0 // extra files are expected, since a copy only adds to the folder
		}
	}
	if err := f.App.Print(last, func(w io.Writer) {
		hasSummary := last.GetError() == nil || last.GetProgress().GetFilesTotal() > 0
		if hasSummary && !f.Quiet.Quiet {
			fmt.Fprintln(w, progress.SyncSummary(f.label(last), last)+progress.OtherSyncCounts(last))
		}
	}); err != nil {
		return err
	}
	f.acknowledge(ctx, last)
	return cmp.Or(missing, f.outcome(last))
}

// ListsFiles reports whether lists of files are printed. --verbose overrides --quiet.
func (r *Runner) ListsFiles() bool { return !r.Quiet.Quiet || r.Verbose }

// acknowledge tells the node that the user has seen the run's failure or warning.
func (f syncFollower) acknowledge(ctx context.Context, m *pb.Sync) {
	// Never dismiss these problems automatically. They persist until the user acts, or may be hiding another warning.
	lasting := []errcode.Code{errcode.NeedsApproval, errcode.WorkPaused, errcode.SyncOverdue, errcode.SyncSilent}
	code := errcode.Code(m.GetAttention().GetCode())
	if m.GetStatus() == pb.Sync_COMPLETED && f.session.InBackground().Syncs[m.GetName()] {
		return // the --then command still needs to read the warning
	}
	if code != "" && !slices.Contains(lasting, code) && !client.SyncActive(m) && cli.IsTerminal(f.App.Stderr) {
		_, _ = f.session.AcknowledgeSync(ctx, m.GetName(), m.GetRun()) // on error, the sync stays flagged
	}
}

// label returns the name to display for a sync. Temporary syncs use the command name, since they are deleted afterwards.
func (f syncFollower) label(m *pb.Sync) string {
	if f.once && m.GetStatus() == pb.Sync_COMPLETED && !m.GetDryRun() {
		return f.App.Command.Name()
	}
	return m.GetName()
}

// awaitAllEvents waits until webhook delivery has been attempted for all runs. It does nothing if a server is used.
func (f syncFollower) awaitAllEvents(ctx context.Context, runs []*pb.Sync) {
	for _, run := range runs {
		if f.session.Embedded() && run.GetTask() != "" {
			f.awaitEvents(ctx, run.GetTask())
		}
	}
}

// awaitOpenTasks waits for the sync's other pending notifications. Exiting during a delivery would cause it to be sent twice.
func (f syncFollower) awaitOpenTasks(ctx context.Context, m *pb.Sync, own string) {
	for t, err := range f.session.Tasks(ctx, pb.Task_PENDING, pb.Task_RUNNING) {
		isOtherTask := err == nil && t.GetSync() == m.GetName() && t.GetId() != own
		mayFinish := t.GetError() == nil || m.GetOutbox()
		if isOtherTask && mayFinish {
			f.awaitTask(ctx, f.session, t.GetId())
		}
	}
}

// awaitEvents waits for all webhook events of a sync run. Large runs are split into several events.
func (f syncFollower) awaitEvents(ctx context.Context, first string) {
	for part := 1; ; part++ {
		f.awaitTask(ctx, f.session, syncs.EventID(first, part))
		if _, err := f.session.Task(ctx, syncs.EventID(first, part+1)); err != nil {
			return
		}
	}
}

// syncChanges returns the outcomes that indicate a change to the source or destination.
func syncChanges(m *pb.Sync) []pb.SyncEntry_Outcome {
	changes := []pb.SyncEntry_Outcome{pb.SyncEntry_NEW, pb.SyncEntry_CHANGED, pb.SyncEntry_REPAIRED, pb.SyncEntry_DELETED}
	if m.GetRemoveSource() {
		changes = append(changes, pb.SyncEntry_ADOPTED, pb.SyncEntry_UNCHANGED)
	}
	return changes
}

// follow displays progress until the run, and any runs queued before it, finish or require user action.
func (f syncFollower) follow(ctx context.Context, m *pb.Sync) (last *pb.Sync, earlier []*pb.Sync, err error) {
	run := cmp.Or(m.GetEarlierRun(), m.GetRun())
	for {
		if run != m.GetRun() && f.Quiet.ShowsText(f.App) {
			fmt.Fprintf(f.App.Stderr, "Finishing run %d first, then checking for changes in run %d.\n", run, m.GetRun())
		}
		last, err = f.watch(ctx, m.GetName(), run)
		switch {
		case err != nil:
			return nil, nil, err
		case f.orphaned(last):
			// The process that was running the sync has exited, so take over the run. Use ContinueSync rather than
			// ResumeSync, which would mark the run as delayed and could make its deletions require approval. See
			// TestSyncThatOutlivesAnotherCommandHasNotWaited.
			if m, err = f.session.ContinueSync(ctx, m.GetName()); err != nil {
				return nil, nil, err
			}
			run = cmp.Or(m.GetEarlierRun(), m.GetRun())
		case run == m.GetRun(), client.SyncActive(last):
			return last, earlier, nil
		default:
			earlier = append(earlier, last)
			run = m.GetRun()
		}
	}
}

// orphaned reports whether the sync is paused only because the process that was running it exited.
func (f syncFollower) orphaned(m *pb.Sync) bool {
	return IsInterrupted(m) && f.runsHere()
}

// IsInterrupted reports whether a run is paused only because the command that started it exited.
func IsInterrupted(m *pb.Sync) bool {
	return m.GetStatus() == pb.Sync_PAUSED && !m.GetPaused() && m.GetError() == nil
}

// runsHere reports whether the sync runs in this process. A follower that does not execute may have no session.
func (f syncFollower) runsHere() bool { return f.executes && f.session.Embedded() }

// endsAtPause reports whether the command should stop waiting for a paused run.
func (f syncFollower) endsAtPause(ctx context.Context, m *pb.Sync) bool {
	switch {
	case m.GetError() != nil, f.orphaned(m), f.stopOnPause:
		return true
	case f.executes || !f.session.Embedded():
		return false
	}
	return m.GetPaused() || !f.session.ResumeBackground(ctx).Syncs[m.GetName()]
}

// watch displays the progress of one run until it finishes or requires user action.
func (f syncFollower) watch(ctx context.Context, name string, run int32) (last *pb.Sync, _ error) {
	out := f.App.Stderr
	if f.Quiet.Quiet || f.Quiet.NoProgress {
		out = io.Discard
	}
	display := progress.NewSync(out, time.Now())
	defer display.Close()
	warned := false
	var started *timestamppb.Timestamp
	hint := deleteOnReadHint{due: time.Now().Add(deleteOnReadHintDelay)}
	files := f.newChangeLister(f.session, display, run)
	for m, err := range f.session.WatchSync(ctx, name, run) {
		if last != nil && client.CodeOf(err) == string(errcode.SyncNotFound) {
			err = cli.WithAdvice(err, vanishedAdvice)
		}
		if err != nil {
			return nil, cmp.Or(context.Cause(ctx), cli.StillRunning(err, "sync", f.command("watch", name)))
		}
		started = cmp.Or(started, m.GetRunTime())
		m.RunTime = started // a replacement run's counts include this run
		last = m
		files.update(ctx, m)
		if m.GetStatus() == pb.Sync_PAUSED && f.endsAtPause(ctx, m) {
			break
		}
		if !client.SyncActive(m) {
			continue
		}
		if progress.AwaitsReturn(m) {
			if f.onRetrying == nil {
				break
			}
			f.onRetrying(f.RunResult(m))
		}
		if !warned && plan.IsRetryReason(m.GetReason()) {
			warned = true
			display.Close()
			f.App.Warn(m.GetReason())
		}
		if !f.Quiet.Quiet && hint.applies(ctx, f.session, m) {
			display.Close()
			f.App.Warn(plan.MailboxLimit)
		}
		display.Show(m, time.Now())
	}
	return last, nil
}

// leave pauses the sync after an interrupt, if necessary, and prints how to continue.
func (f syncFollower) leave(ctx context.Context, name string) {
	hint := "The sync is still running. To watch it: " + f.command("watch", name)
	if f.session.InBackground().Syncs[name] {
		hint = "The sync continues in the background. To stop it: " + f.command("pause", name)
	} else if f.runsHere() {
		hint = "The sync is paused. To resume: " + f.resumeCommand(name)
		f.session.PauseInterrupted(ctx, name)
	}
	if f.Quiet.ShowsHints(f.App) {
		fmt.Fprintln(f.App.Stderr, hint)
	}
}

func (f syncFollower) resumeCommand(name string) string {
	return cmp.Or(f.rerunCommand, f.command("resume", name))
}

func (f syncFollower) command(words ...string) string {
	return f.App.CommandLine(append([]string{"sync"}, words...)...)
}

// outcome returns the error for a run, or nil if it completed.
func (f syncFollower) outcome(m *pb.Sync) error {
	name := m.GetName()
	switch m.GetStatus() {
	case pb.Sync_COMPLETED:
		return nil
	case pb.Sync_RUNNING:
		if f.runsHere() && !f.session.InBackground().Syncs[name] {
			return LeftWaiting(m.GetAttention(), f.command("resume", name, "--detach"))
		}
		return stillWaiting(m.GetAttention(), "sync", "cancel", name)
	case pb.Sync_IDLE:
		return &cli.Error{
			Code:    string(errcode.State),
			Message: "sync has not run yet",
			Advice:  "To start a run: " + f.command("run", name),
		}
	case pb.Sync_NEEDS_APPROVAL:
		return &cli.Error{
			Code:    string(errcode.NeedsApproval),
			Message: "deletions require approval: " + m.GetReason(),
			Advice:  "To list them: " + f.command("report", name, "--only", "deleted") + "\n  To delete the files: " + f.command("approve", name),
		}
	case pb.Sync_INCOMPLETE:
		causes := slices.DeleteFunc([]string{syncProblems(m), m.GetReason()}, func(cause string) bool { return cause == "" })
		e := &cli.Error{Code: cli.CodeSomeFailed, Message: "sync is incomplete: " + strings.Join(causes, "; ")}
		switch n := m.GetCounts(); {
		case n.GetFailed() > 0:
			e.Advice = "To list the files: " + f.command("report", name, "--only", "failed")
		case n.GetVanished() > 0 && !f.once:
			e.Advice = "To list the missing files: " + f.command("report", name, "--only", "vanished")
		case n.GetSkippedLinks() > 0 && n.GetVanished() == 0 && syncProblems(m) == "":
			e.Advice = "To list the symlinks: " + f.command("report", name, "--only", "skipped")
		}
		return e
	case pb.Sync_CANCELED:
		return &cli.Error{Code: client.CodeCanceled, Message: "sync run was canceled"}
	}
	if m.GetError() != nil && !f.App.Offers("user") && !f.App.Given("user") {
		return RepairOfSync(m).Explain(f.App, syncError(m))
	}
	if servers := serversOf(m); m.GetError() != nil && len(servers) == 1 {
		return repairOfRemoteLogin(f.App, servers[0], m.GetError()).Explain(f.App, syncError(m))
	}
	if m.GetError().GetCode() == string(errcode.Login) && len(serversOf(m)) == 2 { // the default hint suggests --user
		return cli.WithAdvice(syncError(m), "Check the credentials of both servers: pass --source-user or --dest-user USER:PASSWORD, "+
			"or for SFTP --source-key or --dest-key. For a remote, use 'godwit remote set'.")
	}
	if m.GetError() != nil {
		return syncError(m)
	}
	return &cli.Error{
		Code:    string(errcode.State),
		Message: "sync run is paused",
		Advice:  "To resume: " + f.resumeCommand(name),
	}
}

// syncError returns the error that aborted the run.
func syncError(m *pb.Sync) error {
	e := &cli.Error{Code: m.GetError().GetCode(), Message: m.GetError().GetMessage()}
	source, _ := progress.SyncEnds(m)
	switch errcode.Code(e.Code) {
	case errcode.SourceMissing, errcode.SourceUnmounted:
		e.Message = source + ": " + e.Message
	case errcode.NotFolder:
		e.Advice = "Source and destination must be folders. To copy one file, use 'godwit cp'."
	}
	return e
}

// syncProblems describes why a run is incomplete.
func syncProblems(m *pb.Sync) string {
	unstable := cli.CountedIfAny(m.GetCounts().GetUnstable(), "file is still changing", "files are still changing")
	if unstable != "" && m.GetDoneFile() != "" {
		unstable += " or waiting for a marker file"
	}
	const unlisted = " could not be listed, created or updated"
	return cli.JoinParts(
		cli.CountedIfAny(m.GetCounts().GetFailed(), "file failed", "files failed"),
		unstable,
		cli.CountedIfAny(m.GetUnlistedFolders(), "folder"+unlisted, "folders"+unlisted),
		cli.CountedIfAny(m.GetPendingDeletions(), "file was not deleted", "files were not deleted"),
	)
}
