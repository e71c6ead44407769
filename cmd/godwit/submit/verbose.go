package submit

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
)

// VerboseUsage is the help of --verbose.
const VerboseUsage = "print a line for each file that is copied, deleted or removed"

// changesPoll is the shortest time between two requests for the files of an unfinished run.
const changesPoll = 250 * time.Millisecond

// fileOutput returns where --verbose writes. Standard output may be needed for one JSON or YAML document.
func (r *Runner) fileOutput() io.Writer {
	if r.App.Structured() {
		return r.App.Stderr
	}
	return r.App.Stdout
}

// fileLister returns the function that prints a completed transfer of a list. It is safe for concurrent use.
func (r *Runner) fileLister(display progress.Display) func(*pb.Transfer) {
	var mu sync.Mutex
	return func(t *pb.Transfer) {
		if !r.Verbose || t.GetSkipped() {
			return
		}
		line := progress.Verb(t) + " " + progress.Source(t) + " to " + progress.Destination(t)
		if !r.Quiet.Quiet && cli.IsTerminal(r.fileOutput()) && cli.IsTerminal(r.App.Stderr) {
			display.Note(line) // above the bars
			return
		}
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintln(r.fileOutput(), line)
	}
}

// changeLister prints the files of one run of a sync: the copies as their batches end, and deletions and
// removals, which are the last steps, when the run has ended.
type changeLister struct {
	*Runner
	session *session.Session
	display *progress.Sync

	// after is the last path that was read during the run. The copies up to it are printed, except for those in
	// later, which had failed or were unstable then.
	after  string
	later  map[string]bool
	polled time.Time
}

func (l *changeLister) update(ctx context.Context, m *pb.Sync) {
	switch {
	case !l.Verbose || m.GetDryRun() || m.GetRunTime() == nil:
	case !client.SyncActive(m):
		l.display.Close()
		l.printRest(ctx, m)
	case m.GetProgress().GetFilesDone() > 0 && time.Since(l.polled) >= changesPoll:
		l.printCopies(ctx, m)
		l.polled = time.Now()
	}
}

func (l *changeLister) printCopies(ctx context.Context, m *pb.Sync) {
	clearProgress := sync.OnceFunc(l.display.Close)
	for e, err := range l.session.SyncChanges(ctx, m.GetName(), m.GetRun(), l.after) {
		if err != nil { // printRest makes up for it
			return
		}
		path := exactPath(e)
		switch {
		case path <= l.after:
		case isCopy(e):
			clearProgress()
			l.print(cli.Lowered(e.GetOutcome()), e)
			l.after = path
		case e.GetOutcome() == pb.SyncEntry_FAILED, e.GetOutcome() == pb.SyncEntry_UNSTABLE:
			l.later[path] = true
		}
	}
}

func (l *changeLister) printRest(ctx context.Context, m *pb.Sync) {
	removed := "removed"
	if m.GetArchiveDir() != "" {
		removed = "archived"
	}
	for e, err := range l.session.SyncChanges(ctx, m.GetName(), m.GetRun(), "") {
		if err != nil {
			l.App.Warn("the list of files is incomplete: " + cli.Describe(err).GetMessage())
			return
		}
		path := exactPath(e)
		deleted := e.GetOutcome() == pb.SyncEntry_DELETED && !e.GetPending()
		if deleted || (isCopy(e) && (path > l.after || l.later[path])) {
			l.print(cli.Lowered(e.GetOutcome()), e)
		}
		if e.GetSourceRemoved() {
			l.print(removed, e)
		}
	}
}

func (l *changeLister) print(word string, e *pb.SyncEntry) {
	fmt.Fprintf(l.fileOutput(), "%-9s  %12d  %s\n", word, e.GetSize(), cli.ShownPath(exactPath(e)))
}

func exactPath(e *pb.SyncEntry) string { return cmp.Or(string(e.GetRawPath()), e.GetPath()) }

func isCopy(e *pb.SyncEntry) bool {
	outcome := e.GetOutcome()
	return !e.GetPending() && (outcome == pb.SyncEntry_NEW || outcome == pb.SyncEntry_CHANGED || outcome == pb.SyncEntry_REPAIRED)
}
