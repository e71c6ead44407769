package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// Apply executes all actions except Delete, and changes the entries in place. A returned
// error concerns the whole run, and the entries that have not ended are still pending.
func (s *Syncer) Apply(ctx context.Context, entries []syncs.Entry, hooks Hooks) error {
	pending := func(e *syncs.Entry) bool { return e.Action != syncs.NoAction && e.Action != syncs.Delete }
	return s.applyEach(ctx, entries, hooks, pending, (*applier).apply)
}

// Preview executes the actions Stat and Verify as [Syncer.Apply] does, and changes nothing at the
// destination. Afterwards the entries that a run would copy have the action Copy.
func (s *Syncer) Preview(ctx context.Context, entries []syncs.Entry, hooks Hooks) error {
	undecided := func(e *syncs.Entry) bool { return e.Action == syncs.Stat || e.Action == syncs.Verify || s.mayKeep(e) }
	return s.applyEach(ctx, entries, hooks, undecided, func(a *applier, ctx context.Context) error {
		a.preview = true
		return a.apply(ctx)
	})
}

// applyEach calls action with an applier for each entry that selects accepts.
func (s *Syncer) applyEach(
	ctx context.Context, entries []syncs.Entry, hooks Hooks, selects func(*syncs.Entry) bool, action func(*applier, context.Context) error,
) error {
	if hooks.Memory == nil {
		hooks.Memory = backend.NewBufferPool(syncs.LargeFile)
	}
	again := newRelister(s.pair, entries)
	return s.execute(ctx, entries, hooks, selects, func(_ int, e *entry) attempt {
		a := s.newApplier(e, &hooks, again)
		return func(ctx context.Context) error { return a.try(ctx, action) }
	})
}

// applier chooses the steps for the action of an entry.
type applier struct {
	*entry
	shown   syncs.Shown
	learned *learned
	// resumed is [Hooks.Resumed].
	resumed bool

	remover   sourceRemover
	preparer  preparer
	reader    reader
	verifier  verifier
	recovery  recovery
	stability stability
	copier    copier
	mover     mover
}

func (s *Syncer) newApplier(e *entry, hooks *Hooks, again *relister) *applier {
	a := &applier{entry: e, shown: s.Shown, learned: &s.learned, resumed: hooks.Resumed}
	a.remover = sourceRemover{entry: e, archive: s.archive}
	a.preparer = preparer{entry: e, backups: backupMaker{entry: e, backup: s.backup}}
	a.reader = reader{entry: e, preparer: &a.preparer, relister: again, transferred: hooks.Transferred}
	a.verifier = verifier{entry: e, reader: &a.reader}
	a.recovery = recovery{entry: e, verifier: &a.verifier}
	a.stability = stability{entry: e, reader: &a.reader, recovery: &a.recovery}
	a.copier = copier{
		entry:     e,
		preparer:  &a.preparer,
		reader:    &a.reader,
		verifier:  &a.verifier,
		stability: &a.stability,
		memory:    hooks.Memory,
		learned:   &s.learned,
	}
	a.mover = mover{entry: e, preparer: &a.preparer, reader: &a.reader, verifier: &a.verifier, recovery: &a.recovery, stability: &a.stability}
	return a
}

// try makes one attempt at an action.
func (a *applier) try(ctx context.Context, action func(*applier, context.Context) error) error {
	copies := a.Action == syncs.Copy
	shared := ctx
	if !a.reader.whole {
		shared = a.item.Share(ctx, &a.Entry)
	}
	if err := a.copier.keepingAttributes(shared, func() error { return action(a, shared) }); err != nil {
		return err
	}
	a.item.Disconnect()
	if copies && a.Action == syncs.NoAction && a.Outcome != syncs.Failed {
		a.learned.hasCopied.Store(true)
	}
	a.copier.confirmKey(ctx)
	return nil
}

// apply executes actions until the entry has ended or is left to the caller.
func (a *applier) apply(ctx context.Context) error {
	if err := a.item.Connect(ctx); err != nil {
		return err
	}
	switch a.Action {
	case syncs.RemoveSource:
		if err := a.checkShown(ctx, a.shown); err != nil {
			return err
		}
		return a.remover.removeSource(ctx)
	case syncs.Restore:
		return a.remover.restore(ctx)
	}
	if _, err := a.remover.finishRemoval(ctx, a.Path); err != nil {
		return err
	}
	if a.Action == syncs.RecoverCopy {
		return a.recovery.recoverCopy(ctx)
	}
	if a.resumed && !a.source.Scheme.IsStore() {
		a.Opened = true // perhaps by the interrupted attempt
	}
	if a.maybeWritten && !a.preview {
		if err := a.recovery.recover(ctx); err != nil {
			return err
		}
	}
	if a.Action == syncs.Stat {
		if err := a.verifier.statBoth(ctx); err != nil {
			return err
		}
	}
	if err := a.stability.confirmStable(ctx); err != nil {
		return err
	}
	if a.Action == syncs.Verify {
		verify := a.verifier.verify
		switch {
		case a.rules.RemoveSource:
			verify = a.mover.verifyMove
		case a.rules.StoredAgain(&a.Entry):
			verify = a.verifier.refresh
		case a.verifier.needsRecheck():
			verify = a.verifier.recheck
		}
		if err := verify(ctx); err != nil {
			return err
		}
	}
	if a.mayKeep(&a.Entry) {
		if err := a.reader.keepIfNewer(ctx); err != nil {
			return err
		}
	}
	if a.Action != syncs.Copy || a.preview {
		return nil
	}
	if err := a.checkShown(ctx, a.shown); err != nil {
		return err
	}
	pending := a.Entry
	a.copier.verified = false
	err := a.renameOrCopy(ctx)
	if err == nil {
		return a.remover.proveArrival(ctx, pending, a.copier.verified)
	}
	if a.preparer.clearsFolder(ctx, err) {
		return a.apply(ctx)
	}
	return err
}

// renameOrCopy executes the action Copy.
func (a *applier) renameOrCopy(ctx context.Context) error {
	if a.rules.Renames {
		if err := a.mover.rename(ctx); !errcode.Has(err, errcode.NotRenamed) {
			return a.preparer.explainObstacle(ctx, err)
		}
	}
	if a.Source.Kind == content.Link && a.rules.Links != syncs.LinksKeep {
		a.Skip()
		return nil
	}
	return a.copier.copy(ctx)
}
