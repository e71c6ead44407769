package syncactor

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/internal/entity"
	"godwit/actors/internal/message"
	"godwit/actors/record"
	"godwit/internal/panics"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/pages"
	"godwit/transfer/batch"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

const (
	// batchesPerNode is how many batches of a run are active on each node. More than one is needed
	// to keep the node busy, because starting and ending a batch takes several requests to the
	// state store.
	batchesPerNode = 3
	// reservePerNode is how many extra batch ids per node one write of the sync's record reserves
	// in advance.
	reservePerNode = 6
	// maxWindow limits the number of pages between the oldest unfinished batch and the newest
	// batch.
	maxWindow = 256
	// batchPoll is how often batches are asked for their progress.
	batchPoll = 250 * time.Millisecond
	// syncCheckpoint is how long progress may stay unrecorded.
	syncCheckpoint = 2 * time.Second
)

// dealer distributes the pages of a run to batches. It passes once over the run's table, which
// lists the pages. It gives each page that has work to a batch, and appends the resulting pages, in
// order, to the table of finished pages.
type dealer struct {
	*syncWorker
	done syncs.Table
	// queue has the next page references from the table, and last is the last path in queue.
	// position is how many references have been taken from queue, and taken is the sum of their
	// counts.
	queue    []syncs.PageRef
	last     string
	position int64
	taken    syncs.Counts
	// window has the pages that were taken and are not yet in the done table.
	window []*dealtPage
	// planReason is why the planner waits.
	planReason string
	// deleting has the requests that delete finished batches. No node waits for them.
	deleting errgroup.Group
}

// dealtPage is a page with its batch.
type dealtPage struct {
	// ref refers to the page with the batch's plan until the batch ends, and to the page with its
	// result afterwards.
	ref syncs.PageRef
	// batch is nil for a page without work.
	batch *recordpb.SyncBatch
	// status is nil until the batch is known to exist.
	status *recordpb.BatchStatus
	err    *errcode.Error
}

func (p *dealtPage) open() bool { return p.batch != nil && p.batch.GetResult() == nil }

// deal executes the pages of the table, and the pages that arrive on planned. In an abortJob, it
// cancels the open batches and creates no others. On success the table of the run is replaced with
// the results; the caller must publish that table together with the next step.
func (w *syncWorker) deal(ctx context.Context, planned <-chan planProgress) *errcode.Error {
	d := &dealer{syncWorker: w, done: pages.TableOf(w.work.GetDone())}
	ticker := time.NewTicker(batchPoll)
	defer ticker.Stop()
	defer func() { _ = d.deleting.Wait() }() // a panic has ended ctx
	for {
		if err := d.round(ctx); err != nil {
			return err
		}
		if (w.run.Planned || w.job == abortJob) && len(d.window) == 0 && (w.run.DryRun || d.position == w.run.Table.Len()) {
			if !w.run.DryRun {
				w.run.Table, w.work.Done = d.done, nil
			}
			return nil
		}
		if len(d.window) == 0 && !w.run.DryRun && d.position < w.run.Table.Len() {
			continue
		}
		select {
		case p := <-planned:
			for p.err == nil && len(planned) > 0 {
				d.adopt(&p.run)
				p = <-planned
			}
			if p.err != nil {
				return p.err
			}
			d.adopt(&p.run)
		case <-w.wake:
		case <-ticker.C:
		case <-ctx.Done():
			return record.AsError(context.Cause(ctx))
		}
	}
}

// adopt copies the planner's progress into the run.
func (d *dealer) adopt(plan *syncs.Run) {
	run := &d.run
	d.dirty = d.dirty || run.Cursor.After != plan.Cursor.After
	run.Table, run.Cursor, run.Planned, run.Gaps, run.GapCount = plan.Table, plan.Cursor, plan.Planned, plan.Gaps, plan.GapCount
	run.IndexLost = plan.IndexLost
	if d.planReason = plan.Reason; run.DryRun {
		run.Counts = plan.Counts
	}
}

// round collects the results of batches and assigns ids to new batches. It writes both to the
// sync's record, and only then creates the new batches.
func (d *dealer) round(ctx context.Context) *errcode.Error {
	named := false
	if !d.run.DryRun {
		problem := d.poll(ctx)
		var err *errcode.Error
		if problem == nil {
			named, err = d.fill(ctx)
		}
		if err = cmp.Or(err, d.retire(ctx), problem); err != nil {
			d.publish(nil)
			return err
		}
		d.count()
	}
	if !named && (!d.dirty || time.Since(d.saved) < syncCheckpoint) {
		d.publish(nil)
		return nil
	}
	if err := d.checkpoint(ctx); err != nil {
		return err
	}
	if named {
		d.wakeUp() // the next round creates the batches
	}
	spent := d.work.GetSpent()
	d.work.Spent = nil
	d.deleting.Go(panics.Func(ctx, func() error {
		d.tellAll(ctx, spent, message.OpDelete)
		return nil
	}))
	return nil
}

// poll creates, queries or cancels the open batches. It returns the error of a batch that has given
// up.
func (d *dealer) poll(ctx context.Context) (problem *errcode.Error) {
	open := d.active()
	panics.ForEach(ctx, entity.ParallelRequests, open, func(_ int, p *dealtPage) {
		op, req := message.OpGet, &recordpb.Batch{}
		switch {
		case d.job == abortJob:
			op = message.OpCancel
		case p.status == nil || p.status.GetPaused():
			op = message.OpCreate
			if req, p.err = d.batchOf(p); p.err != nil {
				return
			}
		}
		status, err := d.ask(ctx, p.batch.GetId(), op, req)
		if p.err = err; err == nil || err.Code == batch.NotFound {
			p.status = status
		}
	})
	for _, p := range open {
		broken := p.err != nil && p.err.Code == errcode.Quarantined
		switch result := p.status.GetResult(); {
		case result != nil:
			d.end(p, result)
			problem = cmp.Or(problem, record.DecodeError(p.status.GetError()))
		case d.job == abortJob && (broken || p.err != nil && p.err.Code == batch.NotFound):
			d.end(p, pages.RefProto(p.ref))
		case broken:
			problem = cmp.Or(problem, p.err)
		}
	}
	if d.job == abortJob {
		return nil
	}
	return problem
}

// active returns the open batches, except those that wait for their node.
func (d *dealer) active() (active []*dealtPage) {
	byNode := map[string]int{}
	for _, p := range d.window {
		if !p.open() {
			continue
		}
		node, _ := d.cfg.Place(p.batch.GetId())
		if byNode[node]++; byNode[node] <= batchesPerNode || p.status != nil || d.job == abortJob {
			active = append(active, p)
		}
	}
	return active
}

func (d *dealer) end(p *dealtPage, result *recordpb.PageRef) {
	p.batch.Result, p.ref = result, pages.RefOf(result)
	d.work.Spent, d.dirty = append(d.work.Spent, p.batch.GetId()), true
	d.wakeUp() // the next round creates a batch that has waited
}

// batchOf returns the request that creates the batch of a page.
func (d *dealer) batchOf(p *dealtPage) (*recordpb.Batch, *errcode.Error) {
	sealed, err := record.SealSync(d.specOfRun(), record.Address{Kind: record.KindBatch, ID: p.batch.GetId()}.Key(), d.cfg.Records.Sealer)
	if err != nil {
		return nil, record.Quarantined(p.batch.GetId(), err)
	}
	return &recordpb.Batch{
		Sync: d.state.Spec.Name, Run: d.run.Number, Started: record.Timestamp(d.run.Started), Sealed: sealed,
		Pages: d.prefix, Plan: pages.RefProto(p.ref), Deletes: d.run.Step == syncs.StepDelete,
	}, nil
}

// fill takes pages from the table while there is capacity for more batches, and reports whether it
// has assigned a new batch id. Pages to which an earlier worker has already assigned a batch are
// taken regardless of capacity.
func (d *dealer) fill(ctx context.Context) (named bool, err *errcode.Error) {
	for d.position < d.run.Table.Len() {
		if len(d.queue) == 0 {
			if err := d.usePages(ctx, func() error { return d.readQueue(ctx) }); err != nil {
				return named, err
			}
		}
		known := slices.IndexFunc(d.work.GetOpen(), func(b *recordpb.SyncBatch) bool { return b.GetPage() >= d.position })
		p := &dealtPage{ref: d.queue[0]}
		if d.position >= d.done.Len() {
			if known < 0 && (len(d.window) >= maxWindow || d.hasWork(p.ref) && d.job == runJob && !d.hasRoom(named)) {
				break
			}
			isNew, err := d.assign(ctx, p, known)
			if err != nil {
				return named, err
			}
			d.window, named = append(d.window, p), named || isNew
		}
		d.taken.Add(d.queue[0].Counts)
		d.queue, d.position = d.queue[1:], d.position+1
	}
	return named, nil
}

func (d *dealer) readQueue(ctx context.Context) error {
	for ref, err := range d.pages.Refs(ctx, d.run.Table, pages.Query{After: d.last}) {
		if err != nil {
			return err
		}
		if d.queue, d.last = append(d.queue, ref), ref.Last; len(d.queue) >= maxWindow {
			break
		}
	}
	if len(d.queue) == 0 {
		return errcode.Errorf(errcode.Internal, "the plan of the run ends early")
	}
	return nil
}

func (d *dealer) hasWork(ref syncs.PageRef) bool {
	switch d.run.Step {
	case syncs.StepRetry:
		return ref.Counts.Done[syncs.Failed].Files > 0
	case syncs.StepDelete:
		return ref.Counts.Deletable.Files > 0
	case syncs.StepUnblock:
		return ref.Counts.Blocked > 0
	}
	return ref.Counts.Pending.Files > 0
}

// load returns the number of open batches on each node and on all, and the number of nodes.
func (d *dealer) load() (byNode map[string]int, open, nodes int) {
	byNode = map[string]int{}
	for _, p := range d.window {
		if p.open() {
			node, _ := d.cfg.Place(p.batch.GetId())
			byNode[node]++
			open++
		}
	}
	_, nodes = d.cfg.Place("")
	return byNode, open, nodes
}

// hasRoom reports whether another batch may be assigned. Extra batches are assigned in advance if
// writing is set, which means that the record must be written anyway, and if enough pages remain to
// balance the nodes afterwards.
func (d *dealer) hasRoom(writing bool) bool {
	_, open, nodes := d.load()
	if d.state.Spec.Template.HasOwnRate() { // each batch applies the whole limit
		return open == 0
	}
	if writing && d.run.Table.Len()-d.position > int64(2*reservePerNode*nodes) {
		return open < (batchesPerNode+reservePerNode)*nodes
	}
	return open < batchesPerNode*nodes
}

// assign gives a page its batch. If d.work.Open[known] is the batch that was recorded for this
// page, that batch is used. Otherwise, if the page has work, assign adds a batch with a new id.
func (d *dealer) assign(ctx context.Context, p *dealtPage, known int) (isNew bool, err *errcode.Error) {
	if known >= 0 && d.work.Open[known].GetPage() == d.position {
		if p.batch = d.work.Open[known]; !p.open() {
			p.ref = pages.RefOf(p.batch.GetResult())
			return false, nil
		}
	}
	if d.job == abortJob || !d.hasWork(p.ref) {
		return false, nil
	}
	if d.run.Step == syncs.StepRetry || d.run.Step == syncs.StepUnblock {
		plan := p.ref
		if err := d.usePages(ctx, func() (err error) { plan, err = d.rearm(ctx, p.ref); return err }); err != nil {
			return false, err
		}
		if p.batch == nil && plan.Counts.Pending.Files == 0 {
			return false, nil
		}
		p.ref = plan
	}
	if p.batch != nil {
		return false, nil
	}
	p.batch = &recordpb.SyncBatch{Id: d.newBatchID(), Page: d.position}
	at, _ := slices.BinarySearchFunc(d.work.Open, d.position, func(b *recordpb.SyncBatch, page int64) int { return cmp.Compare(b.GetPage(), page) })
	d.work.Open = slices.Insert(d.work.Open, at, p.batch)
	return true, nil
}

// rearm returns a page whose failed entries are pending again, if the step can change their result.
func (d *dealer) rearm(ctx context.Context, ref syncs.PageRef) (syncs.PageRef, error) {
	entries, err := d.pages.Get(ctx, ref)
	if err != nil {
		return ref, err
	}
	if rules := d.state.Spec.Rules(d.run.Number, d.run.Started); !rules.Rearm(entries, d.run.Step) {
		return ref, nil
	}
	return d.pages.Put(ctx, d.run.Number, entries)
}

// newBatchID returns an id whose shard belongs to the node with the fewest open batches of the run.
func (d *dealer) newBatchID() (best string) {
	byNode, _, nodes := d.load()
	least := 0
	for salt := range 8 * nodes {
		id := hashID(d.state.Spec.Name, "batch", d.prefix, d.run.Number, d.run.Step, d.position, salt)
		if node, _ := d.cfg.Place(id); best == "" || node != "" && byNode[node] < least {
			best, least = id, byNode[node]
		}
	}
	return best
}

// retire moves the finished pages at the front of the window to done.
func (d *dealer) retire(ctx context.Context) *errcode.Error {
	var refs []syncs.PageRef
	for len(refs) < len(d.window) && !d.window[len(refs)].open() {
		refs = append(refs, d.window[len(refs)].ref)
	}
	if len(refs) == 0 {
		return nil
	}
	done := d.done
	if err := d.usePages(ctx, func() (err error) { done, err = d.pages.Append(ctx, d.run.Number, d.done, refs...); return err }); err != nil {
		return err
	}
	d.done, d.window, d.work.Done = done, d.window[len(refs):], pages.TableProto(done)
	d.work.Open = slices.DeleteFunc(d.work.Open, func(b *recordpb.SyncBatch) bool { return b.GetPage() < done.Len() })
	return nil
}

// count sums up the finished pages, the window and the rest of the table.
func (d *dealer) count() {
	run := &d.run
	run.Counts, run.InFlight, run.Reason = run.Table.Counts(), 0, ""
	run.Counts.Subtract(d.taken)
	run.Counts.Add(d.done.Counts())
	working := false
	var unreached *errcode.Error
	for _, p := range d.window {
		counts := p.ref.Counts
		if p.open() && p.err != nil {
			unreached = p.err
		}
		if p.open() && p.status != nil {
			counts = pages.CountsOf(p.status.GetCounts())
			run.InFlight += p.status.GetInFlight()
			run.Reason, working = cmp.Or(run.Reason, p.status.GetReason()), working || p.status.GetReason() == ""
		}
		run.Counts.Add(counts)
	}
	if working || run.Reason == "" {
		run.Reason = d.planReason
	}
	if unreached != nil && unreached.Code != batch.NotFound {
		run.Reason = "a batch is not reachable (a node of an earlier version must be upgraded or drained): " + unreached.Message
	}
}
