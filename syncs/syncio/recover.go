package syncio

import (
	"context"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// recovery finds the files that an interrupted attempt wrote for an entry.
type recovery struct {
	*page
	attempt  *attempt
	verifier *verifier
}

// recover removes an earlier attempt's temporary files, and finishes the entry if that attempt published the file.
func (r *recovery) recover(ctx context.Context, e *plan.Entry) error {
	if err := r.guard.check(ctx); err != nil {
		return err
	}
	if err := r.discard(ctx, e.Path); err != nil {
		return err
	}
	return r.policy.findPublished(ctx, r, e)
}

// findByToken finishes the entry if its destination has this run's token. File servers store no token, so their files
// are written again.
func (r *recovery) findByToken(ctx context.Context, e *plan.Entry) error {
	x := r.destination
	mayHaveWritten := e.Action == plan.Copy || e.Action == plan.Verify
	if !x.Scheme.IsStore() || !mayHaveWritten || e.Source.Kind != content.Regular {
		return nil
	}
	info, err := x.Backend.Stat(ctx, x.At(e.Path))
	if err != nil || info.Token != r.token(e.Path) || (e.Source.Size >= 0 && info.Size != e.Source.Size) {
		return nil //nolint:nilerr // copying reports the error
	}
	// If the action is Verify, an earlier attempt compared the files and replaced the copy. Repeating the comparison
	// will detect that, unless the source is gone. In that case, record the copy now, or --delete would mistake it for
	// another program's file and keep it. See TestUnrecordedReplacementIsDeletedWithItsSource.
	if e.Action == plan.Verify {
		if _, err := r.source.Describe(ctx, e.Path); !backend.IsMissing(err) {
			return nil
		}
	}
	if x.Local != nil {
		// Check the time too. If another program writes to a local file, the file keeps its token
		// but gets a new modification time.
		if !info.ModTime.Before(r.rules.Started) && !info.ModTime.Truncate(e.Source.Precision).Equal(e.Source.ModTime) {
			return nil
		}
		if info.CRC64, err = r.VerifyContent(ctx, e.Path); err != nil {
			return err
		}
		if err := x.Local.SyncFolder(ctx, x.At(e.Path)); err != nil {
			return err
		}
		info.HasCRC64 = true
	}
	if e.Action == plan.Verify {
		e.Outcome = plan.Changed
	}
	r.succeedUnread(e, r.attempt.listed, info)
	return nil
}

// findOwnCopy finishes an entry of a move if an earlier attempt already published its copy. The copy is reported as
// delivered even if the source has since changed or disappeared. The source is removed only if its content matches the
// copy.
func (r *recovery) findOwnCopy(ctx context.Context, e *plan.Entry) error {
	if err := r.findRenamed(ctx, e); err != nil || e.Renamed {
		return err
	}
	if e.Source.Kind != content.Regular {
		return nil
	}
	found, err := r.destination.Stat(ctx, e.Path)
	planned := plan.Entry{Source: e.Source, Destination: r.attempt.listedDestination}
	if err != nil && !filetree.IsRefused(err) {
		return err
	}
	if !planned.MayHaveWritten(found) {
		return nil
	}
	if err := r.checkSpelling(ctx, e.Path); err != nil {
		return err
	}
	c := r.verifier.comparisonOf(e, evidence.Bytes, unknownVersion, unknownVersion)
	result, err := c.Run(ctx)
	gone := backend.IsMissing(err)
	switch {
	case c.Copy.Failed:
		return r.policy.explainUnreadable(err)
	case err != nil && !gone && !errcode.Has(err, errcode.SourceChanged):
		return err
	}
	aside := false
	if result != evidence.Equal {
		if aside, err = filemove.IsAside(ctx, r.source.movable(e.Path), e.Source); err != nil {
			return err
		}
	}
	if err := r.flushCopy(ctx, e.Path); err != nil {
		return err
	}
	// The earlier attempt may have stopped before setting the copy's mode, or because the server rejected the mode. A
	// move would then remove the only file that has the right mode. See TestRepeatedMoveNeedsTheMode.
	if result == evidence.Equal && r.rules.Perms {
		current := plan.Entry{Path: e.Path, Source: &c.source}
		if *found, err = r.verifier.attributes.keep(ctx, &current, *found, time.Time{}); err != nil {
			return err
		}
	}
	e.Outcome = plan.New
	if planned.Destination != nil {
		e.Outcome = plan.Changed
	}
	if result == evidence.Equal {
		rewritten := r.isRewrittenAfterSubmission(*e.Source, c.source)
		r.succeed(e, filetree.Digest{Version: c.source, CRC64: c.Source.CRC64}, *found)
		e.Synced.MarkProven()
		// A large file's transfer kept running after its sync run ended, and copied content that a user wrote during an
		// outage. That content is newer than the move request, so the source must not be removed. See
		// TestWaitingModelWithRewrittenLargeSource.
		if rewritten {
			e.Supersede(plan.Unstable)
		}
		return nil
	}
	r.succeed(e, filetree.Digest{Version: *e.Source, CRC64: c.Copy.CRC64}, *found)
	// The recorded checksum was just computed from the copy, so the copy needs no further verification.
	e.Synced.MarkProven()
	if !gone {
		e.Outcome = plan.Unstable
	}
	// The source is gone or differs from the copy, so it must not be removed. The exception is a source that was
	// renamed to a temporary name: it has not been compared yet, and will be compared before it is removed.
	if !aside {
		e.Supersede(e.Outcome)
	}
	return nil
}

// recoverCopy executes the RecoverCopy action.
func (r *recovery) recoverCopy(ctx context.Context, e *plan.Entry) error {
	if err := r.findOwnCopy(ctx, e); err != nil || e.Action == plan.NoAction {
		return err
	}
	now, err := r.source.Stat(ctx, e.Path)
	switch {
	case err != nil:
		return err
	case now != nil:
		r.rules.Postpone(e, *now)
	default:
		*e = plan.Entry{Path: e.Path, DoneFileID: e.DoneFileID, FailedEarlier: e.FailedEarlier}
	}
	return nil
}

// findRenamed finishes the entry if an earlier attempt renamed its source, unless another file now has the source's
// name.
func (r *recovery) findRenamed(ctx context.Context, e *plan.Entry) error {
	replaced := r.attempt.listedDestination
	wasThere := replaced != nil && !r.rules.MayReplace() && e.Source.EqualAfterRename(replaced)
	if !r.rules.Renames || wasThere {
		return nil
	}
	renamed, err := filemove.IsRenamed(ctx, r.source.movable(e.Path), r.destination.movable(e.Path), *e.Source)
	if errcode.Has(err, errcode.SourceChanged) {
		return nil
	}
	if err != nil || !renamed {
		return err
	}
	e.Outcome = plan.New
	if replaced != nil {
		e.Outcome = plan.Changed
	}
	r.rules.EndRenamed(e, *e.Source)
	return nil
}

// discard removes the temporary files that interrupted writes may have left.
func (p *pair) discard(ctx context.Context, path string) error {
	to := p.targetIn(p.destination, path)
	if err := p.discardOne(ctx, to); err != nil || !p.destination.Scheme.ServesFiles() {
		return err
	}
	to.Alternate = true
	return p.discardOne(ctx, to)
}

// discardOne removes one temporary file. If a file server rejects the removal, the file stays; listings ignore it.
func (p *pair) discardOne(ctx context.Context, to filecopy.Target) error {
	err := filecopy.Discard(ctx, to)
	refused := err != nil && filetree.IsRefused(err)
	if refused && p.destination.Local == nil {
		return nil
	}
	return err
}

// Discard removes the temporary files of the pending entries, for a run that is canceled after a
// crash.
func (s *Syncer) Discard(ctx context.Context, entries []plan.Entry) error {
	for i := range entries {
		if entries[i].Action == plan.NoAction {
			continue
		}
		if err := s.discard(ctx, entries[i].Path); err != nil {
			return backend.AsError(err)
		}
	}
	return nil
}
