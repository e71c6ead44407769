package submit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/client"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// maxSavedRest is the maximum number of remaining list entries to save after an interrupt. More would take too long.
const maxSavedRest = 5000

// stop handles an interrupt by pausing local transfers or, with a server, submitting the rest of the list.
func (l *listRun) stop(ctx context.Context, all, rest []*outcome) {
	if l.session.Embedded() {
		ids := unfinishedIDs(all)
		if l.abandonedBatch.Load() {
			ids = append(ids, l.listUnfinished(ctx, ids)...)
		}
		l.session.Halt(ids...)
		return
	}
	if len(rest) > watchedChunkSize {
		l.display.Note(fmt.Sprintf("Submitting the remaining %d files to the server. Interrupt again to skip them.", len(rest)))
	}
	l.ensurer.options.Detached = true // the server completes the list on its own
	for chunk := range slices.Chunk(rest, watchedChunkSize) {
		l.submit(context.WithoutCancel(ctx), chunk)
	}
}

// listUnfinished asks the node for the unfinished transfers of this run that are not among known, oldest first.
func (l *listRun) listUnfinished(ctx context.Context, known []string) (ids []string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), refreshTimeout)
	defer cancel()
	for t := range unfinishedDownloads(ctx, l.session) {
		if t.GetListRun() == l.id && t.GetStatus() != pb.Transfer_FAILED && !slices.Contains(known, t.GetId()) {
			ids = append(ids, t.GetId())
		}
	}
	slices.Reverse(ids)
	return ids
}

// pauseGivenUp pauses the local transfers that exceeded their [waitLimit].
func (l *listRun) pauseGivenUp(all []*outcome) {
	var ids []string
	for _, o := range all {
		if errors.Is(o.err, errGaveUp) {
			ids = append(ids, o.id)
		}
	}
	if len(ids) > 0 {
		l.session.PauseAll(ids...)
	}
}

// refreshTimeout limits the time spent refreshing transfer states after an interrupt.
const refreshTimeout = 3 * time.Second

// refresh fetches the current state of unfinished transfers, since watch updates may lag behind.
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
			if t, _ := l.session.Get(ctx, o.id); client.Terminal(t.GetStatus()) {
				o.err = nil
				o.update(t)
			}
			return nil
		})
	}
	_ = g.Wait() // the goroutines never return an error
}

// saveRest saves the remaining requests as paused transfers, so that resuming all transfers completes the list.
func (l *listRun) saveRest(ctx context.Context, rest []*outcome, note func(string)) {
	if len(rest) == 0 || !l.session.Embedded() {
		return
	}
	asksSources := l.ensurer.options.GetIfNewer() || l.ensurer.options.GetContinueFile()
	if asksSources || (len(rest) > maxSavedRest && l.paced && rest[0].want.mayWait()) {
		note(fmt.Sprintf("%d files in the list were not started. To transfer them, run the same command again.", len(rest)))
		return
	}
	note("Saving the rest of the list. If you interrupt again, you will need to rerun the same command.")
	l.display = &progress.Silent{Notes: io.Discard, Errors: io.Discard}
	pauses := l.ensurer.options.GetStart()
	l.ensurer.options.Start = new(false)
	for chunk := range slices.Chunk(rest, watchedChunkSize) {
		if chunk[0].want.isDownload() {
			l.saveNew(context.WithoutCancel(ctx), chunk)
		} else {
			l.ensureAll(ctx, chunk)
		}
		if pauses {
			l.session.PauseNow(unfinishedIDs(chunk)...)
		}
	}
}

// saveNew creates the downloads whose destinations have no transfer yet. Deciding about the others could mean waiting for
// their sources, so they are left to the next command.
func (l *listRun) saveNew(ctx context.Context, chunk []*outcome) {
	req := &pb.CreateTransfersRequest{Start: new(false), NewDestinations: true, Brief: l.brief}
	for _, o := range chunk {
		want := l.message(o)
		want.AutoName = nil // new destinations need no name check
		req.Transfers = append(req.Transfers, want)
	}
	results, _ := l.session.CreateMany(ctx, req) // the next command creates those that are missing
	for i, result := range results {
		if t := result.GetTransfer(); t != nil && !client.Terminal(t.GetStatus()) {
			l.record(chunk[i], &pb.EnsureTransferResponse{Transfer: t}, nil)
		}
	}
}
