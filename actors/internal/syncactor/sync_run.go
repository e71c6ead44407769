package syncactor

import (
	"cmp"
	"context"
	"slices"
	"time"

	"godwit/actors/internal/batchactor"
	"godwit/actors/internal/places"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/storage/pages"
	"godwit/storage/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

const (
	// slowPage is the time after which a page with work is closed even if it is not full.
	slowPage = 700 * time.Millisecond
	// In a cluster, each of the first smallPages pages is closed after about smallPagePaths paths
	// that need work, so that even a small sync has enough pages for all nodes.
	smallPages     = 64
	smallPagePaths = 100
	// previewConnections is how many files a dry run compares at a time. It has no slot, so it uses
	// few connections.
	previewConnections = 8
)

// carryOut resumes the run at its current step, and returns how the run ended.
func (w *syncWorker) carryOut(ctx context.Context) *runEnd {
	run := &w.run
	for {
		if err := w.step(ctx); err != nil {
			return &runEnd{status: syncs.StatusFailed, err: err}
		}
		next, status, reason := syncs.Next(&w.state.Spec, run)
		if next == syncs.StepUnblock {
			w.awaitNameCaches(ctx)
		}
		if next != "" {
			run.Step = next
			w.publish(nil)
			continue
		}
		end := &runEnd{status: status, reason: reason, index: run.Table}
		if run.DryRun {
			end.index = w.state.Index
		} else if !w.finishFolders(ctx) && status == syncs.StatusSucceeded {
			end.status = syncs.StatusIncomplete
		}
		w.publish(nil)
		return end
	}
}

// step executes the current step. Afterwards the table of the run has the step's results.
func (w *syncWorker) step(ctx context.Context) *errcode.Error {
	ctx, cancel := context.WithCancel(backend.Retried(ctx, time.Now())) // a run stops at its first refused login
	defer cancel()
	if err := w.pin(ctx); err != nil {
		return err
	}
	stillMounted, err := w.checkMounts(ctx)
	if err != nil {
		return err
	}
	var planned chan planProgress
	if !w.run.Planned {
		planned = make(chan planProgress, maxWindow) // the planner does not wait for the writes of the dealer
		p := &planner{syncWorker: w, spec: w.specOfRun(), run: w.run, out: planned}
		panics.Go(ctx, func() { p.planAll(ctx) })
	}
	if err := w.deal(ctx, planned); err != nil {
		return err
	}
	return stillMounted()
}

// pin fixes the revision of a source that has revisions, for the whole run.
func (w *syncWorker) pin(ctx context.Context) *errcode.Error {
	t := &w.state.Spec.Template
	at := backend.LocationOf(t, t.Source)
	source, _ := w.cfg.Stores.BackendsOf(t).Resolve(at) // the listing reports the error
	pinner, pins := source.(backend.Pinner)
	for failures := 1; pins && w.work.GetSource() == ""; failures++ {
		url, err := pinner.Pin(ctx, at)
		if err != nil && (!backend.AsError(err).Code.Retryable() || failures > t.Retries || retry.Wait(ctx, failures, w.cfg.Random) != nil) {
			return backend.AsError(err)
		}
		w.work.Source = url
	}
	return nil
}

// specOfRun returns the settings with the source at its pinned revision.
func (w *syncWorker) specOfRun() *syncs.Spec {
	spec := w.state.Spec
	if pinned := w.work.GetSource(); pinned != "" {
		spec.Template.Source.Place = place.Of(pinned)
	}
	return &spec
}

// abort stops the batches of a run and returns how the run ended. The sync's index keeps the new
// entries for the paths that the run has finished, and the earlier entries for the paths that it
// has not reached.
func (w *syncWorker) abort(ctx context.Context) *runEnd {
	end := &runEnd{status: syncs.Status(w.work.GetEnding()), index: w.state.Index}
	err := w.deal(ctx, nil)
	if err == nil && !w.run.DryRun {
		err = w.usePages(ctx, func() error {
			index, err := w.withRestOfIndex(ctx)
			if err == nil {
				end.index = index
			}
			return err
		})
	}
	w.warn(ctx, "the progress of an unfinished run is lost", err)
	w.publish(nil)
	return end
}

func (w *syncWorker) withRestOfIndex(ctx context.Context) (syncs.Table, error) {
	if w.run.Planned {
		return w.run.Table, nil
	}
	var rest []syncs.PageRef
	for ref, err := range w.pages.Refs(ctx, w.state.Index, pages.Query{After: w.run.Cursor.After}) {
		if err == nil && len(rest) == 0 && w.run.Cursor.After != "" {
			var entries []syncs.Entry
			if entries, err = w.pages.Get(ctx, ref); err == nil {
				entries = slices.DeleteFunc(entries, func(e syncs.Entry) bool { return e.Path <= w.run.Cursor.After })
				ref, err = w.pages.Put(ctx, w.run.Number, entries)
			}
		}
		if err != nil {
			return nil, err
		}
		rest = append(rest, ref)
	}
	return w.pages.Append(ctx, w.run.Number, w.run.Table, rest...)
}

// planner plans a run in its own goroutine. It uses only the immutable fields of the worker.
type planner struct {
	*syncWorker
	spec *syncs.Spec
	// run has the plan so far: its cursor, table and gaps.
	run syncs.Run
	out chan<- planProgress
	// lastCut is when the previous page ended, and paths counts the paths since the current page
	// first had work.
	lastCut time.Time
	paths   int
}

// planProgress is a plan whose pages are stored, or the error that has ended it.
type planProgress struct {
	run syncs.Run
	err *errcode.Error
}

func (p *planner) send(ctx context.Context, err *errcode.Error) {
	run := p.run
	run.Gaps = slices.Clone(run.Gaps)
	select {
	case p.out <- planProgress{run, err}:
	case <-ctx.Done():
	}
}

// planAll plans to the end. After a temporary error it resumes at the cursor.
func (p *planner) planAll(ctx context.Context) {
	for failures := 1; ; failures++ {
		before := p.run.Cursor.After
		err := p.plan(ctx)
		if p.run.Cursor.After != before {
			failures = 1
		}
		if err == nil || !err.Code.Retryable() || failures > p.spec.Template.Retries {
			p.run.Planned, p.run.Reason = err == nil && ctx.Err() == nil, ""
			p.send(ctx, err)
			return
		}
		p.run.Reason = "the listing will be retried: " + err.Error()
		if p.send(ctx, nil); retry.Wait(ctx, failures, p.cfg.Random) != nil {
			return
		}
	}
}

func (p *planner) plan(ctx context.Context) *errcode.Error {
	rules, after := p.spec.Rules(p.run.Number, p.run.Started), p.run.Cursor.After
	m, err := p.cfg.OpenMirror(p.spec, rules)
	if err != nil {
		return record.AsError(err)
	}
	if after == "" {
		if err := p.checkEnds(ctx, m); err != nil {
			return err
		}
	}
	lost := func(err error) {
		p.run.IndexLost = true
		p.warn(ctx, "a page of the index is lost; its files are compared as in a first run", record.StoreError(err))
	}
	p.lastCut = time.Now()
	for page, err := range syncs.Plan(rules, syncs.Input{
		Source: m.ListSource(ctx, after), Destination: m.ListDestination(ctx, after), Hidden: m.HidesSource,
		Index: p.pages.Index(ctx, p.state.Index, after, lost), From: p.run.Cursor, Due: p.due,
	}) {
		if ctx.Err() != nil { // the listings have ended early
			return record.AsError(context.Cause(ctx))
		}
		if err != nil {
			return record.AsError(err)
		}
		if err := p.store(ctx, m, page); err != nil {
			return err
		}
		p.send(ctx, nil)
		p.lastCut, p.paths = time.Now(), 0
	}
	return nil
}

func (p *planner) due() bool {
	p.paths++
	// Vary the page lengths. Otherwise the batches of a node, which share its rate, would all end
	// together.
	length := smallPagePaths/2 + int(p.run.Table.Len())*37%smallPagePaths
	if _, nodes := p.cfg.Place(""); nodes > 1 && p.paths >= length && p.run.Table.Len() < smallPages {
		return true
	}
	return time.Since(p.lastCut) >= slowPage*time.Duration(1+min(p.run.Table.Len(), 10))
}

// store stores a page and moves the cursor past it.
func (p *planner) store(ctx context.Context, m *syncio.Mirror, page *syncs.Page) *errcode.Error {
	for _, g := range page.Gaps {
		missing := !g.AtDestination && page.Next.Listed.Source == 0
		if g.Folder == "" && (missing || syncio.StopsRun(g.Err)) {
			return g.Err
		}
	}
	counts := p.run.Counts
	if p.run.DryRun {
		predicted, err := p.predict(ctx, m, page.Entries)
		if err != nil {
			return err
		}
		counts.Add(predicted)
	}
	table := p.run.Table
	if err := p.usePages(ctx, func() error {
		ref, err := p.pages.Put(ctx, p.run.Number, page.Entries)
		if err == nil {
			table, err = p.pages.Append(ctx, p.run.Number, p.run.Table, ref)
		}
		return err
	}); err != nil {
		return err
	}
	p.run.Table, p.run.Cursor, p.run.Counts, p.run.Reason = table, page.Next, counts, ""
	p.run.AddGaps(page.Gaps)
	return nil
}

// predict compares files as a real run does, and counts the entries as if their remaining actions had
// succeeded.
func (p *planner) predict(ctx context.Context, m *syncio.Mirror, entries []syncs.Entry) (counts syncs.Counts, _ *errcode.Error) {
	t, links := &p.spec.Template, p.cfg.Links
	limit, path := batchactor.NewRunLimit(t, links.Now), links.Path(places.Host(t.Server().URL()), t)
	hooks := syncio.Hooks{Concurrency: min(m.Concurrency(), previewConnections)}
	hooks.Transferred = func(ctx context.Context, n int) error {
		return cmp.Or(limit.Wait(ctx, n), path.Wait(ctx, n))
	}
	if err := m.Preview(ctx, entries, hooks); err != nil {
		panics.Raise(err)
		return counts, record.AsError(err)
	}
	for _, e := range entries {
		if e.Action != syncs.NoAction {
			e.Action, e.Synced = syncs.NoAction, nil
		}
		counts.Count(&e, p.run.Number)
	}
	return counts, nil
}
