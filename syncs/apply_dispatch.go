package syncs

import (
	"cmp"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
)

const (
	// reservePerNode is the number of extra batch IDs to assign per node when the sync's record has to be written
	// anyway. Each ID must be saved before its batch is created, so assigning them in advance saves writes.
	reservePerNode = 6
	// The dispatch window is the range of plan pages from the oldest unfinished batch to the newest batch. It holds up
	// to windowPerNode pages per node, clamped between minWindow and maxWindow.
	windowPerNode = 16
	minWindow     = 256
	maxWindow     = 1024
	// pollInterval is the interval at which batches are polled for progress.
	pollInterval = 250 * time.Millisecond
	// checkpointInterval is the maximum time that progress may go unsaved.
	checkpointInterval = 2 * time.Second
)

// dispatcher distributes a step's pages to batches. It makes one pass over the run's table, assigns a batch to each
// page with pending operations, and appends the result pages to Work.Done in order. In an abortActivity it cancels the
// open batches and creates no new ones.
//
// Each round polls the batches, fills the window, retires finished pages and updates the counts. A new batch id is
// persisted at the end of its round, and the batch is created in the next round.
type dispatcher struct {
	// queue holds the next pages of the plan that are waiting to be dispatched. last is the last path in the pages read
	// so far. position is the number of pages taken from queue, and taken is the sum of their counts.
	queue    []plan.PageRef
	last     string
	position int64
	taken    plan.Counts
	// prepared is the first page in queue after PreparePage has chosen its actions for the current step. It is nil
	// until then.
	prepared *plan.PageRef
	// window holds the pages that were dequeued but are not yet in Work.Done.
	window []*dispatchedPage
	// batches holds the pages in window that are assigned to a batch, in the order in which the batches were created.
	batches []*dispatchedPage
	// endedBatches lists the finished batches to delete after the next checkpoint.
	endedBatches []string
	// named is true if a new batch ID was assigned in the current dispatch round and therefore has to be saved. again
	// is true if the next round should start immediately.
	named, again bool
	// stopped is true if dispatching is paused until an intermediate notification has been sent.
	stopped bool
}

// dispatchedPage is a page of the plan, together with the batch that executes it.
type dispatchedPage struct {
	// ref refers to the page's planned actions until its batch finishes, and to the results afterwards.
	ref plan.PageRef
	// position is the page's index in the table.
	position int64
	// batch is the batch id, or "" if the batch finished or the page needs none.
	batch string
	// deferred is true if the page is still waiting to be assigned to a batch. The last pages of a run are held back so
	// that the largest can start first.
	deferred bool
	// status is nil until the batch is known to exist. err is the error from the last poll.
	status *BatchStatus
	err    *errcode.Error
	// nextPoll is the time of the batch's next progress poll.
	nextPoll time.Time
}

func (p *dispatchedPage) open() bool { return p.batch != "" || p.deferred }

// remaining returns the number of bytes that the page's batch still has to copy.
func (p *dispatchedPage) remaining() int64 {
	switch {
	case !p.open():
		return 0
	case p.status == nil:
		return p.ref.Counts.Pending.Bytes
	}
	return p.status.Counts.Pending.Bytes - p.status.InFlight
}

// finished returns the number of consecutive finished pages at the front of the window.
func (d *dispatcher) finished() int {
	if i := slices.IndexFunc(d.window, (*dispatchedPage).open); i >= 0 {
		return i
	}
	return len(d.window)
}

func (m *machine) startDispatch() {
	m.activity.dispatcher = &dispatcher{}
	if !m.run().DryRun {
		// Pick up the finished batches that still have to be deleted. A dry run skips this, because m.Work belongs to
		// the sync's real run.
		m.activity.dispatcher.endedBatches = slices.Clone(m.Work.EndedBatches)
	}
	m.activity.due = m.Now
}

// hurry makes the dispatcher start its next round as soon as possible.
func (m *machine) hurry() {
	switch a := m.activity; {
	case a == nil || a.dispatcher == nil:
	case a.calling:
		a.dispatcher.again = true
	default:
		a.due = m.Now
	}
}

// onBatchCalled handles a message from a batch. It returns NotFound if the batch is obsolete, and schedules a poll if
// the batch finished.
func (m *machine) onBatchCalled(ev BatchCalled) *errcode.Error {
	if !slices.Contains(m.Work.batchIDs(), ev.ID) {
		return NotFound(m.Name)
	}
	if ev.Ended {
		m.pollSoon(ev.ID)
	}
	return nil
}

// pollSoon schedules an immediate status poll of one batch.
func (m *machine) pollSoon(id string) {
	if m.activity == nil || m.activity.dispatcher == nil {
		return
	}
	for _, p := range m.activity.dispatcher.batches {
		if p.batch == id {
			p.nextPoll = time.Time{}
		}
	}
	m.hurry()
}

// startRound starts a dispatch round by creating, polling or canceling the unfinished batches. It skips batches whose
// node has no capacity for them yet.
func (m *machine) startRound() {
	d := m.activity.dispatcher
	d.named = false
	d.again = false
	if m.run().DryRun {
		m.endRound()
		return
	}
	var requests []BatchRequest
	byNode := map[string]int{}
	for _, p := range d.batches {
		node := m.OwnerOf(p.batch)
		byNode[node]++
		request := BatchRequest{ID: p.batch, Op: GetBatch, Plan: p.ref}
		switch {
		case m.activity.kind == abortActivity:
			request.Op = CancelBatch
		case p.status == nil && byNode[node] > plan.BatchesPerNode:
			continue
		case p.status == nil || p.status.Paused:
			request.Op = CreateBatch
		case m.Now.Before(p.nextPoll):
			// Every finished batch triggers a dispatch round, so polling all batches in each round would make the
			// number of requests quadratic in the number of nodes.
			continue
		}
		p.nextPoll = m.Now.Add(pollInterval)
		requests = append(requests, request)
	}
	if len(requests) == 0 {
		m.fill()
		return
	}
	m.call(PollBatches{m.pass(), requests})
}

// onBatchesPolled collects batch results. If a batch failed permanently, the run fails.
func (m *machine) onBatchesPolled(reports []BatchReport) {
	d := m.activity.dispatcher
	aborting := m.activity.kind == abortActivity
	var problem *errcode.Error
	for _, r := range reports {
		p := d.batches[slices.IndexFunc(d.batches, func(p *dispatchedPage) bool { return p.batch == r.ID })]
		p.err = r.Err
		if r.Err == nil {
			p.status = r.Status
		}
		missing := r.Err == nil && r.Status == nil
		broken := r.Err.HasCode(errcode.Quarantined)
		lost := missing || broken
		switch {
		case r.Status != nil && r.Status.Result != nil:
			m.endBatch(p, *r.Status.Result)
			m.transferred += r.Status.Transferred
			problem = cmp.Or(problem, r.Status.Err)
		case aborting && lost:
			m.endBatch(p, p.ref)
		case broken:
			problem = cmp.Or(problem, r.Err)
		}
	}
	if problem != nil && !aborting {
		m.fail(problem)
		return
	}
	m.fill()
}

func (m *machine) endBatch(p *dispatchedPage, result plan.PageRef) {
	d := m.activity.dispatcher
	i := slices.IndexFunc(m.Work.Open, func(b OpenBatch) bool { return b.ID == p.batch })
	m.Work.Open[i].Result = &result
	m.Work.EndedBatches = append(m.Work.EndedBatches, p.batch)
	d.endedBatches = append(d.endedBatches, p.batch)
	d.batches = slices.DeleteFunc(d.batches, func(other *dispatchedPage) bool { return other == p })
	// A waiting batch now has room to run, so start the next dispatch round immediately.
	d.again = true
	m.activity.dirty = true
	*p = dispatchedPage{ref: result}
}

// fill adds pages from the run's table to the dispatch window while there is capacity for more batches. Pages that were
// already assigned to a batch earlier are added regardless of capacity.
func (m *machine) fill() {
	d := m.activity.dispatcher
	run := m.run()
	for d.position < run.Table.Len() {
		if len(d.queue) == 0 {
			m.call(ReadRefs{Table: run.Table, After: d.last, Limit: minWindow})
			return
		}
		if d.position >= m.Work.Done.Len() {
			d.stopped = m.activity.eventEnd != "" && d.queue[0].Last > m.activity.eventEnd
			if d.stopped || m.windowIsFull() {
				break
			}
			p := m.assign()
			if p == nil {
				m.call(PreparePage{Pass: m.pass(), Ref: d.queue[0], Index: m.activity.index})
				return
			}
			d.window = append(d.window, p)
			if p.batch != "" {
				d.batches = append(d.batches, p)
			}
		}
		d.taken.Add(d.queue[0].Counts)
		d.queue = d.queue[1:]
		d.prepared = nil
		d.position++
	}
	m.assignTail()
	m.retire()
}

func (m *machine) onRefsRead(refs []plan.PageRef) {
	if len(refs) == 0 {
		m.fail(errcode.Errorf(errcode.Internal, "sync plan is truncated"))
		return
	}
	m.activity.dispatcher.queue = refs
	m.activity.dispatcher.last = refs[len(refs)-1].Last
	m.fill()
}

// findOpen returns the index of a page's batch in Work.Open, or the index at which to insert it.
func (m *machine) findOpen(position int64) (i int, found bool) {
	return slices.BinarySearchFunc(m.Work.Open, position, func(b OpenBatch, page int64) int {
		return cmp.Compare(b.Page, page)
	})
}

// needsBatch reports whether a page of the plan has any operations to execute.
func (m *machine) needsBatch(ref plan.PageRef) bool {
	return m.activity.kind != abortActivity && m.run().Step.HasWork(&ref.Counts)
}

// windowIsFull reports whether the dispatcher must wait before taking on another page.
func (m *machine) windowIsFull() bool {
	d := m.activity.dispatcher
	if i, _ := m.findOpen(d.position); i < len(m.Work.Open) {
		return false
	}
	if m.windowRoom() <= 0 {
		return true
	}
	if !m.needsBatch(d.queue[0]) || m.isTail() {
		return false
	}
	return m.hasEnoughBatches(m.run().Table.Len() - d.position)
}

// windowRoom returns the number of pages that can still be added to the dispatch window.
func (m *machine) windowRoom() int {
	return min(max(windowPerNode*m.Nodes, minWindow), maxWindow) - len(m.activity.dispatcher.window)
}

// hasEnoughBatches reports whether the run already has as many unfinished batches as it is allowed. To save writes, it
// allows more if the sync's record must be written in this round anyway and enough pages remain to balance the load
// across nodes afterwards.
func (m *machine) hasEnoughBatches(remaining int64) bool {
	d := m.activity.dispatcher
	open := len(d.batches)
	switch {
	case m.activity.spec.HasRunLimit():
		// Each batch uses the full rate or connection limit, so two concurrent batches would exceed it.
		return open > 0
	case d.named && remaining > int64(2*reservePerNode*m.Nodes):
		return open >= (plan.BatchesPerNode+reservePerNode)*m.Nodes
	}
	return open >= plan.BatchesPerNode*m.Nodes
}

// load returns the number of unfinished batches per node and in total.
func (m *machine) load() (byNode map[string]int, open int) {
	byNode = map[string]int{}
	for _, p := range m.activity.dispatcher.batches {
		byNode[m.OwnerOf(p.batch)]++
	}
	return byNode, len(m.activity.dispatcher.batches)
}

// assign prepares to dispatch the next page in the queue and returns it. It reuses the batch that the sync's record
// lists for the page, if any. Otherwise it assigns a new batch, unless the page has nothing to execute or is held back
// until the end of the run. It returns nil if PreparePage must be called first.
func (m *machine) assign() *dispatchedPage {
	d := m.activity.dispatcher
	p := &dispatchedPage{ref: d.queue[0], position: d.position}
	i, recorded := m.findOpen(d.position)
	if recorded {
		if result := m.Work.Open[i].Result; result != nil {
			return &dispatchedPage{ref: *result}
		}
		p.batch = m.Work.Open[i].ID
	}
	if !m.needsBatch(p.ref) {
		return p
	}
	if step := m.run().Step; step != plan.StepCopy && step != plan.StepDelete {
		if d.prepared == nil {
			return nil
		}
		p.ref = *d.prepared
		if !recorded && p.ref.Counts.Pending.Files+p.ref.Counts.Removing == 0 {
			return p
		}
	}
	switch {
	case recorded:
	case m.isTail(), i < len(m.Work.Open):
		// Hold back the last pages of a run, so that assignTail can start the largest first. If a later page already
		// has a batch, this page must have been held back before, so do the same again.
		p.deferred = true
	default:
		m.nameBatch(p)
	}
	return p
}

// nameBatch assigns a new batch ID to a page. The ID is persisted at the end of the dispatch round.
func (m *machine) nameBatch(p *dispatchedPage) {
	p.batch = m.newBatchID(p.position)
	p.deferred = false
	i, _ := m.findOpen(p.position)
	m.Work.Open = slices.Insert(m.Work.Open, i, OpenBatch{ID: p.batch, Page: p.position})
	m.activity.dispatcher.named = true
	m.activity.hadBatches = true
}

// newBatchID returns a batch ID that maps to the node with the fewest unfinished batches from this run. Saturated nodes
// are chosen last.
func (m *machine) newBatchID(position int64) (best string) {
	run := m.run()
	byNode, open := m.load()
	for _, node := range m.saturatedNodes() {
		byNode[node] += open
	}
	unstarted := m.unstartedBatches()
	least := 0
	for salt := range 8 * m.Nodes {
		// The id includes the time, because run numbers repeat after the state store is rolled back.
		id := m.deriveID("batch", m.Now.UnixNano(), run.Number, run.Step, position, salt)
		node := m.OwnerOf(id)
		// Break ties by the number of unstarted batches: the node with fewer will be free sooner.
		busy := byNode[node]*maxWindow + unstarted[node]
		if best == "" || (node != "" && busy < least) {
			best = id
			least = busy
		}
	}
	return best
}

// unstartedBatches returns the number of batches per node that are assigned but not yet created.
func (m *machine) unstartedBatches() map[string]int {
	byNode := map[string]int{}
	for _, p := range m.activity.dispatcher.window {
		if p.batch != "" && p.status == nil {
			byNode[m.OwnerOf(p.batch)]++
		}
	}
	return byNode
}

// saturatedNodes returns the nodes that are running a batch larger than a node's fair share of the remaining bytes.
// Such a batch determines when the run finishes, and additional batches would compete with it for bandwidth.
func (m *machine) saturatedNodes() (saturated []string) {
	d := m.activity.dispatcher
	if !m.run().Planned {
		return nil
	}
	remaining := m.run().Table.Counts().Pending.Bytes - d.taken.Pending.Bytes
	for _, p := range d.window {
		remaining += p.remaining()
	}
	for _, p := range d.batches {
		// Consider only batches that consist of small files. Large files are transferred on other nodes, so they use
		// none of this node's bandwidth.
		if p.ref.Counts.Pending.Bytes <= plan.LargeFile && p.remaining() > remaining/int64(m.Nodes) {
			saturated = append(saturated, m.OwnerOf(p.batch))
		}
	}
	return saturated
}

// retire appends the finished pages at the front of the dispatch window to the step's results in Work.Done, which makes
// room for more pages.
func (m *machine) retire() {
	d := m.activity.dispatcher
	var refs []plan.PageRef
	for _, p := range d.window[:d.finished()] {
		refs = append(refs, p.ref)
	}
	if len(refs) == 0 {
		m.endRound()
		return
	}
	m.call(AppendPages{Run: m.run().Number, Table: m.Work.Done, Refs: refs})
}

func (m *machine) onPagesAppended(done plan.Table) {
	d := m.activity.dispatcher
	d.window = d.window[d.finished():]
	m.Work.Done = done
	m.Work.Open = slices.DeleteFunc(m.Work.Open, func(b OpenBatch) bool { return b.Page < done.Len() })
	m.endRound()
}

// endRound writes a checkpoint if one is due and schedules the next dispatch round. A batch's ID is persisted before
// the batch is created, and its result before it is deleted, so that the node that takes over after a crash knows every
// batch and loses no results.
func (m *machine) endRound() {
	a := m.activity
	d := m.activity.dispatcher
	run := m.run()
	if run.DryRun {
		run.Reason = a.planning.reason
	} else {
		m.count()
		m.noteProgress(run)
		m.noteHeadway(run)
	}
	checkpointDue := a.dirty && m.Now.Sub(a.saved) >= checkpointInterval
	if d.named || checkpointDue {
		m.persist()
		a.saved = m.Now
		a.dirty = false
		if len(d.endedBatches) > 0 {
			m.do(DeleteBatches{d.endedBatches})
			d.endedBatches = nil
		}
	}
	remaining := !run.DryRun && !d.stopped && d.position < run.Table.Len()
	drained := len(d.window) == 0 && !remaining
	awaitsPages := run.isPlanning() && a.kind != abortActivity
	switch {
	case drained && !awaitsPages:
		m.onDispatched()
	case d.named, d.again, len(d.window) == 0 && remaining:
		a.due = m.Now
	case len(d.window) == 0 && a.planning.reason != "": // there is no batch to poll while the listing waits for a retry
		a.due = clock.Earliest(a.planning.retryAt, m.Now.Add(maxPlanDelay))
	default:
		a.due = m.Now.Add(pollInterval)
	}
}

// count recomputes the run's totals from its finished, in-progress and remaining pages, and updates the reason that the
// run is waiting, if any.
func (m *machine) count() {
	d := m.activity.dispatcher
	run := m.run()
	run.Counts = run.Table.Counts()
	run.Counts.Subtract(d.taken)
	run.Counts.Add(m.Work.Done.Counts())
	run.InFlight = 0
	run.Current = ""
	var working bool
	var waiting string
	var unreached *errcode.Error
	for _, p := range d.window {
		unreached = cmp.Or(p.err, unreached)
		if p.status == nil {
			run.Counts.Add(p.ref.Counts)
			continue
		}
		run.Counts.Add(p.status.Counts)
		run.InFlight += p.status.InFlight
		run.Current = cmp.Or(run.Current, p.status.Current)
		if waiting == "" || plan.IsRetryReason(p.status.Reason) {
			waiting = p.status.Reason
		}
		working = working || p.status.Reason == ""
		if p.status.Delayed {
			m.limitRun(m.activity.spec.AfterWait())
		}
	}
	switch {
	case unreached != nil:
		run.Reason = "cannot reach batch: " + unreached.Message
	case waiting == "", working && !plan.IsRetryReason(waiting):
		run.Reason = m.activity.planning.reason
	default:
		run.Reason = waiting
	}
}
