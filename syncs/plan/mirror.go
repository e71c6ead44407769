package plan

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// mirror is the [policy] of a sync that keeps its source. Its index has every file that is in sync.
type mirror struct{}

func (mirror) inherit(was *Synced) *Synced { return was }

func (mirror) arrival(int64) int64 { return 0 }

func (mirror) attempted(r *Rules, e *Entry) bool {
	return e.isUnfinished() && (r.MayReplace() || !e.foundOtherFile())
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
		r.decideUnknown(e)
	default:
		r.decideKnown(e)
	}
	if !e.IsInSync() || s.Kind != content.Regular {
		return
	}
	if r.WatchesModes() && !e.Synced.hasModes(s, d) { // so that only one run warns of them
		e.Synced = clone(e.Synced)
		e.Synced.Source.Mode = s.Mode
		e.Synced.Destination.Mode = d.Mode
	}
	switch {
	case r.Unverified(e):
		e.reopen(Verify, s, d, was)
	case !exact && r.Mode(s.Mode, d.Mode, was) != d.Mode:
		e.reopen(Stat, s, d, was)
	case e.Synced.Verified != r.fingerprint(e.Path):
		// The checksum that the file was checked against has been removed from the settings, so the file must
		// not be counted as verified.
		e.Synced = clone(e.Synced)
		e.Synced.Verified = 0
	}
}

// reopen gives an entry that counts as in sync one more action.
func (e *Entry) reopen(action Action, source, destination *content.Version, was *Synced) {
	e.Action = action
	e.Source = source
	e.Destination = destination
	e.Synced = was
}

// decideUnknown decides for a destination that the sync has not written. It is adopted by the rules of the command check;
// see docs/ls.md. The checksums that count are the hash of a hub, one that S3 stores, an ETag that is an MD5 or
// that of an upload in parts (not with KMS), and the MD5 that rclone or s3cmd has noted if the times are equal too.
func (r *Rules) decideUnknown(e *Entry) {
	s := e.Source
	d := e.Destination
	switch sized := s.Size >= 0 && d.Size >= 0; {
	case r.IfExists == request.IfExistsSkip, !mayBeEqual(s, d):
		r.replace(e, Changed)
	case s.Kind == content.Link, sized && r.Compare == CompareSize:
		e.Succeed(Adopted, r.InSync(*s, *d))
	case sized && r.Compare != CompareChecksum && !e.Differed && r.provesEqual(s, d):
		e.Succeed(Adopted, r.InSync(*s, *d))
	default:
		e.Action = Verify
		e.Outcome = Adopted
	}
}

// provesEqual reports whether two files of equal size have the same MD5 or, if neither has an MD5 or is in
// a bucket, the same modification time.
func (r *Rules) provesEqual(s, d *content.Version) bool {
	// If only one file has an MD5, the result is false, and the caller compares the content.
	if s.MD5() != "" || d.MD5() != "" {
		return s.MD5() == d.MD5()
	}
	// A bucket lists the time of the upload instead of that of the file. Equal times would be a coincidence,
	// and adopting the file could leave other content at the destination.
	if r.SourceScheme.HasBuckets() || r.DestinationScheme.HasBuckets() {
		return false
	}
	return evidence.TimeShowsCopy(s, d, r.Started)
}

// decideKnown decides for a destination that was in sync.
func (r *Rules) decideKnown(e *Entry) {
	s := e.Source
	d := e.Destination
	was := e.Synced
	sameSource := was.Source.Same(s) || was.Source.SameListing(s)
	sameDestination := was.Destination.Same(d) || was.Destination.SameListing(d)
	// The copy of one memory card would pass for that of the next. TestCardWithoutDatesIsComparedAgain shows this.
	undated := evidence.IsUndated(s.ModTime, s.Changed, r.Started)
	trusted := !undated && !was.Recent && !was.Superseded && !was.RecentDestination && r.Compare != CompareChecksum && !r.StoredAgain(e)
	switch {
	case sameSource && sameDestination && (s.Kind == content.Link || trusted):
		e.Succeed(Unchanged, was)
	case !mayBeEqual(s, d), r.Hashes && r.Compare != CompareSize && sameDestination && s.ETag != "" && was.Source.ETag != "" && s.ETag != was.Source.ETag:
		r.Differs(e)
	case s.Kind == content.Link:
		e.Succeed(Unchanged, r.InSync(*s, *d))
	case r.Compare == CompareSize && s.Size >= 0 && d.Size >= 0 && (sameDestination || r.fingerprint(e.Path) == 0):
		// With --compare size, equal sizes are enough. The record keeps the old versions, so that a later run
		// with another comparison still finds the change.
		e.Succeed(Unchanged, was)
	default:
		e.Action = Verify
		e.Outcome = Unchanged
	}
}

func (mirror) decideAbsent(r *Rules, e *Entry) {
	d := e.Destination
	deletable := r.Delete == DeleteAll || (r.Delete == DeleteOwn && e.Synced != nil)
	changed := d != nil && e.Synced != nil && d.Conclusive() && !r.isOwn(e)
	if d == nil || changed {
		e.Synced = nil // the file is gone, or somebody else has written it
	}
	switch {
	case d == nil || !deletable || d.Kind == content.Special || r.protects(e) || checkAt(r.DestinationScheme, e.Path) != nil:
		e.ignore()
	case changed && r.Delete == DeleteOwn:
		// The sync has copied a file, somebody has overwritten the copy, and the source has then lost the
		// file. The destination has that person's content, which exists nowhere else, and --delete is only
		// meant to delete what the sync has written. The file is kept, with a warning. TestOutcomes shows this
		// with the file "touched".
		e.KeepChanged()
	default:
		e.Action = Delete
		e.Outcome = Deleted
	}
}

// KeepChanged keeps a file that the source lacks, because somebody else has changed its copy.
func (e *Entry) KeepChanged() {
	e.Synced = nil
	e.skipDeletion(errcode.Errorf(errcode.DestChanged, "the file has changed at the destination, so it is not deleted"))
}

// skipDeletion keeps a file that the user expects to be deleted. The run warns of it.
func (e *Entry) skipDeletion(reason *errcode.Error) {
	e.Skip()
	e.Err = reason
}

// isOwn reports whether the destination is still the file that the index records. After a change of the S3
// server, an equal ETag counts only if it is a hash, because two servers may give different objects the same
// ETag.
func (r *Rules) isOwn(e *Entry) bool {
	inS3 := r.DestinationScheme.HasBuckets() && !r.DestinationScheme.HasProvider()
	if inS3 && r.DestinationMoved && !HashedVersions.includes(e.Destination) {
		return false
	}
	if r.DestinationMoved {
		return e.Synced.Destination.Same(e.Destination)
	}
	// If only the status change time differs, the deletion compares the content before it deletes the file.
	return sameExceptStatus(&e.Synced.Destination, e.Destination)
}

// sameExceptStatus is like [content.Version.Same], but ignores the status change time. A new hard link, chmod
// and chown change that time too, so it is only a reason to look at the content.
func sameExceptStatus(was, now *content.Version) bool {
	v := *was
	v.Changed = time.Time{}
	return v.Same(now)
}

// protects reports whether a file that only the destination has is a backup, is outside the limits
// of size and age, or may be the done file of files that are not selected.
func (r *Rules) protects(e *Entry) bool {
	if r.Filter.Done.Matches(e.Path) && !r.DeleteExcluded {
		return e.Synced == nil && r.Filter.Restricts()
	}
	return r.isBackup(e.Path) || (!r.DeleteExcluded && !r.Filter.SelectsVersion(e.original(), r.Started))
}

// original returns the version of the destination with the modification time that its source had, if
// that is known. Many servers date a file by its upload.
func (e *Entry) original() *content.Version {
	v := *e.Destination
	// An old file was uploaded recently, to a server that dates a file by its upload. The sync then gets
	// --max-age, which excludes the file, and the source loses the file. By the date of its upload the copy
	// would count as selected, and would be deleted. TestAgeOfAnExtraFileIsThatOfItsSource shows this.
	if e.Synced != nil && !e.Synced.Source.ModTime.IsZero() {
		v.ModTime = e.Synced.Source.ModTime
	}
	return &v
}

func (mirror) keepsEntry(last, e *Entry) bool {
	return e.Action == NoAction && e.Outcome == Unchanged && last.Synced == e.Synced && last.IsInSync() && last.SizeCheck == nil
}

func (mirror) errDiffers() *errcode.Error {
	return errcode.Errorf(errcode.DestExists, "the destination exists and differs from the source; "+
		"move that file away, or replace it with --if-exists overwrite")
}

func (mirror) mayHaveConsumed(e *Entry, _ place.Scheme) bool { return e.Opened }

func (mirror) mayBeLaterDelivery(*Entry, *File) bool { return false }

func (mirror) progressOf(r *Rules, e *Entry, listed *content.Version) fileStates {
	switch {
	case e.Outcome == Skipped:
		// The settings keep the file of the destination, as with --if-exists skip. The file counts as arrived,
		// or else its done file would wait forever.
		return fileArrived
	case !e.IsInSync() || e.Synced == nil:
		return fileLate
	case r.Compare == CompareSize && e.Synced.Destination.Size == listed.Size:
	case r.SourceChanged(*listed, e.Synced.Source):
		return fileLate
	}
	return fileArrived | fileUnremoved
}

func (mirror) checkSourceShown(_, _ *Entry) *errcode.Error { return nil }

func (mirror) predict(*Rules, *Entry) {}

func (mirror) finalSteps(*Spec) []Step { return []Step{StepCopyDone} }
