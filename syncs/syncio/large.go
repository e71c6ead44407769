package syncio

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// prepareLarge prepares a large file to be copied by a transfer. It performs the steps that the transfer would not: it
// gets the source's exact version, rejects a path through a local symlink, and creates the backup.
func (c *copier) prepareLarge(ctx context.Context, e *plan.Entry) error {
	if !filetree.Exact(e.Source) {
		switch info, err := c.source.Describe(ctx, e.Path); {
		case err == nil && !info.Dir:
			e.Source = new(c.source.Refined(e.Source, info))
		case err != nil && !backend.IsMissing(err) && !errors.Is(err, backend.ErrFolder):
			return err
		}
	}
	if err := c.preparer.obstacle(ctx, e); err != nil {
		return err
	}
	if err := c.preparer.makeRoom(ctx, e, c.attempt.maybeWritten); err != nil {
		return err
	}
	if c.destination.Local != nil {
		return c.destination.Local.MakeFolder(ctx, c.destination.At(e.Path))
	}
	return c.verifier.attributes.revokeAccess(ctx, e)
}

// KeepNewer fails a large file's entry if the run was delayed and the transfer would replace a file written after the
// run was submitted. It is called just before the transfer starts or resumes, which may be days after [Syncer.Apply].
// After that, the transfer does this check itself.
func (s *Syncer) KeepNewer(ctx context.Context, e *plan.Entry) error {
	if !s.forDestination(s.rules.Submission.Submission).Delayed || e.Destination == nil {
		return nil
	}
	return s.one(ctx, e, nil, func(a *applier, ctx context.Context, e *plan.Entry) error { return a.newer.keepDestination(ctx, e) })
}

// Overtaken handles a large file whose transfer found that another writer had changed the destination. As with a small
// file, the entry is either finished or left pending so that the caller can replace the current destination file.
func (s *Syncer) Overtaken(ctx context.Context, e *plan.Entry, guard Guard) error {
	return s.one(ctx, e, guard, func(a *applier, ctx context.Context, e *plan.Entry) error {
		switch err := a.copier.lookAgain(ctx, e); {
		case errcode.Has(err, errcode.DestExists):
			return a.finishExisting(ctx, e)
		case err != nil:
			return err
		}
		if a.mayKeep(e) {
			if err := a.reader.keepIfNewer(ctx, e); err != nil || e.Action != plan.Copy {
				return err
			}
		}
		return a.copier.prepareLarge(ctx, e)
	})
}

// Finish completes an entry whose large file the caller has copied. stored holds the copy's size, ETag and CRC-64, if
// known. A returned error affects the whole run and leaves the entry pending.
func (s *Syncer) Finish(ctx context.Context, e *plan.Entry, stored backend.Info) error {
	return s.one(ctx, e, nil, func(a *applier, ctx context.Context, e *plan.Entry) error {
		growsLocally := a.source.Growing && a.source.Local != nil
		if growsLocally && stored.Size < e.Source.Size { // truncated before its upload started
			return errcode.Shrunk(e.Source.Size, stored.Size)
		}
		written, err := a.copier.copied(ctx, e, stored)
		if err == nil {
			written, err = a.attributes.keep(ctx, e, written, time.Time{})
		}
		if err != nil {
			return err
		}
		source := *e.Source
		if !filetree.Exact(&source) { // still the listed version; the copy has the source's exact time
			if v, _ := a.source.Stat(ctx, e.Path); v != nil && v.Size == written.Size && v.SameTime(&written) {
				source = *v
				source.Seen = e.Source.Seen
			}
		}
		pending := *e
		synced := a.rules.InSync(source, written)
		synced.CRC64 = stored.CRC64
		synced.HasCRC64 = stored.HasCRC64
		e.Succeed(e.Outcome, synced)
		err = a.proveArrival(ctx, e, pending, false)
		if errors.Is(err, filemove.ErrDamaged) {
			e.Fail(backend.AsError(err)) // the run retries it with a new transfer
			return nil
		}
		return err
	})
}

// copied returns the destination version of a large file after its transfer. In a bucket, the ETag that the server
// confirmed is enough to identify the version, so no further request is needed.
func (c *copier) copied(ctx context.Context, e *plan.Entry, stored backend.Info) (content.Version, error) {
	if stored.ETag != "" && c.rules.DestinationScheme.HasBuckets() {
		return c.destination.Version(stored), nil
	}
	return c.written(ctx, e.Path, stored.Size)
}

// FinishExisting is like [Syncer.Finish], but for a transfer that expected to create a file and found one already
// there. The entry succeeds if that file has the same content as the source.
func (s *Syncer) FinishExisting(ctx context.Context, e *plan.Entry) error {
	return s.one(ctx, e, nil, (*applier).finishExisting)
}

func (a *applier) finishExisting(ctx context.Context, e *plan.Entry) error {
	r, err := a.reader.readSource(ctx, e)
	if err != nil {
		return a.reader.sourceFailed(ctx, e, err)
	}
	return a.verifier.existing(ctx, e, r)
}

// changeCodes are the error codes that indicate that the source changed during a transfer.
var changeCodes = []errcode.Code{errcode.SizeExceeded, errcode.SizeShort, errcode.SourceChanged}

// FinishFailed is like [Syncer.Finish], for a transfer that failed with an error that affects only its file. The entry
// gets the same outcome as a small file would.
func (s *Syncer) FinishFailed(ctx context.Context, e *plan.Entry, cause *errcode.Error) error {
	// An error such as a 404 does not necessarily refer to the source. In an upload, it may come from the destination
	// server.
	aboutSource := s.spec.Template.Direction == request.Download || cause.Reason == errcode.AtSource
	switch {
	case cause.Code == errcode.DestExists:
		return s.FinishExisting(ctx, e)
	case s.rules.CopiesListedVersion() && slices.Contains(changeCodes, cause.Code):
		return s.one(ctx, e, nil, func(a *applier, ctx context.Context, e *plan.Entry) error {
			err := a.stability.postponeIfChanged(ctx, e)
			if err == nil && e.Action != plan.NoAction {
				e.Fail(cause)
			}
			return err
		})
	case cause.Code == errcode.SourceMissing, cause.Code == errcode.StoreArchived, aboutSource && errcode.IsMissing(cause):
		return s.one(ctx, e, nil, func(a *applier, ctx context.Context, e *plan.Entry) error {
			return a.reader.sourceFailed(ctx, e, cause)
		})
	}
	e.Fail(cmp.Or(s.rules.AwaitingSpace(cause), s.explainFailure(cause)))
	return nil
}

// one executes a step for a single entry.
func (s *Syncer) one(ctx context.Context, e *plan.Entry, guard Guard, do step) error {
	entries := []plan.Entry{*e}
	err := s.applyEach(ctx, entries, Hooks{Guard: guard}, false, func(*plan.Entry) bool { return true }, do)
	*e = entries[0]
	return err
}
