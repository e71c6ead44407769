package syncs_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/clock"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// maxDeletions is the limit of the simulated sync.
const maxDeletions = 2

// simulation has the owner of one sync, its record, its batches and its tasks. It executes effects in
// any order that their contract allows, and fails the test when one breaks a promise of the sync.
type simulation struct {
	t interface{ Fatalf(string, ...any) }
	// choose returns a number below n. The choice 0 is never a fault.
	choose func(n int) int
	// list returns the pages of a new run.
	list    func() []page
	now     time.Time
	gaps    clock.Gaps
	nodes   int
	remotes plan.Remotes
	disks   request.Disks
	// listingErr ends every plan, batchErr every batch, and fileErr fails every file. Each may be nil.
	listingErr, batchErr, fileErr *errcode.Error
	// wasted is the number of bytes that a batch transfers before it ends with batchErr, ten times its size.
	// wastes counts such batches.
	wasted, wastes int64

	sync, record syncs.Sync
	// pending has the effects that have not been executed yet, in order.
	pending []syncs.Effect
	// call, planner and deleting are in progress, and late has reports of planners that were stopped.
	call     syncs.Call
	planner  *syncs.StartPlan
	deleting []syncs.DeleteBatches
	late     []syncs.Event
	wake     time.Time

	runs    map[int64]*runFacts
	batches map[string]*batch
	// tasks has the tasks that exist, and ends the id that the record has named for each end of a run.
	tasks map[string]task.Spec
	ends  map[runEnd]string
	// counted has the statuses that the metrics count, and monitored those that they showed as the last.
	counted, monitored []syncs.Status
}

// page is what the listings of a run yield for one page.
type page struct {
	copies, deletions, unstable int64
	folderErr                   bool
	// keptFiles and excludesListed cause warnings.
	keptFiles      int64
	excludesListed bool
	// outdated counts the files that vanish.
	outdated int64
}

// runFacts is what has really happened to a run.
type runFacts struct {
	pages []page
	// listed means that all pages were planned.
	listed, approved bool
	// deleted counts the deletions that batches have executed.
	deleted int64
}

type runEnd struct {
	run  int64
	step plan.Step
}

type batch struct {
	run    int64
	step   plan.Step
	status syncs.BatchStatus
	plan   plan.PageRef
}

func settings() plan.Spec {
	spec := between("file:///from/", "file:///to/")
	spec.Name = "s"
	spec.Template.Retries = 1
	spec.Delete = plan.DeleteAll
	limit := int64(maxDeletions)
	spec.MaxDelete.Files = &limit
	spec.Task = &task.Spec{Kind: task.Exec, Command: "report"}
	return spec
}

func newSimulation(t interface{ Fatalf(string, ...any) }, pages ...page) *simulation {
	w := &simulation{
		t:       t,
		choose:  func(int) int { return 0 },
		list:    func() []page { return pages },
		now:     time.Unix(1_800_000_000, 0).UTC(),
		nodes:   1,
		sync:    syncs.Sync{Name: "s"},
		batches: map[string]*batch{},
	}
	w.forget()
	return w
}

func (w *simulation) forget() {
	w.record = syncs.Sync{}
	w.runs = map[int64]*runFacts{}
	w.tasks = map[string]task.Spec{}
	w.ends = map[runEnd]string{}
}

// recorded returns a copy of what a record of the sync holds.
func recorded(s *syncs.Sync) syncs.Sync {
	c := syncs.Sync{State: s.State, Work: s.Work, Sealed: s.Sealed}
	c.Runs = slices.Clone(s.Runs)
	c.Work.Open = slices.Clone(s.Work.Open)
	c.Work.EndedBatches = slices.Clone(s.Work.EndedBatches)
	if s.Preview != nil {
		preview := *s.Preview
		c.Preview = &preview
	}
	return c
}

// place spreads ids over the nodes.
func (w *simulation) ownerOf(id string) string {
	sum := 0
	for _, c := range id {
		sum += int(c)
	}
	return fmt.Sprint("node", sum%w.nodes)
}

func (w *simulation) apply(ev syncs.Event) *errcode.Error {
	before := recorded(&w.sync)
	seal := func(*plan.Spec) ([]byte, *errcode.Error) { return nil, nil }
	next, effects, err := syncs.Apply(w.sync, ev, syncs.Context{Now: w.now, Gaps: w.gaps, Random: 0.5, OwnerOf: w.ownerOf, Nodes: w.nodes, Seal: seal})
	w.sync = next
	w.pending = append(w.pending, effects...)
	if err != nil && (len(effects) > 0 || !reflect.DeepEqual(before, recorded(&w.sync))) {
		w.t.Fatalf("%T was refused, but has changed the sync", ev)
	}
	if _, ok := ev.(syncs.Approve); ok && err == nil {
		w.runs[w.sync.Last().Number].approved = true
	}
	return err
}

// crash loses everything but the record, and starts another owner.
func (w *simulation) crash() {
	onDemand := w.sync.OnDemand
	w.sync = recorded(&w.record)
	w.sync.Name = "s"
	w.sync.OnDemand = onDemand
	w.pending = nil
	w.call = nil
	w.planner = nil
	w.deleting = nil
	w.late = nil
	w.wake = time.Time{}
	for _, b := range w.batches {
		b.status.Paused = b.status.Paused || onDemand
	}
	if w.sync.Exists() {
		w.apply(syncs.Recovered{OtherProcess: true})
	}
}

// step does one of the things that can happen next, and reports whether there was any.
func (w *simulation) step() bool {
	var possible []func()
	add := func(when bool, action func()) {
		if when {
			possible = append(possible, action)
		}
	}
	add(len(w.pending) > 0, w.execute)
	add(w.call != nil, w.answer)
	add(w.planner != nil, w.plan)
	add(len(w.deleting) > 0, w.deleteInBackground)
	add(len(w.late) > 0 && w.planner != nil, func() { // when it can be mistaken for a report of this planner
		w.apply(w.late[0])
		w.late = w.late[1:]
	})
	for _, id := range slices.Sorted(maps.Keys(w.batches)) {
		b := w.batches[id]
		add(b.status.Result == nil && !b.status.Paused, func() { w.work(id) })
	}
	idle, _ := w.sync.Idle()
	add(!w.wake.IsZero() && (!w.wake.After(w.now) || (!idle && w.wake.Sub(w.now) < time.Minute)), w.tick)
	if len(possible) == 0 {
		return false
	}
	possible[w.choose(len(possible))]()
	return true
}

func (w *simulation) tick() {
	if w.wake.After(w.now) {
		w.now = w.wake
	}
	w.wake = time.Time{}
	w.apply(syncs.Tick{})
}

// runUntilIdle lets everything happen, without faults, until the sync has nothing to do.
func (w *simulation) runUntilIdle() {
	choose := w.choose
	w.choose = func(int) int { return 0 }
	for steps := 0; w.step(); steps++ {
		if steps == 50_000 {
			w.t.Fatalf("the sync does not come to rest: %+v", w.sync.Work)
		}
	}
	w.choose = choose
	if idle, _ := w.sync.Idle(); !idle {
		w.t.Fatalf("the sync waits for nothing: %+v", w.sync.Work)
	}
}

func (w *simulation) execute() {
	effect := w.pending[0]
	w.pending = w.pending[1:]
	switch e := effect.(type) {
	case syncs.Persist:
		w.record = recorded(&w.sync)
		w.checkRecord()
	case syncs.Forget:
		if len(w.batches) > 0 {
			w.t.Fatalf("a deleted sync leaves %d batches", len(w.batches))
		}
		w.forget()
		w.apply(syncs.Forgotten{})
	case syncs.Wake:
		w.wake = e.At
	case syncs.ReportEnd:
		if !e.DryRun && !e.Relisted {
			w.counted = append(w.counted, e.Status)
		}
	case syncs.ReportHealth:
		if e.Health != nil && e.Health.LastStatus != "" {
			w.monitored = append(w.monitored, e.Health.LastStatus)
		}
	case syncs.EndActivity:
		if w.planner != nil { // its listings end early, which looks like the end of the plan
			w.late = append(w.late, syncs.PlanEnded{Plan: w.planner.Plan})
		}
		w.planner = nil
	case syncs.StartPlan:
		if w.planner != nil {
			w.t.Fatalf("two planners")
		}
		if w.runs[e.Run.Number] == nil {
			w.runs[e.Run.Number] = &runFacts{pages: w.list()}
		}
		w.planner = &e
	case syncs.DeleteBatches:
		w.deleting = append(w.deleting, e)
	case syncs.Call:
		if w.call != nil {
			w.t.Fatalf("%T during %T", e, w.call)
		}
		w.call = e
	}
}

// checkRecord checks what the record says about the end of the last run.
func (w *simulation) checkRecord() {
	run := w.record.Last()
	if run == nil || !run.Status.Ended() || run.DryRun {
		return
	}
	at := runEnd{run.Number, run.Step}
	if run.TaskID != "" && !w.record.Work.Outdated && w.ends[at] == "" {
		w.ends[at] = run.TaskID
	}
	if run.Status != syncs.StatusSucceeded {
		return
	}
	facts := w.runs[run.Number]
	left := run.Table.Counts()
	var deletions int64
	for _, p := range facts.pages {
		deletions += p.deletions
	}
	if !facts.complete() || run.Table.Len() != int64(len(facts.pages)) || facts.deleted != deletions ||
		left.Pending.Files+left.Deletable.Files+left.Done[plan.Failed].Files > 0 || left != run.Counts {
		w.t.Fatalf("the run has succeeded with %+v, counted as %+v, after %+v", left, run.Counts, facts)
	}
}

func (f *runFacts) complete() bool {
	return f.listed && !slices.ContainsFunc(f.pages, func(p page) bool { return p.folderErr })
}

// plan lets the planner store a page, fail, or end.
func (w *simulation) plan() {
	p := w.planner
	facts := w.runs[p.Run.Number]
	n := len(p.Run.Table)
	ended := syncs.PlanEnded{Plan: p.Plan}
	switch fault := w.choose(40); {
	case w.listingErr != nil:
		ended.Err = w.listingErr
	case fault == 39:
		ended.Err = errcode.Errorf(errcode.SourceMissing, "no source")
	case fault >= 37:
		ended.Err = errcode.Errorf(errcode.Overloaded, "busy")
	case n == len(facts.pages):
		facts.listed = true
	default:
		next := facts.pages[n]
		ref := plan.PageRef{Name: "page", Last: fmt.Sprintf("%04d", n), Pages: 1}
		ref.Counts.Done[plan.Unchanged].Files = 1
		ref.Counts.Pending.Files = next.copies
		ref.Counts.Pending.Bytes = w.wasted / 10
		ref.Counts.Deletable.Files = next.deletions
		ref.Counts.Done[plan.Unstable].Files = next.unstable
		ref.Counts.SkippedDeletions = next.keptFiles
		ref.Counts.Outdated = next.outdated
		p.Run.Table = append(slices.Clip(p.Run.Table), ref)
		planned := syncs.PagePlanned{Plan: p.Plan, Table: p.Run.Table}
		planned.Cursor = plan.Cursor{After: ref.Last, Listed: plan.Listed{Source: 1, Destination: 1}}
		if next.excludesListed {
			planned.Cursor.Findings.Excluded = 1
		}
		if next.folderErr {
			planned.FolderErrors = []plan.FolderError{{Folder: ref.Last}}
		}
		if p.Run.DryRun {
			planned.Predicted.Done[plan.New].Files = next.copies
			planned.Predicted.Done[plan.Deleted].Files = next.deletions
		}
		w.apply(planned)
		return
	}
	w.planner = nil
	w.apply(ended)
}

// work lets a batch execute its page.
func (w *simulation) work(id string) {
	b := w.batches[id]
	result := b.plan
	c := &result.Counts
	switch fault := w.choose(16); {
	case w.batchErr != nil:
		b.status.Err = w.batchErr
		b.status.Transferred = w.wasted
		w.wastes++
	case fault == 15:
		b.status.Err = errcode.Errorf(errcode.SourceMissing, "no source")
	case b.step == plan.StepDelete:
		w.runs[b.run].deleted += c.Deletable.Files
		c.Done[plan.Deleted].Files += c.Deletable.Files
		c.Deletable.Files = 0
	case fault >= 12, w.fileErr != nil:
		c.Done[plan.Failed].Files += c.Pending.Files
		if fault == 12 {
			c.Blocked += c.Pending.Files
		}
		c.Pending.Files = 0
	default:
		c.Done[plan.New].Files += c.Pending.Files
		c.Pending.Files = 0
	}
	b.status.Result = &result
	b.status.Counts = result.Counts
	if w.choose(2) == 0 {
		w.apply(syncs.BatchCalled{ID: id, Ended: true})
	}
}

// answer executes the call in progress.
func (w *simulation) answer() {
	call := w.call
	w.call = nil
	var result syncs.Result = syncs.CallEnded{}
	mayFail := true
	switch c := call.(type) {
	case syncs.PinSource:
		result = syncs.SourcePinned{}
	case syncs.CheckMounts:
		result = w.checkMounts(&c)
	case syncs.ConfirmMounts:
		result = syncs.MountsConfirmed{Remotes: w.remotes}
	case syncs.ReadRefs:
		refs := after(c.Table, c.After)
		result = syncs.RefsRead{Refs: refs[:min(len(refs), c.Limit)]}
	case syncs.PreparePage:
		counts := &c.Ref.Counts
		counts.Pending.Files += counts.Done[plan.Failed].Files
		counts.Done[plan.Failed].Files = 0
		counts.Blocked = 0
		result = syncs.PagePrepared{Ref: c.Ref}
	case syncs.AppendPages:
		result = syncs.PagesAppended{Table: w.join(c.Table, c.Refs)}
	case syncs.CompleteIndex:
		result = syncs.IndexCompleted{Index: w.join(c.Table, after(c.Index, c.After))}
	default:
		mayFail = false
	}
	switch c := call.(type) {
	case syncs.PollBatches:
		result = w.poll(&c)
	case syncs.FinishFolders:
		result = syncs.FoldersFinished{}
	case syncs.FindFailures:
		result = syncs.FailuresFound{Failures: []plan.Failure{{Err: w.fileErr, Path: "a"}}}
	case syncs.RewriteIndex:
		result = syncs.IndexRewritten{Index: c.Index, Files: 100 * c.Index.Len()}
	case syncs.PauseBatches:
		for _, id := range c.IDs {
			if b := w.batches[id]; b != nil {
				b.status.Paused = true
			}
		}
	case syncs.CompactReport:
		w.apply(syncs.ReportCompacted{Table: c.Past.Table})
		return
	case syncs.WrapUp:
		w.deleteBatches(c.Batches)
		w.createTasks(c.Tasks)
		w.createTasks(c.Notices.Tasks(plan.Failure{}))
	case syncs.Purge:
		for _, id := range c.Batches {
			delete(w.batches, id)
		}
	}
	if mayFail && w.choose(100) == 99 {
		result = syncs.CallFailed{Err: errcode.Errorf(errcode.StoreCorrupt, "a page is lost")}
	}
	w.apply(result)
}

func after(table plan.Table, path string) []plan.PageRef {
	return slices.DeleteFunc(slices.Clone(table), func(ref plan.PageRef) bool { return ref.Last <= path })
}

func (w *simulation) join(table plan.Table, refs []plan.PageRef) plan.Table {
	if len(refs) > 0 && refs[0].Last <= table.Last() {
		w.t.Fatalf("page %s is appended after page %s", refs[0].Last, table.Last())
	}
	return slices.Concat(table, refs)
}

func (w *simulation) poll(c *syncs.PollBatches) (result syncs.BatchesPolled) {
	for _, r := range c.Requests {
		report := syncs.BatchReport{ID: r.ID}
		if w.batches[r.ID] == nil && r.Op == syncs.CreateBatch {
			w.checkNewBatch(&c.Pass, &r)
			w.batches[r.ID] = &batch{run: c.Run.Number, step: c.Run.Step, plan: r.Plan}
			w.batches[r.ID].status.Counts = r.Plan.Counts
		}
		if b := w.batches[r.ID]; b != nil {
			b.status.Paused = b.status.Paused && r.Op != syncs.CreateBatch
			if r.Op == syncs.CancelBatch && b.status.Result == nil {
				b.status.Result = &b.plan
			}
			status := b.status
			report.Status = &status
		}
		if w.choose(20) == 19 {
			report = syncs.BatchReport{ID: r.ID, Err: errcode.Errorf(errcode.Overloaded, "the response is lost")}
		}
		result.Reports = append(result.Reports, report)
	}
	return result
}

func (w *simulation) awaitsResult(id string) bool {
	return slices.ContainsFunc(w.record.Work.Open, func(b syncs.OpenBatch) bool {
		return b.ID == id && b.Result == nil
	})
}

func (w *simulation) checkNewBatch(pass *syncs.Pass, r *syncs.BatchRequest) {
	if !w.awaitsResult(r.ID) {
		w.t.Fatalf("a batch is created that the record does not name")
	}
	if pass.Run.DryRun || pass.Spec.DryRun {
		w.t.Fatalf("a dry run creates a batch")
	}
	if pass.Run.Step != plan.StepDelete {
		return
	}
	facts := w.runs[pass.Run.Number]
	counts := pass.Run.Table.Counts()
	switch {
	case !facts.complete():
		w.t.Fatalf("deletions follow an incomplete listing: %+v", facts)
	case counts.Pending.Files > 0 || counts.Done[plan.Failed].Files > counts.Blocked:
		w.t.Fatalf("deletions begin before all files are copied: %+v", counts)
	case counts.Deletable.Files > maxDeletions && !facts.approved:
		w.t.Fatalf("%d deletions begin without approval", counts.Deletable.Files)
	}
}

func (w *simulation) deleteInBackground() {
	e := w.deleting[0]
	w.deleting = w.deleting[1:]
	w.deleteBatches(e.IDs)
	w.apply(syncs.BatchesDeleted(e))
}

func (w *simulation) deleteBatches(ids []string) {
	for _, id := range ids {
		if w.awaitsResult(id) {
			w.t.Fatalf("a batch is deleted before its result is recorded")
		}
		delete(w.batches, id)
	}
}

func (w *simulation) createTasks(tasks []task.State) {
	run := w.record.Last()
	for _, t := range tasks {
		if !run.Status.Ended() || run.DryRun {
			w.t.Fatalf("a task is created for %+v", run)
		}
		at := runEnd{run.Number, run.Step}
		if id := w.ends[at]; id != "" && id != t.ID && t.Spec.Kind != task.Notification {
			w.t.Fatalf("%+v has two tasks", at)
		}
		w.tasks[t.ID] = t.Spec
	}
}

func between(source, destination string) plan.Spec {
	return plan.Spec{Template: request.Spec{Source: place.EndAt(source), Destination: place.EndAt(destination)}}
}
