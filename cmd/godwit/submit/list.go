package submit

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/progress"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
)

// chunkSize is how many transfers are created with one call; it is the API's maximum.
// watchedChunkSize is used instead if each chunk is then followed through a single watch stream
// of a server, which has to read the record of each transfer that starts before the watch does.
const (
	chunkSize        = 1000
	watchedChunkSize = 256
)

// outcome is the result of one transfer.
type outcome struct {
	// listed means that listRun.completed was called.
	listed bool
	want   *pb.Transfer
	last   *pb.Transfer
	// done reports that the transfer had already completed and its result still exists.
	done bool
	err  error
	// first is the state in which the command has found or created the transfer.
	first *pb.Transfer
	// why describes what the transfer waits for; see [lastReason].
	why string
}

func (o *outcome) failure() error {
	if o.err != nil || o.last == nil {
		return o.err
	}
	return client.ErrorOf(o.last)
}

// RunAll runs a list of transfers, many at a time.
func (r *Runner) RunAll(ctx context.Context, s *session.Session, all []*pb.Transfer) error {
	defer runtime.KeepAlive(ballast(len(all)))
	outcomes := make([]*outcome, len(all))
	for i, want := range all {
		outcomes[i] = &outcome{want: want}
	}
	started := time.Now()
	display := progress.NewDisplay(r.App, r.Quiet, len(outcomes))
	l := &listRun{
		session:   s,
		display:   display,
		completed: r.fileLister(display),
		acquirer: acquirer{
			session:      s,
			note:         display.Note,
			start:        !r.NoStart,
			detached:     r.detach,
			derivedID:    true,
			onlyNewer:    r.OnlyNewer,
			asksServers:  r.AsksServers,
			continueFile: r.ContinueFile,
		},
		wait:      !r.detach && !r.NoStart,
		maxListed: len(outcomes),
	}
	if r.InOrder {
		l.runInOrder(ctx, outcomes)
	} else {
		for _, round := range linksFirst(outcomes) {
			if ctx.Err() == nil {
				l.run(ctx, round)
			}
		}
	}
	l.revise(ctx, outcomes, r.Revise)
	display.Close()
	for _, o := range outcomes {
		if !o.done && ctx.Err() == nil {
			r.awaitWebhook(ctx, s, o.last)
		}
	}
	return r.report(ctx, s, outcomes, time.Since(started))
}

// ballast returns memory that is never touched. While it is reachable, the garbage collector lets the
// heap grow by that much more between its runs, each of which visits all transfers of the list.
// There is none under GOMEMLIMIT, because it would count toward that limit.
func ballast(transfers int) []byte {
	const (
		perTransfer = 16 << 10
		most        = 32 << 20
	)
	if debug.SetMemoryLimit(-1) != math.MaxInt64 { // a negative value only reads the limit
		return nil
	}
	return make([]byte, min(transfers, most/perTransfer)*perTransfer)
}

// listRun submits and follows many transfers.
type listRun struct {
	// completed is called once for each transfer that the command has followed to its completion.
	completed func(*pb.Transfer)
	session   *session.Session
	display   progress.Display
	acquirer  acquirer
	wait      bool
	// maxListed bounds how many earlier transfers are listed. listed reports that the listing was
	// attempted.
	maxListed int
	listed    bool
}

func (l *listRun) runInOrder(ctx context.Context, all []*outcome) {
	for i := 0; i < len(all) && ctx.Err() == nil; i++ {
		l.run(ctx, all[i:i+1])
	}
}

// revise calls change for each failed transfer. If change modifies the request, revise runs the
// transfer again. Transfers are rerun one at a time.
func (l *listRun) revise(ctx context.Context, all []*outcome, change func(*pb.Transfer, *pb.Error) bool) {
	// the list is out of date
	l.listed = true
	l.acquirer.last = nil
	for i, o := range all {
		if change != nil && ctx.Err() == nil && o.err == nil && o.last.GetError() != nil && change(o.want, o.last.GetError()) {
			*o = outcome{want: o.want}
			l.run(ctx, all[i:i+1])
		}
	}
}

// run submits the transfers in chunks, and follows each chunk as soon as it is submitted.
func (l *listRun) run(ctx context.Context, all []*outcome) {
	var watchers sync.WaitGroup
	size := chunkSize
	if l.wait && !l.session.Embedded() {
		size = watchedChunkSize
	}
	for len(all) > 0 {
		chunk := all[:min(size, len(all))]
		all = all[len(chunk):]
		l.submit(ctx, chunk)
		if l.wait {
			watchers.Go(func() { l.follow(ctx, chunk) })
		}
	}
	watchers.Wait()
}

func (l *listRun) submit(ctx context.Context, chunk []*outcome) {
	l.createNew(ctx, chunk)
	left := slices.DeleteFunc(slices.Clone(chunk), func(o *outcome) bool { return o.last != nil })
	if len(left) > 0 && !l.listed {
		// Errors are ignored, because they recur with the first transfer.
		if left[0].want.GetDirection() == pb.Transfer_UPLOAD {
			l.acquirer.lastUploads, _ = listUploads(l.session, ctx, l.maxListed)
		} else {
			l.acquirer.last, _ = listDownloads(l.session, ctx, l.maxListed)
		}
		l.listed = true
	}
	var g errgroup.Group
	g.SetLimit(session.MaxCalls)
	for _, o := range left {
		g.Go(func() error {
			found, err := l.acquirer.acquire(ctx, o.want)
			o.last = found.transfer
			o.done = found.done
			o.err = err
			o.first = found.transfer
			if found.transfer != nil {
				l.display.Show(found.transfer)
			}
			return nil // one failure does not stop the others
		})
	}
	_ = g.Wait() // the functions return no errors
}

// createNew creates the downloads with new destinations in one call. acquire handles the other
// transfers one by one, for example transfers that an interrupted command has paused.
func (l *listRun) createNew(ctx context.Context, chunk []*outcome) {
	if l.acquirer.onlyNewer || l.acquirer.continueFile {
		return
	}
	ctx, cancel := withGrace(ctx, time.Second)
	defer cancel()
	req := &pb.CreateTransfersRequest{Start: &l.acquirer.start, NewDestinations: true}
	var asked []*outcome
	for _, o := range chunk {
		if o.want.GetDirection() != pb.Transfer_UPLOAD {
			req.Transfers = append(req.Transfers, o.want)
			asked = append(asked, o)
		}
	}
	// If the call fails or the server does not support it, each transfer is created separately.
	results, _ := l.session.CreateMany(ctx, req)
	for i, result := range results {
		if t := result.GetTransfer(); t != nil && !client.Terminal(t.GetStatus()) && (session.Unattended(t) || liveStep(t, l.acquirer.start) == stepFollow) {
			asked[i].last = t
			asked[i].first = t
			l.display.Show(t)
		}
	}
}

func (l *listRun) follow(ctx context.Context, chunk []*outcome) {
	byID := map[string]*outcome{}
	var ids []string
	watch := l.session.WatchQueued
	for _, o := range chunk {
		if o.err == nil && !o.done {
			byID[o.last.GetId()] = o
			ids = append(ids, o.last.GetId())
			if o.last.GetStatus() != pb.Transfer_QUEUED {
				watch = l.session.Watch
			}
		}
	}
	if len(ids) == 0 {
		return
	}
	for t, err := range l.session.Resuming(ctx, watch(ctx, ids...)) {
		if err != nil {
			for _, o := range byID {
				if !client.Terminal(o.last.GetStatus()) {
					o.err = err
				}
			}
			return
		}
		if o := byID[t.GetId()]; o != nil {
			o.why = lastReason(o.why, o.last, t)
			o.last = t
			if t.GetStatus() == pb.Transfer_COMPLETED && !o.listed {
				o.listed = true
				l.completed(t)
			}
		}
		l.display.Show(t)
	}
	for _, o := range byID {
		o.err = verifyKept(ctx, l.session, o.last, o.want)
	}
}

// report prints the results of all transfers and returns the command's error.
func (r *Runner) report(ctx context.Context, s *session.Session, all []*outcome, elapsed time.Duration) error {
	list := &pb.ListTransfersResponse{}
	var failed []*outcome
	for _, o := range all {
		if o.last != nil {
			list.Transfers = append(list.Transfers, o.last)
		}
		if o.failure() != nil {
			failed = append(failed, o)
		}
	}
	r.printAllWarnings(list.GetTransfers())
	if ctx.Err() != nil {
		s.PauseAll(unfinished(list.GetTransfers())...)
		r.printNextSteps(s, nil, context.Cause(ctx), unfinished(list.GetTransfers())...)
		for _, o := range all {
			if o.why != "" {
				return withReason(context.Cause(ctx), o.last, o.why)
			} else if o.err != nil && cli.Describe(o.err).GetCode() == cli.CodeTimedOut {
				return o.err
			}
		}
		return context.Cause(ctx)
	}
	r.acknowledgeMoves(ctx, s, list.GetTransfers()...)
	if len(all) > 1 {
		r.reportFailures(failed)
	}
	err := r.App.Print(list, func(w io.Writer) {
		switch {
		case r.detach || r.NoStart:
			for _, t := range list.GetTransfers() {
				fmt.Fprintln(w, cli.Printable(t.GetId()))
			}
		case !r.Quiet.Quiet:
			sum := summarize(all)
			fmt.Fprintf(w, "%s  %s\n", sum, progress.TimeAndRate(elapsed, sum.MovedBytes-sum.ResumedBytes))
		}
	})
	if err != nil || len(failed) == 0 {
		return err
	}
	if len(all) == 1 {
		return r.explain(cmp.Or(failed[0].last, failed[0].want), failed[0].failure())
	}
	return &cli.Error{
		Code:    cli.CodeSomeFailed,
		Message: fmt.Sprintf("%d of %d transfers failed", len(failed), len(all)),
	}
}

// summarize counts the outcomes.
func summarize(all []*outcome) (sum progress.ListSummary) {
	sum.Verb = "downloaded"
	for i, o := range all {
		verb := progress.Verb(o.want)
		if i == 0 {
			sum.Verb = verb
		} else if verb != sum.Verb {
			sum.Verb = "transferred"
		}
		size := progress.Position(o.last)
		switch {
		case o.failure() != nil:
			sum.Failed++
		case o.done || o.last.GetSkipped():
			sum.Kept++
			sum.KeptBytes += size
		default:
			sum.Moved++
			sum.MovedBytes += size
			sum.ResumedBytes += progress.ResumedAt(o.first, o.last)
		}
	}
	return sum
}

func unfinished(all []*pb.Transfer) []*pb.Transfer {
	return slices.DeleteFunc(slices.Clone(all), func(t *pb.Transfer) bool { return client.Terminal(t.GetStatus()) })
}

func (r *Runner) reportFailures(failed []*outcome) {
	if r.App.Format != cli.Table {
		return
	}
	for _, o := range failed {
		m := cli.Describe(o.failure())
		destination := shownPlace(o.want.GetDestination()) + cli.Printable(o.want.GetUpload().GetName())
		text := cli.Printable(m.GetMessage())
		if subject := subjectOf(cmp.Or(o.last, o.want), m); subject == shownPlace(o.want.GetSource()) {
			text = withSubject(subject, text)
		}
		if !progress.CodeMisleads(o.last) {
			text += " [" + m.GetCode() + "]"
		}
		fmt.Fprintln(r.App.Stderr, withSubject(destination, text))
	}
}
