package syncio

import (
	"context"
	"errors"
	"io"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
	"godwit/transfer/syncs"
)

// This file finds out whether a file at the destination of a move is a copy of its source.

// proofAttempts is how often a new copy is examined at once. A later attempt cannot tell a damaged copy from
// that of an earlier version.
const proofAttempts = 3

// proveArrival proves the copy with which an entry has just ended, so that no event names a damaged file. If
// the copy is damaged, or after a temporary error, it restores the pending entry and returns the error. A copy
// that is missing or cannot be read is left to the removal of the source.
func (t *task) proveArrival(ctx context.Context, pending syncs.Entry) (err error) {
	if t.Synced == pending.Synced || !t.Synced.AllowsRemoval() || t.Synced.Proven {
		return nil
	}
	defer func() { t.verified = false }()
	for range proofAttempts {
		err = t.prove(ctx, t.Path)
		if err == nil || backend.AsError(err).Code.Class() != errcode.Transient {
			break
		}
	}
	switch {
	case errors.Is(err, filemove.ErrDamaged):
		pending.Synced = nil
		pending.Destination = nil
		t.listedDestination = nil
	case err == nil, isRefused(err):
		return nil
	}
	t.Entry = pending
	return err
}

// prove proves the copy in t.Synced; see [filemove.Prove].
func (t *task) prove(ctx context.Context, path string) error {
	was := *t.Synced
	source := filemove.Copied{File: t.source.entry(path), Version: was.Source, CRC64: was.CRC64, HasCRC64: was.HasCRC64}
	source.Copy = t.destination.entry(path)
	source.Collectable = t.rules.Outbox
	if !was.Proven {
		source.Written = &was.Destination
		source.Verified = t.verified
	}
	if err := filemove.Prove(ctx, source); err != nil {
		return err
	}
	was.Proven = true
	t.Synced = &was
	return nil
}

// explainUnreadable says what an error of reading the destination means for a move.
func (t *task) explainUnreadable(err error) error {
	aboutContent := errcode.Has(err, errcode.Mismatch) || errcode.Has(err, errcode.SourceChanged) || errors.Is(err, backend.ErrUnfinished)
	if !t.rules.RemoveSource || isMissing(err) || !isRefused(err) || aboutContent {
		return err
	}
	return filemove.Unreadable(err)
}

// verifyMove executes the action Verify for a move.
func (t *task) verifyMove(ctx context.Context) error {
	if t.Destination != nil && t.Destination.Kind == content.Regular { // its recipient may have taken it
		now, err := t.destination.stat(ctx, t.Path)
		if err != nil {
			return err
		}
		t.Destination = now
	}
	if t.rules.Delivered(&t.Entry) && t.Synced.HasCRC64 {
		if err := t.compareWithDelivered(ctx); err != nil || t.Action != syncs.Verify {
			return err
		}
	}
	t.Outcome = syncs.Adopted
	switch {
	case t.Destination == nil && t.copyMayLookListed():
		t.Action = syncs.NoAction // until a plan has recorded that the name is free
		t.Outcome = syncs.Unstable
	case t.Destination == nil:
		t.Action = syncs.Copy
		t.Outcome = syncs.New
	case t.Destination.Kind != content.Regular:
		t.rules.Differs(&t.Entry)
	case t.rules.Compare == syncs.CompareChecksum, t.spec.Checksums[t.Path].Algorithm != "":
		return t.compare(ctx, t.newComparison(evidence.Bytes))
	default:
		return t.compare(ctx, t.newComparison(evidence.Proof))
	}
	return nil
}

// copyMayLookListed reports whether a copy could get the size and the time of the file that the plan has
// found at the destination. After an interruption, nobody would notice that the copy has arrived.
func (t *task) copyMayLookListed() bool {
	listed := t.listedDestination
	if listed == nil || listed.Size != t.Source.Size || t.destination.scheme.HasBuckets() {
		return false
	}
	return listed.SameTime(t.Source) || t.rules.Now().Sub(listed.ModTime).Abs() <= listed.Precision
}

// compareWithDelivered ends the entry if the source has the content that has arrived before, and chooses
// the action Copy if the source was only appended to.
func (t *task) compareWithDelivered(ctx context.Context) error {
	was := *t.Synced
	f, err := t.openSource(ctx)
	if err != nil {
		return t.sourceFailed(ctx, err)
	}
	unplanned := t.isUnplanned(f.version)
	start := filecopy.NewReader(io.LimitReader(f, was.Destination.Size), content.UnknownSize)
	if !unplanned {
		_, err = io.Copy(io.Discard, start)
	}
	f.close()
	switch {
	case unplanned:
		return t.leaveUnstable(ctx, f.version)
	case err != nil:
		return t.sourceFailed(ctx, err)
	case start.Len() != was.Destination.Size || start.CRC64() != was.CRC64:
	case t.Source.Size == was.Destination.Size:
		was.Source = recorded(t.Source, f.version)
		was.Superseded = false
		t.Succeed(syncs.Unchanged, &was)
	case t.MayHaveGrown():
		t.Action = syncs.Copy
		t.Outcome = syncs.Changed
	}
	return nil
}

// findOwnCopy ends the entry of a move if an earlier attempt has published its file. That file has arrived
// whatever has become of the source, but only equal content allows the removal.
func (t *task) findOwnCopy(ctx context.Context) error {
	if err := t.findRenamed(ctx); err != nil || t.Renamed {
		return err
	}
	if !t.rules.RemoveSource || t.Source.Kind != content.Regular {
		return nil
	}
	found, err := t.destination.stat(ctx, t.Path)
	planned := syncs.Entry{Source: t.Source, Destination: t.listedDestination}
	if err != nil && !isRefused(err) {
		return err
	}
	if !planned.MayHaveWritten(found) {
		return nil
	}
	if err := t.checkSpelling(ctx); err != nil {
		return err
	}
	c := t.comparisonOf(evidence.Bytes, unknownVersion, unknownVersion)
	verdict, err := c.Run(ctx)
	gone := isMissing(err)
	switch {
	case c.Copy.Failed:
		return t.explainUnreadable(err)
	case err != nil && !gone && !errcode.Has(err, errcode.SourceChanged):
		return err
	}
	aside := false
	if verdict != evidence.Equal {
		if aside, err = filemove.IsAside(ctx, t.source.entry(t.Path), t.Source); err != nil {
			return err
		}
	}
	if err := t.flushCopy(ctx); err != nil {
		return err
	}
	t.Outcome = syncs.New
	if planned.Destination != nil {
		t.Outcome = syncs.Changed
	}
	if verdict == evidence.Equal {
		t.succeed(digest{version: c.source, crc: c.Source.CRC64}, *found)
		t.Synced.Proven = true
		return nil
	}
	t.succeed(digest{version: *t.Source, crc: c.Copy.CRC64}, *found)
	t.Synced.Proven = true // the checksum is that of the copy
	if !gone {
		t.Outcome = syncs.Unstable
	}
	if !aside { // otherwise the removal compares that file with the copy
		t.Supersede(t.Outcome)
	}
	return nil
}

// recoverCopy executes the action RecoverCopy.
func (t *task) recoverCopy(ctx context.Context) error {
	if err := t.findOwnCopy(ctx); err != nil || t.Action == syncs.NoAction {
		return err
	}
	now, err := t.source.stat(ctx, t.Path)
	switch {
	case err != nil:
		return err
	case now != nil:
		t.rules.Postpone(&t.Entry, *now)
	default:
		t.Entry = syncs.Entry{Path: t.Path}
	}
	return nil
}
