package syncio

import (
	"context"
	"errors"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
	"godwit/transfer/syncs"
)

// statBoth executes the action Stat.
func (t *task) statBoth(ctx context.Context) error {
	source := t.Source
	destination := t.Destination
	if !exact(source) || source.ModTime.IsZero() {
		info, err := t.source.backend.Stat(ctx, t.source.at(t.Path))
		if err != nil {
			return t.sourceFailed(ctx, err)
		}
		source = new(described(source, t.source.version(info)))
	}
	if destination != nil && !exact(destination) {
		var err error
		if destination, err = t.destination.stat(ctx, t.Path); err != nil {
			return err
		}
		if destination != nil {
			destination = new(described(t.Destination, *destination))
		}
		if destination != nil && t.rules.MayHide(t.Path) {
			if err := t.checkSpelling(ctx); err != nil {
				return err
			}
		}
	}
	t.Source = source
	t.Destination = destination
	return t.decideExactly(ctx)
}

// decideExactly chooses the next action after Stat, and corrects the mode of a file that is in sync.
func (t *task) decideExactly(ctx context.Context) error {
	decided := t.Entry
	t.rules.DecideExactly(&decided)
	inSync := decided.Action == syncs.NoAction && (decided.Outcome == syncs.Unchanged || decided.Outcome == syncs.Adopted)
	unrecorded := t.Synced == nil && (t.maybeWritten || t.rules.MayHide(t.Path))
	if inSync && unrecorded && t.Source.Kind == content.Regular {
		// An earlier attempt or a canceled run may have written the file, from content that has changed
		// within the same second.
		t.Action = syncs.Verify
		t.Outcome = syncs.Adopted
		return nil
	}
	if inSync && t.rules.HasModes() && !t.rules.RemoveSource {
		now, err := t.keepAttributes(ctx, *t.Destination, time.Time{})
		if err != nil {
			return err
		}
		synced := *decided.Synced
		synced.Source.Mode = t.Source.Mode
		if synced.Destination.Same(t.Destination) {
			synced.Destination = now
		}
		decided.Synced = &synced
	}
	t.Entry = decided
	return nil
}

// verify executes the action Verify. If the index shows a change, and a proof would cost as much as a copy,
// the files are treated as different.
func (t *task) verify(ctx context.Context) error {
	was := t.Synced
	declared := t.spec.Checksums[t.Path]
	thorough := t.rules.Compare == syncs.CompareChecksum
	mustReadSource := t.rules.Unverified(&t.Entry)
	hashed := declared.Algorithm == "" && t.source.scheme.Hashes
	showsNoChange := was == nil || t.Source.Coarse() || !exact(t.Destination)
	if !mustReadSource && (hashed || (showsNoChange && !thorough)) {
		return t.adopt(ctx)
	}
	if t.spec.OverwritesOnce() && t.source.scheme.ReadsUnchecked() && t.Source.Size > syncs.LargeFile {
		t.rules.Differs(&t.Entry) // too large to keep, and the server may deliver it only once
		return nil
	}
	if thorough {
		return t.compare(ctx, t.newComparison(evidence.Bytes))
	}

	c := t.newComparison(evidence.Likely)
	c.Source.Forget()
	c.Copy.Forget()
	if was != nil && was.HasCRC64 && was.Destination.Same(t.Destination) {
		c.Copy.SetCRC64(was.CRC64)
	}
	sameSource := was != nil && was.Source.Same(t.Source)
	stable := was == nil || !was.Recent // an ETag may look like an MD5 and be derived from the time
	if stable && sameSource && c.Copy.Local {
		c.Source.Add(declared, evidence.Computed)
	}
	if mustReadSource {
		return t.compare(ctx, c)
	}
	tag := evidence.Tag
	if !t.mustKnow() {
		tag = evidence.Computed // a false difference costs only a copy
		c.Source.NoRead = !c.Source.Local && !sameSource
		c.Copy.NoRead = !c.Copy.Local
	}
	if stable && declared.Algorithm == "" && c.Copy.Local {
		c.Source.Add(md5Of(t.Source), tag)
	}
	if !c.Copy.HasCRC64 && c.Source.Local {
		c.Copy.Add(md5Of(t.Destination), tag)
	}
	return t.compare(ctx, c)
}

// adopt executes the action Verify for files about which the index tells nothing. Files of one size are
// most likely equal then, so they are compared even if that costs as much as a copy.
func (t *task) adopt(ctx context.Context) error {
	c := t.newComparison(evidence.Likely)
	t.acceptTimes(c)
	// A download costs the same as reading the source, and resumes.
	c.Source.NoRead = t.Source.Size > syncs.LargeFile && !c.Source.Local && c.Copy.Local && !t.mustKnow()
	return t.compare(ctx, c)
}

// mustKnow reports whether files have to be compared even if a copy is cheaper. That includes a
// destination that must not be replaced, because it is an error only if it differs.
func (t *task) mustKnow() bool {
	return t.rules.Compare == syncs.CompareChecksum || !t.rules.MayReplace() || t.backup != nil || t.rules.RemoveSource
}

// compare runs a comparison. It ends the entry if the files are equal, and otherwise chooses its next action.
func (t *task) compare(ctx context.Context, c *comparison) error {
	verdict, err := c.Run(ctx)
	_, stops := errors.AsType[stopError](err)
	switch {
	case stops, err != nil && ctx.Err() != nil:
		return err
	case c.Copy.Failed && t.mustKnow() && !t.spec.OverwritesOnce():
		return t.differs(t.explainUnreadable(err))
	case c.Source.Failed && (t.mustKnow() || t.Source.Size <= syncs.LargeFile || t.rules.Unverified(&t.Entry)):
		return t.sourceFailed(ctx, err)
	case verdict == evidence.Equal, verdict == evidence.EqualByTime:
		return t.confirm(ctx, c)
	}
	t.rules.Differs(&t.Entry) // a copy needs no readable destination, and that of a large file resumes
	return nil
}

// differs handles an error from a comparison. If err means that a file is missing or has a
// different checksum, differs treats the files as different, chooses the entry's next action and
// returns nil. It returns any other error.
func (t *task) differs(err error) error {
	hasNoContent := isMissing(err) || errors.Is(err, backend.ErrUnfinished)
	if e, ok := err.(*errcode.Error); hasNoContent || (ok && e.Code == errcode.Mismatch) { //nolint:errorlint // a reader returns it
		t.rules.Differs(&t.Entry)
		return nil
	}
	return err
}

// confirm ends the entry successfully, once a comparison has found its files equal.
func (t *task) confirm(ctx context.Context, c *comparison) error {
	destination, err := t.keepAttributes(ctx, c.destination, t.source.timeOf(&c.source))
	if err != nil {
		return err
	}
	synced := t.rules.InSync(c.source, destination)
	synced.CRC64, synced.HasCRC64 = c.CRC64()
	synced.Proven = t.rules.RemoveSource
	if synced.HasCRC64 && t.wasReplaced(synced.CRC64) {
		t.Outcome = syncs.Changed
	}
	t.Succeed(t.Outcome, synced)
	return nil
}

// wasReplaced reports whether an interrupted attempt of this run has copied the file: the destination
// was listed as the index has it, and now has another checksum.
func (t *task) wasReplaced(crc uint64) bool {
	was := t.Synced
	return t.maybeWritten && was != nil && was.HasCRC64 && was.CRC64 != crc && was.Destination.Same(t.Destination)
}

// md5Of returns the MD5 that the ETag of a version looks like, or the zero value.
func md5Of(v *content.Version) content.Checksum {
	if v.MD5() == "" {
		return content.Checksum{}
	}
	return content.TagChecksum(v.ETag)
}

// existing handles a destination file that was expected to be new but already exists. It ends the
// entry if that file has the content of the source, and returns an error otherwise.
func (t *task) existing(ctx context.Context, source digest) error {
	if err := t.checkSpelling(ctx); err != nil {
		return err
	}
	c := t.comparisonOf(evidence.Proof, source.version, unknownVersion)
	c.Source.Forget()
	c.Source.NoRead = true
	c.Source.SetCRC64(source.crc)
	c.Copy.Forget()
	switch verdict, err := c.Run(ctx); {
	case err != nil:
		return t.explainUnreadable(err)
	case verdict != evidence.Equal:
		return errcode.Errorf(errcode.DestExists, "a file with other content has appeared at the destination since the listing; run the sync again")
	}
	there, err := t.keepAttributes(ctx, c.destination, time.Time{})
	if err == nil && t.rules.RemoveSource {
		err = t.flushCopy(ctx)
	}
	if err == nil {
		t.succeed(source, there)
		t.Synced.Proven = t.rules.RemoveSource
	}
	return err
}
