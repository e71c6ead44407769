package syncio

import (
	"context"
	"errors"
	"slices"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// Apply executes all actions except Delete and updates the entries in place. A returned error affects the whole run,
// and unfinished entries stay pending.
func (s *Syncer) Apply(ctx context.Context, entries []plan.Entry, hooks Hooks) error {
	pending := func(e *plan.Entry) bool { return e.Action != plan.NoAction && e.Action != plan.Delete }
	if len(entries) > 0 && !s.rules.Outbox { // after a crash, an outbox may deliver the files in flight again
		s.pool.PrepareUploads(ctx, len(entries), entries[0].Path)
	}
	// Removals follow copies with the same login, and each client tries a password once before it uses it widely.
	if !slices.ContainsFunc(entries, func(e plan.Entry) bool { return pending(&e) && !e.IsRemoving() }) {
		s.pool.LoggedIn.Store(true)
	}
	if s.pool.PrepareDownloads(len(entries)) {
		defer s.source.prefetchFolderModes(ctx, entries, s.destination)()
	}
	return s.applyEach(ctx, entries, hooks, false, pending, (*applier).apply)
}

// Preview executes the Stat and Verify actions like [Syncer.Apply], without changing the destination. Afterwards, the
// entries that a real run would copy have the action Copy.
func (s *Syncer) Preview(ctx context.Context, entries []plan.Entry, hooks Hooks) error {
	undecided := func(e *plan.Entry) bool { return e.Action == plan.Stat || e.Action == plan.Verify || s.mayKeep(e) }
	return s.applyEach(ctx, entries, hooks, true, undecided, (*applier).apply)
}

// step is an applier method, or a function with the same signature.
type step func(*applier, context.Context, *plan.Entry) error

// applyEach calls do for each entry for which selects returns true.
func (s *Syncer) applyEach(ctx context.Context, entries []plan.Entry, hooks Hooks, preview bool, selects func(*plan.Entry) bool, do step) error {
	if hooks.Memory == nil {
		hooks.Memory = backend.NewBufferPool(plan.LargeFile)
	}
	p := &page{pair: s.pair, guard: hooks.Guard, grace: hooks.Grace, preview: preview}
	again := newRelister(s.pair, entries)
	return s.execute(ctx, entries, hooks, selects, func(_ int, e *plan.Entry, at *attempt) action {
		a := s.newApplier(p, at, &hooks, again)
		a.copier.alternate = e.Unrecorded
		return func(ctx context.Context) error { return a.try(ctx, e, do) }
	})
}

// applier chooses and runs the steps for an entry's action.
type applier struct {
	*page
	attempt *attempt
	shown   plan.Previewed
	learned *learned
	// archive is the archive folder, or nil.
	archive *side
	// resumed is [Hooks.Resumed].
	resumed bool

	attributes attributeKeeper
	newer      newerCheck
	prover     prover
	preparer   preparer
	reader     reader
	verifier   verifier
	recovery   recovery
	stability  stability
	copier     copier
	arrivals   arrivalVerifier
}

func (s *Syncer) newApplier(p *page, at *attempt, hooks *Hooks, again *relister) *applier {
	a := &applier{page: p, attempt: at, shown: s.Previewed, learned: &s.learned, archive: s.archive, resumed: hooks.Resumed}
	a.attributes = attributeKeeper{page: p}
	a.newer = newerCheck{page: p, learned: &s.learned}
	a.prover = prover{p}
	a.preparer = preparer{page: p, backups: backupMaker{pair: s.pair, backup: s.backup}}
	a.reader = reader{page: p, attempt: at, preparer: &a.preparer, relister: again, transferred: hooks.Transferred}
	a.verifier = verifier{page: p, attempt: at, reader: &a.reader, attributes: &a.attributes}
	a.recovery = recovery{page: p, attempt: at, verifier: &a.verifier}
	a.stability = stability{page: p, attempt: at, reader: &a.reader, recovery: &a.recovery, learned: &s.learned}
	a.copier = copier{
		page:      p,
		attempt:   at,
		preparer:  &a.preparer,
		reader:    &a.reader,
		verifier:  &a.verifier,
		stability: &a.stability,
		newer:     &a.newer,
		memory:    hooks.Memory,
		learned:   &s.learned,
	}
	a.arrivals = arrivalVerifier{page: p, attempt: at, reader: &a.reader, verifier: &a.verifier, stability: &a.stability}
	return a
}

// try makes a single attempt to run do on the entry.
func (a *applier) try(ctx context.Context, e *plan.Entry, do step) error {
	copies := e.Action == plan.Copy
	a.attributes.refusal = nil
	shared := ctx
	if !a.reader.whole {
		shared = a.attempt.item.Share(ctx, e)
	}
	if err := a.copier.keepingAttributes(shared, e, func() error { return do(a, shared, e) }); err != nil {
		blocked := a.rules.AwaitingSpace(backend.AsError(err))
		if blocked == nil || filework.IsStop(err) {
			return err
		}
		e.Fail(blocked)
	}
	a.attempt.item.Disconnect()
	if copies && e.Action == plan.NoAction && e.Outcome != plan.Failed {
		a.learned.hasCopied.Store(true)
	}
	a.copier.confirmKey(ctx, e)
	a.attributes.reportRefusal(e)
	return nil
}

// apply executes actions until the entry is finished or must be handled by the caller.
func (a *applier) apply(ctx context.Context, e *plan.Entry) error {
	if err := a.attempt.item.Connect(ctx); err != nil {
		return err
	}
	return a.policy.apply(ctx, a, e)
}

// deliver executes the Stat, Verify and Copy actions. It calls write to perform the copy.
func (a *applier) deliver(ctx context.Context, e *plan.Entry, write func(context.Context, *plan.Entry) error) error {
	if a.resumed && !a.source.Scheme.IsStore() {
		e.Opened = true // the interrupted attempt may have opened it
	}
	if a.attempt.maybeWritten && !a.preview {
		if err := a.recovery.recover(ctx, e); err != nil {
			return err
		}
	}
	if e.Action == plan.Stat {
		if err := a.verifier.statBoth(ctx, e); err != nil {
			return err
		}
	}
	if err := a.newer.leaveSource(ctx, e); err != nil {
		return err
	}
	if err := a.stability.confirmStable(ctx, e); err != nil {
		return err
	}
	if e.Action == plan.Verify {
		if err := a.policy.verify(ctx, a, e); err != nil {
			return err
		}
	}
	if a.mayKeep(e) {
		if err := a.reader.keepIfNewer(ctx, e); err != nil {
			return err
		}
	}
	if e.Action != plan.Copy || a.preview {
		return nil
	}
	if err := a.checkPreviewed(ctx, e, a.shown); err != nil {
		return err
	}
	if err := a.newer.keepDestination(ctx, e); err != nil {
		return err
	}
	pending := *e
	a.copier.verified = false
	err := write(ctx, e)
	if err == nil {
		return a.proveArrival(ctx, e, pending, a.copier.verified)
	}
	if err := a.preparer.clearFolder(ctx, e, err); err != nil {
		return err
	}
	return a.apply(ctx, e)
}

// proveArrival verifies a copy that was just made; see [prover.proveArrival]. If the copy was corrupt, it also forgets
// the destination version from the listing, because that file no longer exists.
func (a *applier) proveArrival(ctx context.Context, e *plan.Entry, pending plan.Entry, verified bool) error {
	err := a.prover.proveArrival(ctx, e, pending, verified)
	if errors.Is(err, filemove.ErrDamaged) {
		a.attempt.listedDestination = nil
	}
	return err
}

func (a *applier) copy(ctx context.Context, e *plan.Entry) error {
	if e.Source.Kind == content.Link && a.rules.Links != plan.LinksKeep {
		a.rules.Skip(e)
		return nil
	}
	return a.copier.copy(ctx, e)
}
