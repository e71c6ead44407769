package syncio

import (
	"context"
	"errors"
	"time"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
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
	unrecorded := t.Synced == nil && (t.doubt || t.rules.MayHide(t.Path))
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

// verify executes the action Verify. It uses the cheapest available way to prove that source and
// destination are equal. If the index shows a change, and a proof would cost as much as a copy, the files
// are treated as different.
func (t *task) verify(ctx context.Context) error {
	was := t.Synced
	thorough := t.rules.Compare == syncs.CompareChecksum
	mustKnow := t.mustKnow()
	knownCRC := !thorough && was != nil && was.HasCRC64 && was.Destination.Same(t.Destination)
	sourceIsLocal := t.source.local != nil
	destinationIsLocal := t.destination.local != nil
	recent := was != nil && was.Recent // an ETag may look like an MD5 and be derived from the time
	declared := t.spec.Checksums[t.Path]
	sameSource := was != nil && was.Source.Same(t.Source)
	switch {
	case !thorough && !recent && declared.Algorithm != "" && destinationIsLocal && sameSource:
		r, err := t.readDestination(ctx, declared)
		if err != nil {
			return t.differs(err)
		}
		return t.confirm(ctx, *t.Source, r.version, r)
	case t.rules.Unverified(&t.Entry): // the source must be read, with its checksum
	case declared.Algorithm == "" && t.source.scheme.Hashes:
		return t.adopt(ctx)
	case !thorough && (was == nil || t.Source.Coarse() || !exact(t.Destination)): // the index shows no change
		return t.adopt(ctx)
	case !thorough && !recent && declared.Algorithm == "" && destinationIsLocal && t.Source.MD5() != "":
		r, err := t.readDestination(ctx, md5Of(t.Source))
		if err == nil {
			return t.confirm(ctx, *t.Source, r.version, r)
		}
		if !mustKnow {
			return t.differs(err)
		}
	case !thorough && !knownCRC && sourceIsLocal && t.Destination.MD5() != "":
		r, err := t.readSource(ctx, md5Of(t.Destination))
		if err == nil {
			return t.confirm(ctx, r.version, *t.Destination, r)
		}
		if !mustKnow {
			return t.sourceFailed(ctx, t.differs(err))
		}
	case !mustKnow && !sourceIsLocal && !sameSource, !mustKnow && !knownCRC && !destinationIsLocal:
		t.rules.Differs(&t.Entry)
		return nil
	}
	return t.compare(ctx, knownCRC)
}

// mustKnow reports whether files have to be compared even if a copy is cheaper. That includes a
// destination that must not be replaced, because it is an error only if it differs.
func (t *task) mustKnow() bool {
	return t.rules.Compare == syncs.CompareChecksum || !t.rules.MayReplace() || t.backup != nil || t.rules.RemoveSource
}

// compare compares the contents of source and destination. It reads the source, and also the
// destination unless the destination's CRC-64 is known.
func (t *task) compare(ctx context.Context, knownCRC bool) error {
	source, err := t.readSource(ctx, content.Checksum{})
	if err != nil {
		return t.sourceFailed(ctx, err)
	}
	there := *t.Destination
	var crc uint64
	if knownCRC {
		crc = t.Synced.CRC64
	} else {
		r, err := t.readDestination(ctx, content.Checksum{})
		if err != nil {
			return t.differs(err)
		}
		there = recorded(t.Destination, r.version)
		crc = r.crc
	}
	if crc != source.crc || (there.Size >= 0 && there.Size != source.version.Size) {
		t.rules.Differs(&t.Entry)
		return nil
	}
	return t.confirm(ctx, recorded(t.Source, source.version), there, source)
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

// confirm ends the entry successfully, once source and destination are both known to have the
// content that was read.
func (t *task) confirm(ctx context.Context, source, destination content.Version, read digest) error {
	destination, err := t.keepAttributes(ctx, destination, t.source.timeOf(&source))
	if err != nil {
		return err
	}
	synced := t.rules.InSync(source, destination)
	synced.CRC64 = read.crc
	synced.HasCRC64 = true
	if t.wasReplaced(read) {
		t.Outcome = syncs.Changed
	}
	t.Succeed(t.Outcome, synced)
	return nil
}

// wasReplaced reports whether an interrupted attempt of this run has copied the file: the destination
// was listed as the index has it, and now has other content.
func (t *task) wasReplaced(now digest) bool {
	was := t.Synced
	return t.doubt && was != nil && was.HasCRC64 && was.CRC64 != now.crc && was.Destination.Same(t.Destination)
}

func md5Of(v *content.Version) content.Checksum {
	return content.Checksum{Algorithm: "md5", Digits: v.MD5()}
}

// existing handles a destination file that was expected to be new but already exists. It ends the
// entry if that file has the content of the source, and returns an error otherwise.
func (t *task) existing(ctx context.Context, source digest) error {
	if err := t.checkSpelling(ctx); err != nil {
		return err
	}
	r, err := t.readDestination(ctx, content.Checksum{})
	switch {
	case err != nil:
		return err
	case r.version.Size != source.version.Size || r.crc != source.crc:
		return errcode.Errorf(errcode.DestExists, "a file with other content has appeared at the destination since the listing; run the sync again")
	}
	there, err := t.keepAttributes(ctx, r.version, time.Time{})
	if err == nil && t.rules.RemoveSource {
		err = t.flushCopy(ctx)
	}
	if err == nil {
		t.succeed(source, there)
	}
	return err
}
