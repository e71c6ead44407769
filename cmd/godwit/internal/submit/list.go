package submit

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/client"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
)

const (
	chunkSize = 1000 // maximum number of transfers that one API call can create
	// watchedChunkSize is the batch size for transfers that the command watches. It is smaller than chunkSize because
	// each new watch must load every transfer in the batch that has already started.
	watchedChunkSize = 256
)

// maxHints limits the number of finished transfers that are kept in memory in order to print a hint.
const maxHints = 1000

// RunAll runs a list of transfers concurrently. It clears the slice so that finished requests can be garbage collected.
func (r *Runner) RunAll(ctx context.Context, s *session.Session, all []*Request) error {
	paced, err := r.isPaced(all, s.Embedded(), config.OwnMemory())
	if err != nil {
		return err
	}
	continued := unfinishedRun(ctx, s, all)
	r.pinCommits(ctx, s, all, continued != "")
	log, err := r.openLog()
	if err != nil {
		return err
	}
	ordered := r.entersQueue(ctx, s, all)
	results := newResults(all)
	clear(all)
	started := time.Now()
	display := progress.NewListDisplay(r.App, r.Quiet, len(all))
	l := &listRun{
		session:   s,
		results:   results,
		log:       log,
		mayRevise: r.Revise != nil,
		printsIDs: r.outlivesCommand(),
		display:   display,
		completed: r.fileLister(display),
		ensurer:   r.newEnsurer(s, display.Note),
		id:        cmp.Or(continued, newRun()),
		wait:      !r.outlivesCommand(),
		paced:     paced,
		ordered:   ordered,
		reported:  r.isReported,
		backlog:   newBacklog(),
		brief:     len(all) > progress.ManyTransfers && !r.Verbose && !r.App.Structured(),
	}
	l.ensurer.outage = new(sharedOutage)
	l.abandonedBatch = new(atomic.Bool)
	switch {
	case results.isSingle():
		log.printLine = func(string) {}
	case !r.Quiet.Quiet:
		log.printLine = display.Note
	}
	l.settleAll(results.kept())
	rest := r.runRounds(ctx, l)
	kept := results.kept()
	l.revise(ctx, kept, r.Revise)
	if ctx.Err() != nil {
		l.stop(ctx, kept, rest)
		l.refresh(ctx, kept)
	} else {
		l.pauseGivenUp(kept)
	}
	l.settleAll(kept)
	display.Close()
	kept = results.kept()
	for _, o := range kept {
		if !o.done && ctx.Err() == nil {
			r.AwaitWebhook(ctx, s, o.last)
		}
	}
	left := pb.Transfer_QUEUED
	if s.Embedded() {
		left = pb.Transfer_PAUSED
	}
	logErr := log.close(kept, left, context.Cause(ctx))
	err = r.report(ctx, s, results, kept, time.Since(started))
	if ctx.Err() != nil {
		l.saveRest(ctx, rest, r.note)
		r.printHowToContinue(s, kept, context.Cause(ctx))
	}
	return cmp.Or(logErr, err)
}

// runRounds runs all transfers in the list. If it is interrupted, it returns the entries that can be submitted later.
func (r *Runner) runRounds(ctx context.Context, l *listRun) (rest []*outcome) {
	if ctx.Err() != nil {
		return nil
	}
	if r.InOrder {
		l.runInOrder(ctx, l.results.unsubmitted())
		return nil
	}
	var late sync.WaitGroup
	defer late.Wait()
	rounds := linksFirst(l.runWhenNamed(ctx, &late, l.results.unsubmitted()))
	for i, round := range rounds {
		if ctx.Err() != nil {
			return nil
		}
		if r.Detached() && l.session.Embedded() && i < len(rounds)-1 {
			l.runBeforeLeaving(ctx, round)
			continue
		}
		l.run(ctx, round)
	}
	late.Wait()
	return l.results.unsubmitted()
}

// isReported reports whether the full state of t is needed for the final report.
func (r *Runner) isReported(t *pb.Transfer) bool {
	if r.App.Structured() || !isRoutine(t) {
		return true
	}
	hasHint := r.Hint != nil && r.Hint(t) != ""
	return hasHint && r.hints.Add(1) <= maxHints
}

// listRun submits and follows many transfers.
type listRun struct {
	// completed is called once for each watched transfer that completes.
	completed func(*pb.Transfer)
	// reported reports whether a transfer must be kept in memory for the final report.
	reported func(*pb.Transfer) bool
	results  *results
	log      *resultLog
	backlog  *backlog
	session  *session.Session
	display  progress.Display
	ensurer  *ensurer
	// id identifies the run; see [unfinishedRun].
	id    string
	wait  bool
	paced bool
	// ordered is true if transfers must be created one at a time, in list order.
	ordered   bool
	mayRevise bool // whether rejected transfers may be retried with a modified request
	printsIDs bool // whether all IDs are printed at the end
	// brief saves memory by only counting successful transfers instead of keeping their details.
	brief bool
	// abandonedBatch is set if an interrupt ended a call that may have created transfers.
	abandonedBatch *atomic.Bool
}

func (l *listRun) runInOrder(ctx context.Context, all []*outcome) {
	for i := 0; i < len(all) && ctx.Err() == nil; i++ {
		l.run(ctx, all[i:i+1])
	}
}

// runBeforeLeaving runs one round of transfers and waits for it even if --detach is set. This ensures that symlinks
// have been moved before a later round moves their targets.
func (l *listRun) runBeforeLeaving(ctx context.Context, round []*outcome) {
	l.wait = true
	l.run(ctx, round)
	l.wait = false
}

// revise gives requests that the remote server rejected a second chance, for example with newly received cookies. It
// calls change on each one, and runs it again if change returns true.
func (l *listRun) revise(ctx context.Context, all []*outcome, change func(*pb.Transfer) bool) {
	l.mayRevise = false
	for _, o := range all {
		if change == nil || ctx.Err() != nil || !o.refused() {
			continue
		}
		if want := o.want.Message(); change(want) {
			revised := new(Packer).Pack(want)
			revised.Line = o.want.Line
			revised.Notes = o.want.Notes
			*o = outcome{want: revised, index: o.index, state: notBegun}
			l.run(ctx, []*outcome{o}) // pass a copy, since run clears its argument
		}
	}
}

// run submits and watches transfers in chunks. It clears the slice so that finished entries can be garbage collected.
func (l *listRun) run(ctx context.Context, all []*outcome) {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	for chunk := range l.chunks(ctx, all) {
		if ctx.Err() != nil {
			return
		}
		l.submit(ctx, chunk)
		var open []*outcome
		for _, o := range chunk {
			if l.wait && o.err == nil && !o.done {
				open = append(open, o)
			} else {
				l.backlog.remove(o)
			}
		}
		clear(chunk)
		watchers.Go(func() {
			defer l.backlog.finish(open)
			if len(open) > 0 {
				l.follow(ctx, open)
			}
		})
	}
}

// submit finds or creates the transfers in a chunk, and logs those that are already done or have failed.
func (l *listRun) submit(ctx context.Context, chunk []*outcome) {
	l.ensureAll(ctx, chunk)
	for _, o := range chunk {
		if o.err != nil || o.done {
			l.settle(o)
		}
	}
}

// message returns the request for an entry.
func (l *listRun) message(o *outcome) *pb.Transfer {
	want := o.want.Message()
	if o.want.isDownload() {
		want.ListRun = &l.id
	}
	return want
}

// ensureAll sends the entries of a chunk in one call. Those that must be sent again are then sent one by one.
func (l *listRun) ensureAll(ctx context.Context, chunk []*outcome) {
	var g errgroup.Group
	g.SetLimit(session.MaxCalls)
	if l.ordered {
		g.SetLimit(1)
	} else {
		chunk = l.ensureBatch(ctx, chunk)
	}
	for _, o := range chunk {
		// After an interrupt, do not query any more sources or start any more downloads.
		if ctx.Err() != nil && l.session.Embedded() && l.ensurer.options.GetStart() {
			break
		}
		g.Go(func() error {
			found, err := l.ensurer.ensure(ctx, l.message(o))
			l.record(o, found, err)
			return nil // one failure does not stop the others
		})
	}
	_ = g.Wait() // the goroutines never return an error
}

// ensureBatch sends entries in one call, and returns those that must be sent again.
func (l *listRun) ensureBatch(ctx context.Context, chunk []*outcome) (again []*outcome) {
	ctx, cancel := withGrace(ctx, callGrace)
	defer cancel()
	q := l.ensurer
	req := &pb.EnsureTransfersRequest{Options: q.options, Brief: l.brief}
	for _, o := range chunk {
		req.Transfers = append(req.Transfers, q.prepare(l.message(o)))
	}
	results, err := l.session.EnsureMany(ctx, req) // an error recurs for each entry
	if err != nil && ctx.Err() != nil {
		l.abandonedBatch.Store(true)
	}
	for i, result := range results {
		err := client.ErrorOfResult(result)
		if e, ok := errors.AsType[*client.Error](err); ok && q.retriesAfter(e) {
			again = append(again, chunk[i])
			continue
		}
		found, err := q.accept(ctx, req.Transfers[i], result, err)
		l.record(chunk[i], found, err)
	}
	return append(again, chunk[len(results):]...)
}

// record stores the node's response for an entry, or its error.
func (l *listRun) record(o *outcome, found *pb.EnsureTransferResponse, err error) {
	o.activate()
	o.err = err
	if err == nil {
		o.done = isCurrent(found)
		l.begin(o, found.GetTransfer())
	}
}

// begin records the initial state of a transfer that was found or created.
func (l *listRun) begin(o *outcome, t *pb.Transfer) {
	o.update(t)
	o.id = t.GetId()
	o.resumed = t.GetProgress().GetBytesDone()
	o.limit = l.ensurer.newWaitLimit(o.want.Options, t)
	if o.done || o.status != pb.Transfer_COMPLETED { // otherwise follow displays it later
		l.display.Show(t)
	}
	l.trim(o)
}

// trim discards a transfer's last state unless it is needed for the report.
func (l *listRun) trim(o *outcome) {
	if o.err == nil && !l.reported(o.last) {
		o.last = nil
	}
}

// follow watches transfers until all have finished, and records their results.
func (l *listRun) follow(ctx context.Context, all []*outcome) {
	incomplete := make(map[string]*outcome, len(all))
	for _, o := range all {
		incomplete[o.id] = o
	}
	for t, err := range l.watch(ctx, all) {
		if err != nil {
			failUnfinished(all, err)
			return
		}
		if o := incomplete[t.GetId()]; o != nil {
			l.observe(o, t)
			if session.WouldHaveFailed(t) && o.want.Options.GetRetryFor().AsDuration() == 0 {
				o.err = TransferResult(t).Err
			}
			o.err = cmp.Or(o.err, o.limit.check(t))
			if o.ended() {
				delete(incomplete, o.id)
				l.backlog.remove(o)
				l.end(o, t)
			}
			l.display.Show(t)
		}
		if len(incomplete) == 0 { // the watch would otherwise block on transfers that keep retrying
			return
		}
	}
}

// end handles the final state of a watched transfer.
func (l *listRun) end(o *outcome, t *pb.Transfer) {
	if o.failure() == nil {
		l.completed(t)
	}
	l.settle(o)
}

// settle logs the result of a finished transfer and releases its memory.
func (l *listRun) settle(o *outcome) {
	if o.logged || !o.ended() {
		return
	}
	if o.failure() != nil && !o.printed {
		o.printed = true
		l.log.printFailure(o)
	}
	if l.mayRevise && o.refused() {
		return
	}
	o.logged = true
	l.log.add(o)
	if l.brief && o.failure() != nil && o.last.GetWebhook() == nil {
		o.err = o.failure()
		o.last = nil
	}
	if !l.printsIDs {
		l.results.release(o)
	}
}

func (l *listRun) settleAll(all []*outcome) {
	for _, o := range all {
		l.settle(o)
	}
}

func (l *listRun) watch(ctx context.Context, all []*outcome) iter.Seq2[*pb.Transfer, error] {
	req := &pb.WatchTransfersRequest{Ids: make([]string, len(all)), SkipQueued: true, Brief: l.brief}
	for i, o := range all {
		req.Ids[i] = o.id
		if o.status != pb.Transfer_QUEUED {
			req.SkipQueued = false
		}
	}
	return l.session.Resuming(ctx, l.session.WatchWith(ctx, req))
}

// observe records a state update received from a watch.
func (l *listRun) observe(o *outcome, t *pb.Transfer) {
	o.why = lastReason(o.why, o.last, t)
	o.update(t)
	if o.why == "" {
		l.trim(o)
	}
}

func failUnfinished(all []*outcome, err error) {
	for _, o := range all {
		if o.unfinished() {
			o.err = err
		}
	}
}
