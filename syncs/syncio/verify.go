package syncio

import (
	"context"
	"errors"
	"time"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// verifier checks whether an entry's destination has the same content as its source.
type verifier struct {
	*page
	attempt    *attempt
	reader     *reader
	attributes *attributeKeeper
}

// statBoth executes the Stat action. It fetches the exact version of each file whose listing was imprecise, and then
// chooses the next action.
func (v *verifier) statBoth(ctx context.Context, e *plan.Entry) error {
	source := e.Source
	destination := e.Destination
	if !filetree.Exact(source) || source.ModTime.IsZero() {
		info, err := v.source.Backend.Stat(ctx, v.source.At(e.Path))
		if err != nil {
			return v.reader.sourceFailed(ctx, e, err)
		}
		if err := v.reader.checkCurrent(e, info); err != nil {
			return err
		}
		source = new(v.source.Refined(source, info))
		was := e.Synced
		otherMirror := was != nil && !v.rules.DeliversOnce() && v.source.MayBeOtherMirror(&was.Source, info)
		if otherMirror && was.Source.Size == source.Size && evidence.TimeShowsCopy(&was.Source, source, v.rules.Started) {
			source.ETag = was.Source.ETag
		}
		// The size is unknown if the listing omits it and the response is compressed. Use the size from the index, or
		// every run would copy the file again.
		lacksSize := info.Decoded && source.Size < 0
		if lacksSize && e.Synced != nil && e.Synced.Source.Compare(source) == content.Equal {
			source.Size = e.Synced.Source.Size
		}
	}
	if destination != nil && !filetree.Exact(destination) {
		var err error
		if destination, err = v.destination.Stat(ctx, e.Path); err != nil {
			return err
		}
		if destination != nil {
			destination = new(filetree.Described(e.Destination, *destination))
		}
		if destination != nil && v.rules.MayHide(e.Path) {
			if err := v.checkSpelling(ctx, e.Path); err != nil {
				return err
			}
		}
	}
	e.Source = source
	e.Destination = destination
	return v.decideExactly(ctx, e)
}

// decideExactly chooses the next action after Stat, and corrects the mode of a file that is in sync.
func (v *verifier) decideExactly(ctx context.Context, e *plan.Entry) error {
	decided := *e
	v.rules.DecideExactly(&decided)
	foundEqual := decided.Outcome == plan.Unchanged || decided.Outcome == plan.Adopted
	inSync := decided.Action == plan.NoAction && foundEqual
	unrecorded := e.Synced == nil && (v.attempt.maybeWritten || v.rules.MayHide(e.Path))
	// The files have the same size and time, but the index has no record of the copy. An interrupted attempt or a
	// canceled run may have written it, and the source may have been rewritten within the same second. Accepting the
	// copy by its time would keep the old content forever, so compare the content. See
	// TestResumedRunDoesNotAdoptAFileByItsTime.
	acceptedByTime := inSync && unrecorded
	if acceptedByTime && e.Source.Kind == content.Regular {
		e.Action = plan.Verify
		e.Outcome = plan.Adopted
		return nil
	}
	if inSync && v.rules.SetsModes() {
		var err error
		if decided.Synced, err = v.policy.correctMode(ctx, v.attributes, e, decided.Synced); err != nil {
			return err
		}
	}
	*e = decided
	return nil
}

// verify executes the Verify action for a mirror. If the index shows that a file changed, and comparing the files would
// cost as much as a copy, they are treated as different.
func (v *verifier) verify(ctx context.Context, e *plan.Entry) error {
	was := e.Synced
	declared := v.spec.Checksums[e.Path]
	thorough := v.rules.Compare == plan.CompareChecksum
	mustReadSource := v.rules.Unverified(e)
	hashed := declared.Algorithm == "" && v.source.Scheme.Hashes
	if !mustReadSource && !thorough && !hashed && v.onlyLocalCopyChanged(e) {
		return v.compare(ctx, e, v.comparisonWithRecord(e))
	}
	showsNoChange := was == nil || was.Source.Coarse() || e.Source.Coarse() || !filetree.Exact(e.Destination)
	mayAdopt := hashed || (showsNoChange && !thorough)
	if !mustReadSource && mayAdopt {
		return v.adopt(ctx, e)
	}
	// With --if-exists overwrite, cp compares files only to save a write. This source is too large to buffer and is on
	// an SFTP or FTP server, which may delete it on read. If a comparison consumed it and the files differed, there
	// would be nothing left to download, so copy it without comparing. See
	// TestOverwritingCopyLeavesALargeFileToItsTransfer.
	mayBeLostOnRead := v.source.Scheme.ReadsUnchecked() && e.Source.Size > plan.LargeFile
	if v.rules.CompareMode == plan.CompareOrOverwrite && mayBeLostOnRead {
		v.rules.Differs(e)
		return nil
	}
	if thorough {
		return v.compare(ctx, e, v.newComparison(e, evidence.Bytes))
	}
	return v.compare(ctx, e, v.comparisonAfterChange(e))
}

// adopt executes the Verify action for files that the index has no information about. Such files are most likely equal
// if their sizes match, so they are compared even if that costs as much as a copy.
func (v *verifier) adopt(ctx context.Context, e *plan.Entry) error {
	c := v.newComparison(e, evidence.Likely)
	v.acceptTimes(e, c)
	// Do not read a large remote source just to compare it. Downloading it again costs the same, and unlike a
	// comparison, a download can resume after an interruption.
	if e.Source.Size > plan.LargeFile && c.Copy.Local && !v.rules.MustCompare() {
		c.Budget = evidence.ReadLocal
	}
	return v.compare(ctx, e, c)
}

// compare runs a comparison. It finishes the entry if the files are equal, and otherwise chooses its next action.
func (v *verifier) compare(ctx context.Context, e *plan.Entry, c *comparison) error {
	result, err := c.Run(ctx)
	e.ComparedBytes += c.downloaded()
	switch {
	case filework.IsStop(err), err != nil && ctx.Err() != nil:
		return err
	case c.Copy.Failed && v.rules.MustCompare() && v.rules.CompareMode != plan.CompareOrOverwrite:
		return v.differs(e, v.policy.explainUnreadable(err))
	case c.Source.Failed && (v.rules.MustCompare() || e.Source.Size <= plan.LargeFile || v.rules.Unverified(e)):
		return v.reader.sourceFailed(ctx, e, err)
	case result == evidence.Equal, result == evidence.EqualByTime:
		return v.confirm(ctx, e, c)
	}
	// The files differ, or an optional comparison failed. The destination server may accept uploads but not downloads,
	// and failing the entry would then prevent the file from ever being updated. Copying does not need a readable
	// destination, and for a large source it can resume after a failed read. See TestUnreadableDestinationIsReplaced.
	v.rules.Differs(e)
	return nil
}

// differs handles an error from a comparison. If err means that a file is missing or has a
// different checksum, differs treats the files as different, chooses the entry's next action and
// returns nil. It returns any other error.
func (v *verifier) differs(e *plan.Entry, err error) error {
	hasNoContent := backend.IsMissing(err) || errors.Is(err, backend.ErrUnfinished)
	cause, coded := err.(*errcode.Error) //nolint:errorlint // a reader returns it
	mismatch := coded && cause.Code == errcode.Mismatch
	if hasNoContent || mismatch {
		v.rules.Differs(e)
		return nil
	}
	return err
}

// confirm marks the entry as successful after a comparison found its files equal.
func (v *verifier) confirm(ctx context.Context, e *plan.Entry, c *comparison) error {
	destination, err := v.attributes.keep(ctx, e, c.destination, v.source.timeOf(&c.source))
	if err != nil {
		return err
	}
	synced := v.rules.InSync(c.source, destination)
	synced.CRC64, synced.HasCRC64 = c.CRC64()
	synced.MarkProven()
	// A node replaced the destination with new content of the same size and died before recording it, so the next node
	// finds the files equal. Report the file as changed rather than unchanged. See
	// TestUnrecordedReplacementCountsAsChanged.
	if synced.HasCRC64 && v.wasReplaced(e, synced.CRC64) {
		e.Outcome = plan.Changed
	}
	e.Succeed(e.Outcome, synced)
	return nil
}

// wasReplaced reports whether an interrupted attempt in this run copied the file: the listed destination matched the
// index, but now has a different checksum.
func (v *verifier) wasReplaced(e *plan.Entry, crc uint64) bool {
	was := e.Synced
	if !v.attempt.maybeWritten || was == nil {
		return false
	}
	otherContent := was.HasCRC64 && was.CRC64 != crc
	return otherContent && was.Destination.Same(e.Destination)
}

// existing handles a file that unexpectedly exists at the destination. It finishes the entry if that file has the same
// content as the source, and returns an error otherwise.
func (v *verifier) existing(ctx context.Context, e *plan.Entry, source filetree.Digest) error {
	if err := v.checkSpelling(ctx, e.Path); err != nil {
		return err
	}
	c := v.comparisonOf(e, evidence.Bytes, source.Version, unknownVersion)
	c.Source.NoteRead(source.CRC64, source.Version.Size)
	switch result, err := c.Run(ctx); {
	case err != nil:
		return v.policy.explainUnreadable(err)
	// The name was free in the listing, but the write found a file there. A file written by an interrupted attempt
	// would be equal, so another program must have stored this one. Accepting it would record a copy that does not
	// exist, and a move would then remove the source. See the file "taken" in TestRepeatedPage.
	case result != evidence.Equal:
		return errcode.Errorf(errcode.DestExists, "a different file appeared at the destination after the listing; run the sync again")
	}
	there, err := v.attributes.keep(ctx, e, c.destination, time.Time{})
	if err == nil {
		err = v.policy.adoptFile(ctx, v.destination.movable(e.Path))
	}
	if err == nil {
		v.succeed(e, source, there)
		e.Synced.MarkProven()
	}
	return err
}

// refresh executes the Verify action for an object that was re-uploaded with the same content. A local copy gets the
// object's modification time. Any other copy is replaced, to give it the new metadata.
func (v *verifier) refresh(ctx context.Context, e *plan.Entry) error {
	if v.destination.Local == nil {
		v.rules.Differs(e)
		return nil
	}
	if !e.Synced.Destination.Same(e.Destination) || v.rules.Compare == plan.CompareChecksum || v.rules.Unverified(e) {
		return v.verify(ctx, e)
	}
	object, err := v.source.Backend.Stat(ctx, v.source.At(e.Path))
	if err != nil {
		return v.reader.sourceFailed(ctx, e, err)
	}
	synced := *e.Synced
	synced.Source = *e.Source
	if synced.Destination, err = v.attributes.keep(ctx, e, *e.Destination, object.Metadata.ModTime); err == nil {
		e.Succeed(e.Outcome, &synced)
	}
	return err
}
