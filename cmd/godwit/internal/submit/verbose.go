package submit

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// VerboseUsage is the help text for --verbose.
const VerboseUsage = "print a line for each file that is copied, deleted or removed"

// changesPoll is the minimum interval between polls for changed files while a sync is running.
const changesPoll = 250 * time.Millisecond

// maxEarlyRemovals limits how many removed source files are printed while the sync is running. The rest are printed at the end.
const maxEarlyRemovals = 100_000

// fileOutput returns the writer for --verbose output. This is standard error if the output format is JSON or YAML.
func (r *Runner) fileOutput() io.Writer {
	if r.App.Structured() {
		return r.App.Stderr
	}
	return r.App.Stdout
}

// fileLister returns a function that prints a completed transfer. The function is safe for concurrent use.
func (r *Runner) fileLister(display progress.Display) func(*pb.Transfer) {
	var mu sync.Mutex
	return func(t *pb.Transfer) {
		if !r.Verbose || t.GetSkipped() {
			return
		}
		line := progress.Verb(t) + " " + progress.Source(t) + " to " + progress.Destination(t)
		if !r.Quiet.Quiet && cli.IsTerminal(r.fileOutput()) && cli.IsTerminal(r.App.Stderr) {
			display.Note(line) // print above the progress bars
			return
		}
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(r.fileOutput(), line)
	}
}

// changeLister prints each file that a sync copies or deletes, while the sync is running. Each file is printed only once.
type changeLister struct {
	*Runner
	session *session.Session
	display *progress.Sync
	polled  time.Time
	// run is the run number, or 0 if not yet known.
	run int32

	lastCopy string          // last copied path that was printed
	later    map[string]bool // earlier paths to check again, because they failed or were still changing
	gone     int32           // number of deleted files printed so far
	lastGone string          // last deleted path in sort order
	removed  map[string]bool // removed source files already printed, which may arrive out of order
}

func (r *Runner) newChangeLister(s *session.Session, display *progress.Sync, run int32) *changeLister {
	return &changeLister{Runner: r, session: s, display: display, run: run, later: map[string]bool{}, removed: map[string]bool{}}
}

func (l *changeLister) update(ctx context.Context, m *pb.Sync) {
	if l.Verbose && l.run != 0 && l.run != m.GetRun() { // the run was replaced by another
		ended := proto.CloneOf(m)
		ended.Run = l.run
		l.printAfter(ctx, ended, "")
		*l = *l.newChangeLister(l.session, l.display, 0)
	}
	l.run = m.GetRun()
	gone := m.GetCounts().GetDeleted() + min(m.GetCounts().GetRemoved(), maxEarlyRemovals)
	switch {
	case !l.Verbose || m.GetDryRun() || m.GetRunTime() == nil:
	case !client.SyncActive(m):
		l.display.Close()
		l.printAfter(ctx, m, "")
	case time.Since(l.polled) < changesPoll:
	case gone > l.gone:
		l.printAfter(ctx, m, l.lastGone)
	case m.GetProgress().GetFilesDone() > 0:
		l.printAfter(ctx, m, max(l.lastCopy, l.lastGone))
	}
}

// printAfter prints any new changes whose paths sort after the given path.
func (l *changeLister) printAfter(ctx context.Context, m *pb.Sync, after string) {
	defer func() { l.polled = time.Now() }()
	active := client.SyncActive(m)
	for e, err := range l.session.SyncChanges(ctx, m.GetName(), m.GetRun(), after) {
		if err != nil {
			if !active { // this was the last poll
				l.App.Warn("failed to list all changed files: " + cli.Describe(err).GetMessage())
			}
			return
		}
		if l.takeCopy(e) || l.takeDeletion(e) {
			l.print(cli.Lowered(e.GetOutcome()), e)
		}
		if l.takeRemoval(e, active) {
			l.print(removalWord(m), e)
		}
	}
}

// takeCopy reports whether e is a copied file that has not been printed yet, and marks it as printed.
func (l *changeLister) takeCopy(e *pb.SyncEntry) bool {
	path := exactPath(e)
	switch {
	case path <= l.lastCopy && !l.later[path]:
	case isCopy(e):
		delete(l.later, path)
		l.lastCopy = max(l.lastCopy, path)
		return true
	case e.GetOutcome() == pb.SyncEntry_FAILED, e.GetOutcome() == pb.SyncEntry_UNSTABLE:
		l.later[path] = true
	}
	return false
}

// takeDeletion is like takeCopy for files deleted from the destination.
func (l *changeLister) takeDeletion(e *pb.SyncEntry) bool {
	path := exactPath(e)
	if e.GetOutcome() != pb.SyncEntry_DELETED || e.GetPending() || path <= l.lastGone {
		return false
	}
	l.noteGone(path)
	return true
}

// takeRemoval reports whether e is a removed source file that has not been printed yet, and marks it as printed.
func (l *changeLister) takeRemoval(e *pb.SyncEntry, active bool) bool {
	path := exactPath(e)
	if !e.GetSourceRemoved() || l.removed[path] {
		return false
	}
	if len(l.removed) == maxEarlyRemovals {
		return !active
	}
	l.removed[path] = true
	l.noteGone(path)
	return true
}

func (l *changeLister) noteGone(path string) {
	l.gone++
	l.lastGone = max(l.lastGone, path)
}

func removalWord(m *pb.Sync) string {
	if m.GetArchiveDir() != "" {
		return "archived"
	}
	return "removed"
}

func (l *changeLister) print(word string, e *pb.SyncEntry) {
	l.display.Close()
	fmt.Fprintf(l.fileOutput(), "%-9s  %12d  %s\n", word, e.GetSize(), cli.ShownPath(exactPath(e)))
}

func exactPath(e *pb.SyncEntry) string { return cmp.Or(string(e.GetRawPath()), e.GetPath()) }

func isCopy(e *pb.SyncEntry) bool {
	copies := []pb.SyncEntry_Outcome{pb.SyncEntry_NEW, pb.SyncEntry_CHANGED, pb.SyncEntry_REPAIRED}
	return !e.GetPending() && slices.Contains(copies, e.GetOutcome())
}
