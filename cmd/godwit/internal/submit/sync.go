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

// A command without a server reads the task of its run every taskPoll, for at most taskTimeout.
const (
	taskPoll    = 20 * time.Millisecond
	taskTimeout = 40 * time.Second
)

// RunSync creates a sync or replaces its settings, requests a run, follows that run unless the
// command is detached, and prints the result. The error gives the exit code of the run.
func RunSync(ctx context.Context, r *Runner, s *session.Session, want *pb.Sync) error {
	if err := r.checkSourceBeforeLeaving(ctx, s, want); err != nil {
		return err
	}
	return runSync(ctx, r, s, want, false, nil)
}

func runSync(ctx context.Context, r *Runner, s *session.Session, want *pb.Sync, once bool, removed *pb.Sync) error {
	var hadWebhook []string
	if hook := want.GetWebhook(); hook != nil && hook.GetSecret() == "" {
		hadWebhook = syncsWithWebhook(ctx, s)
	}
	f := syncFollower{Runner: r, session: s, works: true, once: once, strict: want.GetRequireListed(), again: cli.SameCommand(r.App.Args)}
	f.removed = removed
	if want.GetTemplate().GetRetryFor().AsDuration() > 0 {
		f.waiting = func(Verdict) {} // the display shows the reason
	}
	m, err := s.CreateSync(ctx, &pb.CreateSyncRequest{Sync: want, Replace: true, Run: true})
	if err != nil {
		if ctx.Err() != nil && !want.GetDryRun() { // the node may have received the request
			s.PauseInterrupted(ctx, want.GetName())
		}
		return err
	}
	if secret := m.GetWebhook().GetSecret(); secret != "" && !want.GetDryRun() && !slices.Contains(hadWebhook, m.GetName()) {
		fmt.Fprintf(r.App.Stderr, "The secret that signs the webhook's deliveries: %s\n", secret)
	}
	if other := m.GetPredecessor(); other != "" && !r.Quiet.Quiet && r.App.Format == cli.Table {
		fmt.Fprintf(r.App.Stderr, "This sync replaces %s, which had another source, and takes over its files at the destination.\n", cli.Printable(other))
		if m.GetPredecessorCanceled() {
			fmt.Fprintln(r.App.Stderr, "The unfinished run of that sync was canceled.")
		}
	}
	return f.finish(ctx, m)
}

// syncsWithWebhook returns the names of the syncs that have a webhook, as far as they can be listed. Their
// secrets are not printed again, because the output of a repeated command ends up in logs.
func syncsWithWebhook(ctx context.Context, s *session.Session) (names []string) {
	for m, err := range s.Syncs(ctx) {
		if err == nil && m.GetWebhook() != nil {
			names = append(names, m.GetName())
		}
	}
	return names
}

// RunSyncOnce is like [RunSync], but then removes the sync unless there is something to resume or to report.
// The sync of a detached command has its result, so it stays until the command is repeated. So does a sync with
// a doubt that nobody has seen.
func RunSyncOnce(ctx context.Context, r *Runner, s *session.Session, want *pb.Sync) error {
	if err := r.checkSourceBeforeLeaving(ctx, s, want); err != nil {
		return err
	}
	want.RequireListed = len(want.GetFilter().GetFiles()) > 0 && r.App.Command.Name() != "get"
	if want.GetDryRun() {
		return runSync(ctx, r, s, want, true, nil)
	}
	// An earlier command may have left its sync for the sake of the result. As a finished move, that sync would excuse
	// a missing source, and as a copy it would take a removed destination for a missing disk. See sync_attention.txtar.
	var earlier *pb.Sync
	r.removeFinishedSync(ctx, s, want.GetName(), func(m *pb.Sync) bool {
		earlier = m
		return r.Detached() || m.GetAttention() != nil || m.GetAcknowledgeTime() != nil
	})
	if !r.Detached() {
		defer r.removeFinishedSync(ctx, s, want.GetName(), func(m *pb.Sync) bool {
			if repeatsSeenDoubt(m, earlier) { // the sync stays, so that the next command learns this too
				_, _ = s.AcknowledgeSync(ctx, m.GetName(), m.GetRun()) // if it is refused, the doubt asks again
			}
			return m.GetStatus() == pb.Sync_FAILED || (m.GetStatus() == pb.Sync_COMPLETED && m.GetAttention() == nil)
		})
	}
	return runSync(ctx, r, s, want, true, earlier)
}

// repeatsSeenDoubt reports whether a single run has only the doubt that a user has acknowledged in the sync of an
// earlier command, which may be nil. The node cannot know, because that sync was removed.
func repeatsSeenDoubt(m, earlier *pb.Sync) bool {
	bothCompleted := m.GetStatus() == pb.Sync_COMPLETED && earlier.GetStatus() == pb.Sync_COMPLETED
	sameLinks := m.GetCounts().GetSkippedLinks() == earlier.GetCounts().GetSkippedLinks()
	same := sameLinks && slices.Equal(m.GetWarnings(), earlier.GetWarnings()) && m.GetCounts().GetVanished() == 0
	return bothCompleted && same && m.GetAttention() != nil && earlier.GetAcknowledgeTime() != nil
}

// removeFinishedSync removes the sync of a single run if it has nothing to resume, and if unwanted accepts it.
func (r *Runner) removeFinishedSync(ctx context.Context, s *session.Session, name string, unwanted func(*pb.Sync) bool) {
	if ctx.Err() != nil || s.InBackground().Syncs[name] { // a keeper would take a sync that is gone for a canceled one
		return
	}
	m, err := s.Sync(ctx, name) // the same command in another process may have requested a run
	neverBegan := m.GetStatus() == pb.Sync_FAILED && m.GetRun() == 1 && m.GetProgress().GetFilesTotal() == 0
	onlyLacks := m.GetStatus() == pb.Sync_INCOMPLETE && syncProblems(m) == ""
	finished := m.GetStatus() == pb.Sync_COMPLETED || neverBegan || onlyLacks
	if err != nil || !finished || !unwanted(m) {
		return
	}
	if err := s.DeleteSync(ctx, name); err != nil {
		r.App.Warn("the sync " + name + " was not removed: " + cli.Describe(err).GetMessage())
	}
}

// These errors end a [SyncCommand] successfully without a run.
var (
	ErrNoPaths    = errors.New("the list has no paths, so no run was started")
	ErrNoFailures = errors.New("no file failed in the last run, so no run was started")
)

// ErrEmptyServer refuses --server with an empty value, as from an unset variable, for work that removes files.
var ErrEmptyServer = cli.Usagef("--server is empty, so files would be removed by this machine; give the URL of the service, or omit --server")

// SyncCommand sets up cmd to call start and then follow the run of the sync. works reports whether
// start makes the run proceed, so that the command must keep it going if there is no server.
func SyncCommand(r *Runner, cmd *cobra.Command, works bool, start func(*session.Session, context.Context, string) (*pb.Sync, error)) *cobra.Command {
	a := r.App
	r.AddFlags(cmd)
	cmd.Flags().BoolVarP(&r.Verbose, "verbose", "v", false, VerboseUsage)
	var all bool
	if cmd.Name() == "resume" {
		cmd.Flags().BoolVar(&all, "all", false, "resume all paused syncs; with --server, do not follow their runs")
	}
	cmd.Args = NameOrAll(&all)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := r.RunWithTimeout(cmd.Context(), func(ctx context.Context) error {
			dryRun, _ := cmd.Flags().GetBool("dry-run") // only sync run has this flag
			r.StayIf(dryRun || (!works && r.Detached()))
			return r.Target.With(ctx, a, func(s *session.Session) error {
				begin := func(ctx context.Context, name string) (*pb.Sync, error) {
					if works && cmd.Flags().Changed("server") && len(r.Target.Servers) == 0 {
						if m, _ := s.Sync(ctx, name); m.GetRemoveSource() || m.GetDelete() != 0 { // start reports a missing sync
							return nil, ErrEmptyServer
						}
					}
					if works && s.Embedded() && !dryRun {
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
					return cli.WithAdvice(err, "To see the status: "+SyncCommandLine(&r.Target, "explain", args[0]))
				case err != nil:
					return err
				case cmd.Name() == "resume" && !client.SyncActive(m): // only the schedule was paused
					return progress.PrintSync(a, m)
				}
				given := cmd.Flags().Changed
				return syncFollower{Runner: r, session: s, works: works, listsFiles: given("files-from"), onlyFailed: given("failed")}.finish(ctx, m)
			})
		})
		if cmd.Name() == "approve" { // an approval that has nothing to approve is an ordinary conflict
			return err
		}
		return SyncResult(err)
	}
	return cmd
}

// SyncResult returns the error of a command that runs or follows a sync. The exit code 5 of such a command
// promises that everything was copied, so other conflicts get the exit code of a failure.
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

// syncFollower follows one run.
type syncFollower struct {
	*Runner
	session *session.Session
	// works reports that, without a server, this command keeps the run going.
	works bool
	// again is the command line that resumes the run. If it is "", that command is sync resume.
	again string
	// listsFiles reports that the command has selected the files of its run by a list.
	listsFiles bool
	// strict reports that the source must have every listed path.
	strict bool
	// once reports that the sync and its report are removed when the run has completed.
	once bool
	// removed is the sync that the same command had left before this run, or nil.
	removed *pb.Sync
	// onlyFailed reports that the run repeats the files that have failed.
	onlyFailed bool
	// leavesPaused reports that the command does not wait for a user who has paused the run.
	leavesPaused bool
	// waiting is called with each state in which the run would have failed without patience. If it is nil, the
	// command returns instead.
	waiting func(Verdict)
}

// finish waits for the end of the run of m, and prints the result.
func (f syncFollower) finish(ctx context.Context, m *pb.Sync) error {
	f.warnOfOtherDisk(ctx, m)
	if f.Detached() {
		f.session.KeepSync(m, background.RunKind{Partial: f.listsFiles || f.onlyFailed, Strict: f.strict})
		return f.App.Print(m, func(w io.Writer) { fmt.Fprintln(w, cli.Printable(m.GetName())) })
	}
	last, earlier, err := f.follow(ctx, m)
	if err != nil {
		if cli.StoppedWaiting(err) && m.GetPreviewRun() == 0 { // nobody resumes a dry run
			f.leave(ctx, m.GetName())
		}
		return err
	}
	f.awaitAllEvents(ctx, append(earlier, last))
	if f.session.Embedded() && f.works && (m.GetSilent() || last.GetSilent() || m.GetOutbox()) {
		f.awaitOpenTasks(ctx, m, last.GetTask())
	}
	if n := len(earlier); n > 0 && !earlier[n-1].GetDryRun() { // the counts include that run
		last.RunTime = earlier[n-1].GetRunTime()
	}
	f.printRunWarnings(ctx, last)
	if last.GetSilent() {
		f.App.Warn("the sync is silent: no file has arrived within " + cli.ShortDuration(last.GetExpectEvery().AsDuration()))
	}
	if last.GetDryRun() && last.GetStatus() == pb.Sync_COMPLETED && last.GetReason() != "" {
		f.App.Warn("a run would wait for approval of its deletions: " + last.GetReason())
	}
	missing := f.reportMissing(ctx, last)
	if f.App.Format == cli.Table {
		if last.GetDryRun() && !client.SyncActive(last) && last.GetError() == nil && (!f.Quiet.Quiet || f.Verbose) {
			changes := f.session.SyncRunEntries(ctx, m.GetName(), last.GetRun(), syncChanges(last)...)
			if err := progress.PrintSyncEntries(f.App, last.GetArchiveDir() != "", changes); err != nil {
				return err
			}
		}
		progress.PrintSyncFailures(f.App.Stderr, last)
		if f.once && last.GetCounts() != nil {
			last.Counts.Extra = 0 // a copy adds to a folder, which may have the files of its other sources
		}
	}
	if err := f.App.Print(last, func(w io.Writer) {
		if !f.Quiet.Quiet && (last.GetError() == nil || last.GetProgress().GetFilesTotal() > 0) {
			fmt.Fprintln(w, progress.SyncSummary(f.label(last), last)+progress.OtherSyncCounts(last))
		}
	}); err != nil {
		return err
	}
	f.acknowledge(ctx, last)
	return cmp.Or(missing, f.outcome(last))
}

// acknowledge tells the node that a person has watched a run end with a failure or a doubt.
func (f syncFollower) acknowledge(ctx context.Context, m *pb.Sync) {
	// These causes still need a person who has seen them, or have kept a doubt from being printed.
	lasting := []errcode.Code{errcode.NeedsApproval, errcode.WorkPaused, errcode.SyncOverdue, errcode.SyncSilent}
	code := errcode.Code(m.GetAttention().GetCode())
	if m.GetStatus() == pb.Sync_COMPLETED && f.session.InBackground().Syncs[m.GetName()] {
		return // the command of --then has yet to read the doubt
	}
	if code != "" && !slices.Contains(lasting, code) && !client.SyncActive(m) && cli.IsTerminal(f.App.Stderr) {
		_, _ = f.session.AcknowledgeSync(ctx, m.GetName(), m.GetRun()) // if it is refused, the sync still needs attention
	}
}

// label returns the name of a sync. If the sync is removed with this command, no other command would know
// that name, so it returns the name of the command.
func (f syncFollower) label(m *pb.Sync) string {
	if f.once && m.GetStatus() == pb.Sync_COMPLETED && !m.GetDryRun() {
		return f.App.Command.Name()
	}
	return m.GetName()
}

// awaitAllEvents keeps an embedded node running until it has tried to report the end of some runs.
func (f syncFollower) awaitAllEvents(ctx context.Context, runs []*pb.Sync) {
	for _, run := range runs {
		if f.session.Embedded() && run.GetTask() != "" {
			f.awaitEvents(ctx, run.GetTask())
		}
	}
}

// awaitOpenTasks calls awaitTask for the tasks of a sync that are yet to be tried, and for the earlier events that the
// run of an outbox has tried again. They would be sent once more if the node stopped during their delivery. The
// task own has been awaited already.
func (f syncFollower) awaitOpenTasks(ctx context.Context, m *pb.Sync, own string) {
	for t, err := range f.session.Tasks(ctx, pb.Task_PENDING, pb.Task_RUNNING) {
		if err == nil && t.GetSync() == m.GetName() && t.GetId() != own && (t.GetError() == nil || m.GetOutbox()) {
			f.awaitTask(ctx, f.session, t.GetId())
		}
	}
}

// awaitEvents calls awaitTask for each event of a run. A move of many files has several.
func (f syncFollower) awaitEvents(ctx context.Context, first string) {
	for part := 1; ; part++ {
		f.awaitTask(ctx, f.session, syncs.EventID(first, part))
		if _, err := f.session.Task(ctx, syncs.EventID(first, part+1)); err != nil {
			return
		}
	}
}

// syncChanges returns the outcomes with which a sync changes a file at either end.
func syncChanges(m *pb.Sync) []pb.SyncEntry_Outcome {
	changes := []pb.SyncEntry_Outcome{pb.SyncEntry_NEW, pb.SyncEntry_CHANGED, pb.SyncEntry_REPAIRED, pb.SyncEntry_DELETED}
	if m.GetRemoveSource() {
		changes = append(changes, pb.SyncEntry_ADOPTED, pb.SyncEntry_UNCHANGED)
	}
	return changes
}

// follow shows progress until the run of m has ended, or cannot proceed without the user. It also
// returns the runs that had to end first.
func (f syncFollower) follow(ctx context.Context, m *pb.Sync) (last *pb.Sync, earlier []*pb.Sync, err error) {
	run := cmp.Or(m.GetEarlierRun(), m.GetRun())
	for {
		if run != m.GetRun() && !f.Quiet.Quiet && f.App.Format == cli.Table {
			fmt.Fprintf(f.App.Stderr, "Run %d began earlier and ends first. Then run %d copies what has changed since.\n", run, m.GetRun())
		}
		last, err = f.watch(ctx, m.GetName(), run)
		switch {
		case err != nil:
			return nil, nil, err
		case f.orphaned(last):
			// The node moves whenever the command that runs it ends. If that counted as a wait, a mirror would need an approval
			// just because another command ran beside it; see TestSyncThatOutlivesAnotherCommandHasNotWaited.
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

// orphaned reports whether this command must resume a run, because the process that ran the node has
// ended.
func (f syncFollower) orphaned(m *pb.Sync) bool {
	return m.GetStatus() == pb.Sync_PAUSED && !m.GetPaused() && m.GetError() == nil && f.session.Embedded() && f.works
}

// endsAtPause reports whether it is pointless to wait for a paused run.
func (f syncFollower) endsAtPause(ctx context.Context, m *pb.Sync) bool {
	switch {
	case m.GetError() != nil, f.orphaned(m), f.leavesPaused:
		return true
	case f.works || !f.session.Embedded():
		return false
	}
	return m.GetPaused() || !f.session.Revive(ctx).Syncs[m.GetName()]
}

// watch shows the progress of one run until it has ended, or waits for a command.
func (f syncFollower) watch(ctx context.Context, name string, run int32) (last *pb.Sync, _ error) {
	out := f.App.Stderr
	if f.Quiet.Quiet || f.Quiet.NoProgress {
		out = io.Discard
	}
	display := progress.NewSync(out, time.Now())
	defer display.Close()
	warned := false
	var started *timestamppb.Timestamp
	mailbox := mailboxHint{due: time.Now().Add(mailboxHintDelay)}
	files := f.newChangeLister(f.session, display, run)
	for m, err := range f.session.WatchSync(ctx, name, run) {
		if last != nil && client.CodeOf(err) == string(errcode.SyncNotFound) {
			err = cli.WithAdvice(err, vanishedAdvice)
		}
		if err != nil {
			return nil, cmp.Or(context.Cause(ctx), err)
		}
		started = cmp.Or(started, m.GetRunTime())
		m.RunTime = started // another run may take the place of this one, and its counts include both
		last = m
		files.update(ctx, m)
		if m.GetStatus() == pb.Sync_PAUSED && f.endsAtPause(ctx, m) {
			break
		}
		if !client.SyncActive(m) {
			continue
		}
		if progress.AwaitsReturn(m) {
			if f.waiting == nil {
				break
			}
			f.waiting(f.JudgeRun(m))
		}
		if !warned && plan.IsRetryReason(m.GetReason()) {
			warned = true
			display.Close()
			f.App.Warn(m.GetReason())
		}
		if !f.Quiet.Quiet && mailbox.applies(ctx, f.session, m) {
			display.Close()
			f.App.Warn(plan.MailboxLimit)
		}
		display.Show(m, time.Now())
	}
	return last, nil
}

// leave ends the work of an interrupted command, and says how to resume.
func (f syncFollower) leave(ctx context.Context, name string) {
	hint := "The sync continues. To watch it: " + f.command("watch", name)
	if f.session.InBackground().Syncs[name] {
		hint = "The sync continues in the background. To stop it: " + f.command("pause", name)
	} else if f.session.Embedded() && f.works {
		hint = "The sync is paused. To resume: " + f.resumeCommand(name)
		f.session.PauseInterrupted(ctx, name)
	}
	if !f.Quiet.Quiet && f.App.Format != cli.JSON {
		fmt.Fprintln(f.App.Stderr, hint)
	}
}

func (f syncFollower) resumeCommand(name string) string {
	if f.again != "" {
		return f.again
	}
	return f.command("resume", name)
}

func (f syncFollower) command(words ...string) string { return SyncCommandLine(&f.Target, words...) }

// SyncCommandLine returns a godwit sync command line for the records of a target.
func SyncCommandLine(t *session.Target, words ...string) string {
	return cli.QuoteAll(slices.Concat([]string{"godwit", "sync"}, words, t.Flags()))
}

// outcome returns the error for a run that has not completed.
func (f syncFollower) outcome(m *pb.Sync) error {
	name := m.GetName()
	switch m.GetStatus() {
	case pb.Sync_COMPLETED:
		return nil
	case pb.Sync_RUNNING:
		if f.works && f.session.Embedded() && !f.session.InBackground().Syncs[name] {
			return LeftWaiting(m.GetAttention(), f.command("resume", name, "--detach"))
		}
		return stillWaiting(m.GetAttention(), f.command("cancel", name))
	case pb.Sync_IDLE:
		return &cli.Error{
			Code:    string(errcode.State),
			Message: "the sync has not run yet",
			Advice:  "To start a run: " + f.command("run", name),
		}
	case pb.Sync_NEEDS_APPROVAL:
		return &cli.Error{
			Code:    string(errcode.NeedsApproval),
			Message: "deletions wait for approval: " + m.GetReason(),
			Advice:  "To list them: " + f.command("report", name, "--only", "deleted") + "\n  To delete the files: " + f.command("approve", name),
		}
	case pb.Sync_INCOMPLETE:
		causes := slices.DeleteFunc([]string{syncProblems(m), m.GetReason()}, func(cause string) bool { return cause == "" })
		e := &cli.Error{Code: cli.CodeSomeFailed, Message: "the sync is incomplete: " + strings.Join(causes, "; ")}
		switch n := m.GetCounts(); {
		case n.GetFailed() > 0:
			e.Advice = "To list the files: " + f.command("report", name, "--only", "failed")
		case n.GetSkippedLinks() > 0 && n.GetVanished() == 0 && syncProblems(m) == "":
			e.Advice = "To list the links: " + f.command("report", name, "--only", "skipped")
		}
		return e
	case pb.Sync_CANCELED:
		return &cli.Error{Code: client.CodeCanceled, Message: "the run was canceled"}
	}
	if m.GetError() != nil && !f.App.Offers("user") && !f.App.Given("user") {
		return RepairOfSync(m).Explain(f.App, syncError(m))
	}
	if servers := serversOf(m); m.GetError() != nil && len(servers) == 1 {
		return repairOfRemoteLogin(f.App, servers[0], m.GetError()).Explain(f.App, syncError(m))
	}
	if m.GetError().GetCode() == string(errcode.Login) && len(serversOf(m)) == 2 { // the usual advice names --user
		return cli.WithAdvice(syncError(m), "Check the credentials of both servers: pass --source-user or --dest-user USER:PASSWORD, "+
			"or for SFTP --source-key or --dest-key. For a remote, use 'godwit remote set'.")
	}
	if m.GetError() != nil {
		return syncError(m)
	}
	return &cli.Error{
		Code:    string(errcode.State),
		Message: "the run is paused",
		Advice:  "To resume: " + f.resumeCommand(name),
	}
}

// syncError returns the error that has stopped a run as a whole.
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

// syncProblems describes why a run is not complete.
func syncProblems(m *pb.Sync) string {
	var failed, unstable, unlisted, kept string
	if n := int(m.GetCounts().GetUnstable()); n > 0 {
		unstable = cli.Counted(n, "file is", "files are") + " still changing"
		if m.GetDoneFile() != "" {
			unstable += " or held back"
		}
	}
	if n := int(m.GetCounts().GetFailed()); n > 0 {
		failed = cli.Counted(n, "file", "files") + " failed"
	}
	if n := int(m.GetUnlistedFolders()); n > 0 {
		unlisted = cli.Counted(n, "folder", "folders") + " could not be listed, created or updated"
	}
	if n := int(m.GetPendingDeletions()); n > 0 {
		kept = cli.Counted(n, "file was", "files were") + " not deleted"
	}
	return cli.JoinParts(failed, unstable, unlisted, kept)
}
