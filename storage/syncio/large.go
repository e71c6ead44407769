package syncio

import (
	"context"
	"errors"
	"slices"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

// prepareLarge prepares a large file to be copied by a transfer. It performs the steps that the
// transfer would not: it gets an exact version of the source, refuses a path through a local link,
// and creates the backup.
func (t *task) prepareLarge(ctx context.Context) error {
	if !exact(t.Source) {
		if v, err := t.source.stat(ctx, t.Path); err != nil {
			return err
		} else if v != nil {
			t.Source = new(described(t.Source, *v))
		}
	}
	if err := t.obstacle(ctx); err != nil {
		return err
	}
	if err := t.makeRoom(ctx); err != nil || t.destination.local == nil {
		return err
	}
	return t.destination.local.MakeFolder(ctx, t.destination.at(t.Path))
}

// MustReplace reports whether the transfer of a new large file needs the permission to replace one,
// because the server has no conditional writes. It gets that only while the name is free, and only
// in a sync that may overwrite files, or in a move, which has no other way.
func (s *Syncer) MustReplace(ctx context.Context, e *syncs.Entry) (bool, error) {
	x := s.destination
	server, ok := x.backend.(backend.ConditionChecker)
	if !ok || e.Destination != nil || (s.spec.IfExists != request.IfExistsOverwrite && !s.spec.RemoveSource) {
		return false, nil
	}
	if !s.unconditional.Load() && !errors.Is(server.CheckConditions(ctx, x.at(e.Path)), storage.ErrUnsupported) {
		return false, nil
	}
	there, err := x.stat(ctx, e.Path)
	return there == nil, err
}

// Overtaken handles the transfer of a large file that has not found the version that it was to replace. As for a
// small file, the entry ends, or is left to the caller to replace what the destination has now.
func (s *Syncer) Overtaken(ctx context.Context, e *syncs.Entry, guard func(context.Context) error) error {
	return s.oneWith(ctx, e, Hooks{Guard: guard}, func(t *task, ctx context.Context) error {
		switch err := t.lookAgain(ctx); {
		case errcode.Has(err, errcode.DestExists):
			return t.finishExisting(ctx)
		case err != nil:
			return err
		}
		if t.mayKeep(&t.Entry) {
			if err := t.keepIfNewer(ctx); err != nil || t.Action != syncs.Copy {
				return err
			}
		}
		return t.prepareLarge(ctx)
	})
}

// Finish ends an entry whose large file the caller has copied. stored has the size, the ETag and the CRC-64 of
// the copy, if the caller knows them. A returned error concerns the whole run, and leaves the entry pending.
func (s *Syncer) Finish(ctx context.Context, e *syncs.Entry, stored backend.Info) error {
	return s.one(ctx, e, func(t *task, ctx context.Context) error {
		written, err := t.copied(ctx, stored)
		if err == nil {
			written, err = t.keepAttributes(ctx, written, time.Time{})
		}
		if err != nil {
			return err
		}
		source := *t.Source
		if !exact(&source) { // the caller has kept the listed version; the copy has the time of its source
			if v, _ := t.source.stat(ctx, t.Path); v != nil && v.Size == written.Size && v.SameTime(&written) {
				source = *v
				source.Seen = t.Source.Seen
			}
		}
		pending := t.Entry
		synced := t.rules.InSync(source, written)
		synced.CRC64 = stored.CRC64
		synced.HasCRC64 = stored.HasCRC64
		t.Succeed(t.Outcome, synced)
		err = t.proveArrival(ctx, pending)
		if errors.Is(err, filemove.ErrDamaged) {
			t.Fail(backend.AsError(err)) // the run retries it with a new transfer
			return nil
		}
		return err
	})
}

// copied returns the version of a large file's copy. In a bucket, the ETag that the server has
// confirmed is the whole version, as it is for a small file.
func (t *task) copied(ctx context.Context, stored backend.Info) (content.Version, error) {
	if stored.ETag != "" && t.rules.DestinationScheme.HasBuckets() {
		return t.destination.version(stored), nil
	}
	return t.destination.written(ctx, t.Path)
}

// FinishExisting is like [Syncer.Finish], for a new file whose name already existed. The entry
// succeeds if both files have the same content.
func (s *Syncer) FinishExisting(ctx context.Context, e *syncs.Entry) error {
	return s.one(ctx, e, (*task).finishExisting)
}

func (t *task) finishExisting(ctx context.Context) error {
	r, err := t.readSource(ctx)
	if err != nil {
		return t.sourceFailed(ctx, err)
	}
	return t.existing(ctx, r)
}

// changeCodes are the errors with which a transfer fails if its source has changed.
var changeCodes = []errcode.Code{errcode.SizeExceeded, errcode.SizeShort, errcode.SourceChanged}

// FinishFailed is like [Syncer.Finish], for a transfer that has failed with an error that concerns only
// its file. The entry gets the outcome that a small file would have.
func (s *Syncer) FinishFailed(ctx context.Context, e *syncs.Entry, cause *errcode.Error) error {
	// The status 404 may also come from the server that an upload writes to.
	aboutSource := s.spec.Template.Direction == request.Download || cause.Op == errcode.OpReadSource
	switch {
	case cause.Code == errcode.DestExists:
		return s.FinishExisting(ctx, e)
	case s.rules.CopiesListedVersion() && slices.Contains(changeCodes, cause.Code):
		return s.one(ctx, e, func(t *task, ctx context.Context) error {
			err := t.postponeIfChanged(ctx)
			if err == nil && t.Action != syncs.NoAction {
				t.Fail(cause)
			}
			return err
		})
	case cause.Code == errcode.SourceMissing, cause.Code == errcode.StoreArchived, aboutSource && errcode.IsMissing(cause):
		return s.one(ctx, e, func(t *task, ctx context.Context) error { return t.sourceFailed(ctx, cause) })
	}
	e.Fail(s.explainFailure(cause))
	return nil
}

func (s *Syncer) one(ctx context.Context, e *syncs.Entry, action func(*task, context.Context) error) error {
	return s.oneWith(ctx, e, Hooks{}, action)
}

func (s *Syncer) oneWith(ctx context.Context, e *syncs.Entry, hooks Hooks, action func(*task, context.Context) error) error {
	t := &task{
		page:              s.newPage([]syncs.Entry{*e}, hooks),
		Entry:             *e,
		result:            e,
		listed:            e.Source,
		listedDestination: e.Destination,
	}
	return t.retry(ctx, []*task{t}, action)
}
