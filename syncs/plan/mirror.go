package plan

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// mirror is the [policy] for an ordinary sync, which keeps the destination identical to the source.
type mirror struct{}

func (mirror) usableState(was *Synced) *Synced { return was }

func (mirror) deliveryRun(int64) int64 { return 0 }

func (mirror) attempted(r *Rules, e *Entry) bool {
	blocked := e.foundOtherFile() && !r.MayReplace()
	return e.isUnfinished() && !blocked
}

func (mirror) resume(p *planner, last *Entry, _, to side) (_ *Entry, planned bool) {
	return p.rules.recoverCopy(last, to.version), false
}

func (mirror) decidePresent(r *Rules, e *Entry, exact bool) {
	s := e.Source
	d := e.Destination
	was := e.Synced
	switch {
	case d == nil && e.Synced == nil:
		e.Action = Copy
		e.Outcome = New
	case d == nil && e.Synced.Source.Same(s):
		e.Action = Copy
		e.Outcome = Repaired
	case d == nil:
		e.Action = Copy
		e.Outcome = Changed
	case r.Rewrites:
		r.replace(e, Changed)
	case e.Synced == nil:
		r.decideUntracked(e)
	default:
		r.decideTracked(e)
	}
	if !e.IsInSync() || s.Kind != content.Regular {
		return
	}
	switch {
	case r.Unverified(e):
		e.reopen(Verify, s, d, was)
	case !exact && r.needsModeCheck(s, d, was):
		e.reopen(Stat, s, d, was)
	case e.Synced.Verified != r.checksumID(e.Path):
		// The user has removed the file's expected checksum, so forget that the file was verified against it.
		e.Synced = clone(e.Synced)
		e.Synced.Verified = 0
	}
}

func (e *Entry) reopen(action Action, source, destination *content.Version, was *Synced) {
	e.Action = action
	e.Source = source
	e.Destination = destination
	e.Synced = was
}

// decideUntracked handles a destination file that the sync did not write, keeping it if it is identical to the source.
func (r *Rules) decideUntracked(e *Entry) {
	s := e.Source
	d := e.Destination
	sized := s.Size >= 0 && d.Size >= 0
	trustsMetadata := r.Compare != CompareChecksum && !e.Differed
	switch {
	case r.IfExists == request.IfExistsSkip, !mayBeEqual(s, d):
		r.replace(e, Changed)
	case s.Kind == content.Link, sized && r.Compare == CompareSize:
		e.Succeed(Adopted, r.InSync(*s, *d))
	case sized && trustsMetadata && r.metadataMatches(s, d):
		e.Succeed(Adopted, r.InSync(*s, *d))
	default:
		e.Action = Verify
		e.Outcome = Adopted
	}
}

// metadataMatches reports whether two files of the same size can be considered equal without reading them. It compares MD5 hashes
// if available, and modification times otherwise.
func (r *Rules) metadataMatches(s, d *content.Version) bool {
	// If only one file has an MD5, this returns false and the content is compared instead.
	if s.MD5() != "" || d.MD5() != "" {
		return s.MD5() == d.MD5()
	}
	// Bucket listings report the upload time rather than the modification time, so matching times would only be a
	// coincidence.
	if r.SourceScheme.HasBuckets() || r.DestinationScheme.HasBuckets() {
		return false
	}
	return !r.IgnoresTimes && evidence.TimeShowsCopy(s, d, r.Started)
}

func (r *Rules) decideTracked(e *Entry) {
	s := e.Source
	d := e.Destination
	was := e.Synced
	sameSource := was.Source.Same(s) || was.Source.SameListing(s)
	sameDestination := was.Destination.Same(d) || was.Destination.SameListing(d)
	sameVersions := sameSource && sameDestination
	switch {
	case sameVersions && r.trustsVersions(e):
		e.Succeed(Unchanged, was)
	case !mayBeEqual(s, d), sameDestination && r.hashChanged(&was.Source, s):
		r.Differs(e)
	case s.Kind == content.Link:
		e.Succeed(Unchanged, r.InSync(*s, *d))
	case r.matchesBySize(s, d) && (sameDestination || r.checksumID(e.Path) == 0):
		// The sizes match, but the content may not. Keep the old state so that a later run without --compare size sees the change.
		e.Succeed(Unchanged, was)
	default:
		e.Action = Verify
		e.Outcome = Unchanged
	}
}

// trustsVersions reports whether the content of a synced file counts as unchanged if its versions are.
func (r *Rules) trustsVersions(e *Entry) bool {
	s := e.Source
	was := e.Synced
	switch {
	case s.Kind == content.Link:
		return true
	case evidence.IsUndated(s.ModTime, s.Changed, r.Started):
		// A camera without a clock gives every photo the same date, so the date cannot show that a file is unchanged. See
		// TestUndatedFileIsComparedAgain.
		return false
	case was.Recent, was.RecentDestination, was.Superseded:
		return false
	}
	return r.Compare != CompareChecksum && !r.StoredAgain(e)
}

// hashChanged reports whether the ETags of two versions of a source file prove that it must be copied again.
func (r *Rules) hashChanged(was, now *content.Version) bool {
	if !r.Hashes || r.Compare == CompareSize {
		return false
	}
	known := was.ETag != "" && now.ETag != ""
	return known && was.ETag != now.ETag
}

// matchesBySize reports whether only sizes are compared, and both are known and equal.
func (r *Rules) matchesBySize(s, d *content.Version) bool {
	return r.Compare == CompareSize && s.Size >= 0 && s.Size == d.Size
}

func (mirror) decideAbsent(r *Rules, e *Entry) {
	d := e.Destination
	if d == nil {
		e.Synced = nil // the file was removed by someone else
		e.ignore()
		return
	}
	mayBeOwn := e.Synced != nil || e.Unclaimed || r.Extras == ExtrasUnknown
	deletesOwn := r.Delete == DeleteOwn && mayBeOwn
	deletable := r.Delete == DeleteAll || deletesOwn
	changed := e.Synced != nil && d.Comparable() && !r.destinationUnchanged(e)
	if changed {
		e.Synced = nil // the file was overwritten by someone else
	}
	switch {
	case !deletable, d.Kind == content.Special, r.protectedFromDeletion(e), checkPathFor(r.DestinationScheme, e.Path) != nil:
		e.ignore()
	case changed && r.Delete == DeleteOwn:
		// The source file is gone, but its copy was edited at the destination. Deleting it would lose those edits, so keep the file
		// and warn. See the file "touched" in TestOutcomes.
		e.KeepChanged()
	default:
		e.Action = Delete
		e.Outcome = Deleted
		e.Unclaimed = r.Delete == DeleteOwn && e.Synced == nil
	}
}

// KeepChanged skips deleting a file that was modified at the destination.
func (e *Entry) KeepChanged() {
	e.Synced = nil
	e.skipDeletion(errcode.Errorf(errcode.DestChanged, "not deleted: file was modified at the destination"))
}

func (e *Entry) skipDeletion(reason *errcode.Error) {
	e.Skip()
	e.Err = reason
}

// destinationUnchanged reports whether the destination file is unchanged since it was last synced.
func (r *Rules) destinationUnchanged(e *Entry) bool {
	inS3 := r.DestinationScheme.HasBuckets() && !r.DestinationScheme.HasProvider()
	// Two S3 servers may use the same ETag for different objects, unless it is a hash of the content.
	if inS3 && r.DestinationMoved && !HashedVersions.includes(e.Destination) {
		return false
	}
	if r.DestinationMoved {
		return e.Synced.Destination.Same(e.Destination)
	}
	// A changed ctime may be just a chmod. It is safe to ignore here because the content is compared before deleting.
	return sameExceptCtime(&e.Synced.Destination, e.Destination)
}

// sameExceptCtime is like [content.Version.Same] but ignores the ctime, which also changes on chmod, chown and hard linking.
func sameExceptCtime(was, now *content.Version) bool {
	v := *was
	v.Changed = time.Time{}
	return v.Same(now)
}

// protectedFromDeletion reports whether a file that exists only at the destination must be kept.
func (r *Rules) protectedFromDeletion(e *Entry) bool {
	// Keep a marker file that the sync did not write, because it may cover files that the filter excludes.
	if r.Filter.Done.Matches(e.Path) && !r.DeleteExcluded {
		return e.Synced == nil && r.Filter.Restricts()
	}
	if r.isBackup(e.Path) {
		return true
	}
	return !r.DeleteExcluded && !r.Filter.SelectsVersion(e.withSourceModTime(), r.Started)
}

// withSourceModTime returns the destination version with the source's modification time, if known.
func (e *Entry) withSourceModTime() *content.Version {
	v := *e.Destination
	// Many servers report the upload time, which makes an old file look new. It would then match --max-age and be deleted once its
	// source is gone. See TestMaxAgeUsesSourceTime.
	if e.Synced != nil && !e.Synced.Source.ModTime.IsZero() {
		v.ModTime = e.Synced.Source.ModTime
	}
	return &v
}

func (mirror) canReuseEntry(last, e *Entry) bool {
	if e.Action != NoAction || e.Outcome != Unchanged {
		return false
	}
	return last.Synced == e.Synced && last.IsInSync() && last.ListedSize == nil
}

func (mirror) errDiffers() *errcode.Error {
	return errcode.Errorf(errcode.DestExists, "destination exists and differs from the source; "+
		"move it away, or replace it with --if-exists overwrite")
}

func (mirror) mayHaveConsumed(e *Entry, _ place.Scheme) bool { return e.Opened }

func (mirror) mayPostdateDoneFile(*Entry, *File) bool { return false }

func (mirror) progressOf(r *Rules, e *Entry, listed *content.Version) fileStates {
	switch {
	case e.Outcome == Skipped:
		// A marker file such as _SUCCESS is copied only after all the files that it covers. A file skipped by
		// --if-exists skip will never be copied, so count it as copied, or the marker file would wait forever.
		return fileArrived
	case !e.IsInSync() || e.Synced == nil:
		return fileNotCopied
	case r.Compare == CompareSize && e.Synced.Destination.Size == listed.Size:
	case r.SourceChanged(*listed, e.Synced.Source):
		return fileNotCopied
	}
	return fileArrived | fileUnremoved
}

func (mirror) checkSourcePreviewed(_, _ *Entry) *errcode.Error { return nil }

func (mirror) predict(*Rules, *Entry) {}

func (mirror) finalSteps(*Spec) []Step { return []Step{StepCopyDone} }
