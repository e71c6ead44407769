package submit

import (
	"context"
	"fmt"
	"io"
	"slices"

	"godwit/cmd/godwit/progress"
)

// maxSavedRest is the largest rest of a paced list that is recorded after an interruption. More would take too long.
const maxSavedRest = 5000

// stop ends the work of an interrupted command. The outcomes in rest have no transfers yet.
func (l *listRun) stop(ctx context.Context, rest []*outcome) {
	if l.session.Embedded() {
		l.session.Halt(unfinishedIDs(l.results.kept())...)
		return
	}
	for chunk := range slices.Chunk(rest, watchedChunkSize) { // a server continues the whole list
		l.submit(ctx, chunk)
	}
}

// saveRest records requests as paused transfers without starting them, so that resuming all transfers completes the list.
func (l *listRun) saveRest(ctx context.Context, rest []*outcome, note func(string)) {
	if len(rest) == 0 || !l.session.Embedded() {
		return
	}
	asksSources := l.acquirer.onlyNewer || l.acquirer.continueFile
	if asksSources || (len(rest) > maxSavedRest && l.isPaced(rest[0].want)) {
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
