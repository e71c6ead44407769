package submit

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/client"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
)

// maxSavedRest is the largest rest of a paced list that is recorded after an interruption. More would take too long.
const maxSavedRest = 5000

// stop ends the work of an interrupted command. The outcomes in rest have no transfers yet.
func (l *listRun) stop(ctx context.Context, all, rest []*outcome) {
	if l.session.Embedded() {
		l.session.Halt(unfinishedIDs(all)...)
		return
	}
	if len(rest) > watchedChunkSize {
		l.display.Note(fmt.Sprintf("Sending the other %d files to the server, which continues the list. Interrupt again to leave them out.", len(rest)))
	}
	for chunk := range slices.Chunk(rest, watchedChunkSize) { // a server continues the whole list
		l.submit(ctx, chunk)
	}
}

// refreshTimeout is how long an interrupted command looks for transfers that have ended unseen.
const refreshTimeout = 3 * time.Second

// refresh reads the states of unfinished transfers once more, because the watches lag behind.
func (l *listRun) refresh(ctx context.Context, all []*outcome) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), refreshTimeout)
	defer cancel()
	var g errgroup.Group
	g.SetLimit(session.MaxCalls)
	for _, o := range all {
		if !o.unfinished() || o.logged || ctx.Err() != nil {
			continue
		}
		g.Go(func() error {
			path := localFile(l.session, o.want.Message())
			if _, err := os.Lstat(path); path != "" && err != nil {
				return nil
			}
			if t, _ := l.session.Get(ctx, o.id); client.Terminal(t.GetStatus()) && !keptWhatExisted(t) {
				o.err = nil
				o.update(t)
			}
			return nil
		})
	}
	_ = g.Wait() // the functions return no errors
}

// saveRest records requests as paused transfers without starting them, so that resuming all transfers completes the list.
func (l *listRun) saveRest(ctx context.Context, rest []*outcome, note func(string)) {
	if len(rest) == 0 || !l.session.Embedded() {
		return
	}
	asksSources := l.acquirer.onlyNewer || l.acquirer.continueFile
	if asksSources || (len(rest) > maxSavedRest && l.paced && rest[0].want.mayWait()) {
		note(fmt.Sprintf("The list has %d more files, which only the same command resumes.", len(rest)))
		return
	}
	note("Saving the rest of the list. If you interrupt that too, only the same command resumes it.")
	l.display = &progress.Silent{Notes: io.Discard, Errors: io.Discard}
	pauses := l.acquirer.start
	l.acquirer.start = false
	for chunk := range slices.Chunk(rest, watchedChunkSize) {
		if chunk[0].want.isDownload() {
			l.createNew(context.WithoutCancel(ctx), chunk) // a look at earlier downloads might send requests
		} else {
			l.acquireAll(ctx, chunk)
		}
		if pauses {
			l.session.PauseNow(unfinishedIDs(chunk)...)
		}
	}
}
