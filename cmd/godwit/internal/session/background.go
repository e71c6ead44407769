package session

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"
	"unicode/utf8"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// Role determines how a local command treats background jobs whose worker process is gone.
type Role int

const (
	// Looks is for commands that only inspect jobs. They never resume a background job.
	Looks Role = iota
	// Ends is for commands that may end a job, for example by canceling it. They make sure that the job's --then
	// command still runs.
	Ends
	// Works is the role of commands that run jobs. Such a command also resumes jobs that were interrupted by a crash or
	// reboot.
	Works
	// Resumes is like Works, but also resumes jobs that were stopped by a signal.
	Resumes
)

// settleTimeout limits the time that an exiting command spends looking for finished background jobs.
const settleTimeout = 5 * time.Second

// backgroundWork connects a session to its data folder's background jobs.
type backgroundWork struct {
	app      *cli.App
	folder   background.Folder
	launcher background.Launcher
	role     Role
	// quiet suppresses informational messages.
	quiet bool

	// handover and work are nil unless the command has --detach.
	handover *background.Handover
	work     *background.Work
	// unfinished reports whether any of the detached jobs is still incomplete.
	unfinished bool
}

func newBackgroundWork(a *cli.App, t *Target, dataDir string) *backgroundWork {
	program, _ := os.Executable() // on error, starting a background worker fails later
	return &backgroundWork{
		app:      a,
		folder:   background.Folder{DataDir: dataDir},
		launcher: background.Launcher{Program: program},
		role:     t.Role,
		quiet:    t.Quiet || a.Format == cli.JSON,
	}
}

// openHandover prepares to hand the command's jobs to a background worker for --detach.
func (b *backgroundWork) openHandover(ctx context.Context, d *Detach, cfg node.EmbedConfig) (err error) {
	b.work = &background.Work{Ticket: background.Ticket{Then: d.then, Notify: !b.quiet && onDesktop(b.app)}}
	if d.then != "" {
		if b.work.Dir, err = os.Getwd(); err != nil {
			return cli.Usagef("--then: cannot determine current folder: %v", err)
		}
		if !utf8.ValidString(b.work.Dir + d.then) {
			return cli.Usagef("--then requires the command and current folder to be valid UTF-8")
		}
	}
	// Catch SIGPIPE. If the output is piped to a program such as head, the signal could kill this process before it
	// hands its jobs to the background worker.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	b.handover, err = background.OpenHandover(ctx, background.Request{
		Launcher:  b.launcher,
		Config:    cfg,
		Variables: background.OwnVariables(),
		RunsShell: d.then != "",
	})
	if errors.Is(err, background.ErrInit) {
		return cli.WithAdvice(cli.Usagef("--detach is not available: %v", err), "Omit --detach, or run 'godwit serve' in this container.")
	}
	return b.folderError(err)
}

// folderError wraps a failure to use the data folder for background jobs.
func (b *backgroundWork) folderError(err error) error {
	if err == nil || cli.StoppedWaiting(err) {
		return err
	}
	e := &cli.Error{
		Code:    cli.CodeUnwritable,
		Message: fmt.Sprintf("failed to start background job: cannot use data folder %s: %s", b.folder.DataDir, cli.Reason(err)),
		Advice:  "Fix the problem, or choose another folder with --data-dir.",
		Err:     err,
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		e.Code = string(errcode.StoreFull)
		e.Advice = "Free up disk space, or choose another folder with --data-dir."
	}
	return e
}

// resume resumes background jobs that were interrupted by a crash or a reboot, if the command's role allows it.
func (b *backgroundWork) resume(ctx context.Context) {
	if b.role < Works {
		return
	}
	resumed, err := b.folder.Resume(ctx, b.launcher, func(t *background.Ticket) bool { return t.Resumable(ctx, b.role == Resumes) })
	if err != nil && ctx.Err() == nil {
		b.app.Warn("failed to resume some background jobs: " + err.Error())
	}
	if len(resumed.Tickets) > 0 {
		b.note("Resuming interrupted jobs in the background. To check progress: " + b.app.CommandLine("status"))
	}
}

// close releases the background worker started for --detach, allowing it to exit.
func (b *backgroundWork) close() {
	if b != nil && b.handover != nil {
		b.handover.Close()
	}
}

func (b *backgroundWork) note(line string) {
	if !b.quiet {
		fmt.Fprintln(b.app.Stderr, line)
	}
}

// Keep marks a transfer to be continued in the background if the command was run with --detach and without --server.
// The source and destination are taken from want. Keep is not safe for concurrent use.
func (s *Session) Keep(id string, status pb.Transfer_Status, want *pb.Transfer) {
	if b := s.background; b != nil && b.work != nil {
		b.work.AddTransfer(id, want)
		b.unfinished = b.unfinished || status != pb.Transfer_COMPLETED
	}
}

// KeepSync is like Keep, but for the current run of the sync m.
func (s *Session) KeepSync(m *pb.Sync, kind background.RunKind) {
	if b := s.background; b != nil && b.work != nil {
		b.work.AddSync(m, kind)
		b.unfinished = true
	}
}

// commit hands the jobs of a command run with --detach to the background worker by writing a ticket file. failed is the
// error that the command has encountered so far, if any.
func (s *Session) commit(ctx context.Context, failed error) error {
	b := s.background
	if b == nil || b.work == nil || (!b.unfinished && b.work.Then == "") {
		return nil
	}
	if b.work.Empty() {
		b.app.Warn(ThenDoesNotRun)
		return nil
	}
	err := context.Cause(ctx)
	if err == nil {
		b.work.Incomplete = failed != nil
		err = b.handover.Commit(ctx, b.work)
	}
	if err != nil {
		s.pauseWork(ctx, &b.work.Ticket)
		return b.folderError(err)
	}
	if !b.unfinished {
		return nil
	}
	b.note("Continuing in the background. To check progress: " + b.app.CommandLine("status"))
	b.folder.WarnOfLogout(ctx, b.app.Warn)
	if names := b.work.Needs.Variables; len(names) > 0 {
		b.note("godwit does not store " + strings.Join(names, ", ") +
			". After a reboot, the job waits until you run 'godwit background --detach' with these variables set.")
	}
	if _, overSSH := b.app.Lookup("SSH_CONNECTION"); overSSH && len(b.work.Needs.AgentKeys) > 0 {
		b.note("A forwarded ssh agent is unavailable after you log out. Jobs that need it will wait until your next login.")
	}
	return nil
}

// pauseWork pauses jobs that could not be handed to the background worker. They would otherwise keep running for as
// long as the worker has other jobs.
func (s *Session) pauseWork(ctx context.Context, t *background.Ticket) {
	s.PauseAll(t.Transfers...)
	for _, run := range t.Syncs {
		s.PauseInterrupted(ctx, run.Name)
	}
}

// BackgroundFolder returns the folder that tracks background jobs. ok is false if the session uses servers.
func (s *Session) BackgroundFolder() (_ background.Folder, ok bool) {
	if s.background == nil {
		return background.Folder{}, false
	}
	return s.background.folder, true
}

// Followed is the set of jobs that background workers are running. They continue after the command exits.
type Followed struct{ Transfers, Syncs map[string]bool }

// InBackground returns the jobs currently running in the background for the data folder.
func (s *Session) InBackground() Followed {
	f := Followed{Transfers: map[string]bool{}, Syncs: map[string]bool{}}
	if s.background == nil {
		return f
	}
	tickets, _ := s.background.folder.Followed() // unreadable tickets have no background worker
	for _, t := range tickets {
		for _, id := range t.Transfers {
			f.Transfers[id] = true
		}
		for _, run := range t.Syncs {
			f.Syncs[run.Name] = true
		}
	}
	return f
}

// keepPaused records that the user interrupted the given jobs, so that they stay paused. Otherwise a job whose
// background worker had died would be resumed at the next login.
func (s *Session) keepPaused(transfers []string, syncName string) {
	if s.background == nil {
		return
	}
	if err := s.background.folder.Pause(transfers, syncName); err != nil {
		s.background.app.Warn("failed to pause background job, so it may resume: " + err.Error())
	}
}

// ResumeBackground resumes background jobs whose worker died after this command started, and returns
// [Session.InBackground].
func (s *Session) ResumeBackground(ctx context.Context) Followed {
	if s.background != nil {
		s.background.resume(ctx)
	}
	return s.InBackground()
}

// Settle cleans up after background jobs that finished without a worker, for example because the user paused them and
// then resumed them in the foreground.
func (s *Session) Settle(ctx context.Context) {
	b := s.background
	if b == nil || b.role == Looks || ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	// Ignore errors: the next command tries again, and resume already warned about damaged tickets.
	_, _ = b.folder.Resume(ctx, b.launcher, func(t *background.Ticket) bool {
		if t.Owner == background.Failed || !s.HasEnded(ctx, t) {
			return false
		}
		if t.Then == "" {
			_ = b.folder.Remove(t.Name)
		}
		return t.Then != ""
	})
}

// HasEnded reports whether all jobs listed in a background ticket are known to be finished or deleted.
func (s *Session) HasEnded(ctx context.Context, t *background.Ticket) bool {
	for _, id := range slices.Backward(t.Transfers) { // the last transfers usually finish last
		found, err := s.Get(ctx, id)
		if !client.Terminal(found.GetStatus()) && client.CodeOf(err) != string(errcode.NotFound) {
			return false
		}
		if t.Denied && TransferFailed(found, IsDenial) {
			return false
		}
	}
	for _, run := range t.Syncs {
		m, err := s.Sync(ctx, run.Name)
		mayBeActive := err != nil || client.SyncActive(m)
		if mayBeActive && client.CodeOf(err) != string(errcode.SyncNotFound) {
			return false
		}
		if t.Denied && SyncFailed(m, IsDenial) {
			return false
		}
	}
	return true
}

// IsDenial reports whether an error may mean that credentials are missing.
func IsDenial(e *pb.Error) bool {
	return slices.Contains([]errcode.Code{errcode.Login, errcode.StoreDenied, errcode.ListDenied}, errcode.Code(e.GetCode()))
}

// TransferFailed reports whether a transfer failed with an error that satisfies isKind.
func TransferFailed(t *pb.Transfer, isKind func(*pb.Error) bool) bool {
	return t.GetStatus() == pb.Transfer_FAILED && isKind(t.GetError())
}

// SyncFailed reports whether a run, or any of its files, failed with an error that satisfies isKind.
func SyncFailed(m *pb.Sync, isKind func(*pb.Error) bool) bool {
	lostFiles := slices.ContainsFunc(m.GetFailures(), func(f *pb.SyncFailure) bool { return isKind(f.GetError()) })
	if m.GetStatus() != pb.Sync_FAILED && m.GetStatus() != pb.Sync_INCOMPLETE {
		return false
	}
	return isKind(m.GetError()) || lostFiles
}

// Failure returns an error if the node in this process has failed.
func (s *Session) Failure(ctx context.Context) error {
	_, err := s.node.current(ctx)
	return err
}
