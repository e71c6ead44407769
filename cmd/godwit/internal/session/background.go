package session

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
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

// Role says what a command without a server does about background work that has lost its background worker.
type Role int

const (
	// Looks is for commands that start nothing.
	Looks Role = iota
	// Ends is for commands that may end work. They let the --then command of that work run.
	Ends
	// Works is for commands that do work. They also resume what a crash or a reboot has interrupted.
	Works
	// Resumes is like Works, but also resumes what a signal has stopped.
	Resumes
)

// settleTimeout bounds the search for ended background work when a command exits.
const settleTimeout = 5 * time.Second

// backgroundWork connects a session to the background work of its data folder.
type backgroundWork struct {
	app      *cli.App
	folder   background.Folder
	launcher background.Launcher
	role     Role
	// quiet means that the user wants no notes.
	quiet bool

	// handover and work are nil unless the command has --detach.
	handover *background.Handover
	work     *background.Work
	// unfinished reports that some of the work has not ended yet.
	unfinished bool

	// detached has the transfers that tickets named when it was first needed.
	detached     map[string]bool
	readDetached sync.Once
}

func newBackgroundWork(a *cli.App, t *Target, dataDir string) *backgroundWork {
	program, _ := os.Executable() // without it, the start of a background worker fails
	return &backgroundWork{
		app:      a,
		folder:   background.Folder{DataDir: dataDir},
		launcher: background.Launcher{Program: program},
		role:     t.Role,
		quiet:    t.Quiet || a.Format == cli.JSON,
	}
}

// openHandover prepares a command with --detach.
func (b *backgroundWork) openHandover(ctx context.Context, d *Detach, cfg node.EmbedConfig) (err error) {
	b.work = &background.Work{Ticket: background.Ticket{Then: d.then, Notify: !b.quiet && onDesktop(b.app)}}
	b.work.NotAsked = map[string]bool{}
	if d.then != "" {
		if b.work.Dir, err = os.Getwd(); err != nil {
			return cli.Usagef("--then: cannot determine current folder: %v", err)
		}
		if !utf8.ValidString(b.work.Dir + d.then) {
			return cli.Usagef("--then requires the command and current folder to be valid UTF-8")
		}
	}
	// If the output goes to a program such as head, SIGPIPE would end this process before it has written the ticket.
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

// folderError describes a failure to use the data folder for background work.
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

// attach connects to the node of the data folder. A background worker that it starts gets the chance to run that node.
func (b *backgroundWork) attach(ctx context.Context, cfg node.EmbedConfig) (*node.Attachment, error) {
	if b.handover == nil {
		resumed := b.resume(ctx)
		cfg.LeaveToBackgroundWorker = func(context.Context) (bool, error) { return resumed.Running(), nil }
		return node.Attach(ctx, cfg)
	}
	// The background worker of this command starts first, because it takes over the tickets of its predecessor.
	at, err := b.handover.Attach(ctx, cfg)
	if err == nil {
		b.resume(ctx)
	}
	return at, err
}

// resume resumes the background work that a crash or a reboot has interrupted, if the role of the command allows that.
func (b *backgroundWork) resume(ctx context.Context) background.ResumeResult {
	if b.role < Works {
		return background.ResumeResult{}
	}
	resumed, err := b.folder.Resume(ctx, b.launcher, func(t *background.Ticket) bool { return t.Resumable(ctx, b.role == Resumes) })
	if err != nil && ctx.Err() == nil {
		b.app.Warn("failed to resume some background jobs: " + err.Error())
	}
	if len(resumed.Tickets) > 0 {
		b.note("Resuming interrupted jobs in the background. To check progress: " + b.statusCommand())
	}
	return resumed
}

// close lets the background worker of a command with --detach exit.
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

func (b *backgroundWork) statusCommand() string {
	if b.app.Given("data-dir") {
		return cli.QuoteAll([]string{"godwit", "status", "--data-dir", b.folder.DataDir})
	}
	return "godwit status"
}

// Keep sends a transfer to the background if the command has --detach and no server. Its places are taken from want.
// It is not safe for concurrent use.
func (s *Session) Keep(id string, status pb.Transfer_Status, want *pb.Transfer) {
	if b := s.background; b != nil && b.work != nil {
		b.work.AddTransfer(id, want)
		b.unfinished = b.unfinished || status != pb.Transfer_COMPLETED
	}
}

// KeepNotAsked records for the command of --then that the server of a completed transfer was not asked for changes.
func (s *Session) KeepNotAsked(id string) {
	if b := s.background; b != nil && b.work != nil && b.work.Then != "" {
		b.work.NotAsked[id] = true
	}
}

// KeepSync is like Keep for the run of m.
func (s *Session) KeepSync(m *pb.Sync, kind background.RunKind) {
	if b := s.background; b != nil && b.work != nil {
		b.work.AddSync(m, kind)
		b.unfinished = true
	}
}

// commit writes the ticket of a command with --detach. The argument failed is the error of the command so far.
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
	b.note("Continuing in the background. To check progress: " + b.statusCommand())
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

// pauseWork stops work that has got no ticket. Otherwise it would run for as long as the background worker has other work.
func (s *Session) pauseWork(ctx context.Context, t *background.Ticket) {
	s.PauseAll(t.Transfers...)
	for _, run := range t.Syncs {
		s.PauseInterrupted(ctx, run.Name)
	}
}

// BackgroundFolder returns the background work of the data folder. A session with servers has none.
func (s *Session) BackgroundFolder() (_ background.Folder, ok bool) {
	if s.background == nil {
		return background.Folder{}, false
	}
	return s.background.folder, true
}

// Followed is the work that background workers follow. The end of a command does not stop it.
type Followed struct{ Transfers, Syncs map[string]bool }

// InBackground returns the work that runs in the background of the data folder at present.
func (s *Session) InBackground() Followed {
	f := Followed{Transfers: map[string]bool{}, Syncs: map[string]bool{}}
	if s.background == nil {
		return f
	}
	tickets, _ := s.background.folder.Followed() // no background worker follows a ticket that cannot be read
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

// WasDetached reports whether a transfer belongs to background work, even if that is interrupted or paused. It reads the
// tickets only once, because a list asks for each of its files.
func (s *Session) WasDetached(id string) bool {
	b := s.background
	if b == nil {
		return false
	}
	b.readDetached.Do(func() {
		// A ticket that cannot be read has no work. One that is resumed between these calls is seen by at least one.
		idle, _ := b.folder.Idle()
		followed, _ := b.folder.Followed()
		b.detached = map[string]bool{}
		for _, t := range slices.Concat(idle, followed) {
			for _, id := range t.Transfers {
				b.detached[id] = b.detached[id] || t.Owner != background.Failed
			}
		}
	})
	return b.detached[id]
}

// keepPaused records that a user has interrupted work. If that work has been in the background before, and its
// background worker has died, the next login would otherwise resume it.
func (s *Session) keepPaused(transfers []string, syncName string) {
	if s.background == nil {
		return
	}
	if err := s.background.folder.Pause(transfers, syncName); err != nil {
		s.background.app.Warn("failed to pause background job, so it may resume: " + err.Error())
	}
}

// ResumeBackground resumes background work whose background worker has died since the command has started, and returns [Session.InBackground].
func (s *Session) ResumeBackground(ctx context.Context) Followed {
	if s.background != nil {
		s.background.resume(ctx)
	}
	return s.InBackground()
}

// Settle finishes the idle tickets whose work has ended without their background worker, for example because a user has paused it,
// and then resumed it in the foreground.
func (s *Session) Settle(ctx context.Context) {
	b := s.background
	if b == nil || b.role == Looks || ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	// Errors are not reported: the next command tries again, and resume has warned of a damaged ticket.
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

// HasEnded reports whether all work of a ticket is known to have ended, or to be deleted.
func (s *Session) HasEnded(ctx context.Context, t *background.Ticket) bool {
	for _, id := range slices.Backward(t.Transfers) { // the last ones end last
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
		if (err != nil || client.SyncActive(m)) && client.CodeOf(err) != string(errcode.SyncNotFound) {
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

// TransferFailed reports whether a transfer has failed with an error of some kind.
func TransferFailed(t *pb.Transfer, isKind func(*pb.Error) bool) bool {
	return t.GetStatus() == pb.Transfer_FAILED && isKind(t.GetError())
}

// SyncFailed reports whether a run, or any of its files, has failed with an error of some kind.
func SyncFailed(m *pb.Sync, isKind func(*pb.Error) bool) bool {
	lostFiles := slices.ContainsFunc(m.GetFailures(), func(f *pb.SyncFailure) bool { return isKind(f.GetError()) })
	return (m.GetStatus() == pb.Sync_FAILED || m.GetStatus() == pb.Sync_INCOMPLETE) && (isKind(m.GetError()) || lostFiles)
}

// Guests returns how many other commands use the node in this process. If the process that ran the node has
// ended, it first attaches again.
func (s *Session) Guests(ctx context.Context) (int, error) {
	at, err := s.node.current(ctx)
	if err != nil {
		return 0, err
	}
	return at.Guests(), nil
}
