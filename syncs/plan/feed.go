package plan

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// missingFileRetention is how long a delivered file is remembered after it disappears from the source. This keeps one spurious
// empty listing from causing every file to be delivered again.
const missingFileRetention = 30 * 24 * time.Hour

// feed is the [policy] for a sync that delivers each version of a file only once and keeps the source. It remembers what it
// delivered, so files that the recipient removes from the destination are not copied again.
type feed struct{ deliverer }

// usableState accepts saved state from any kind of sync, so that turning on --outbox does not copy every file again.
func (feed) usableState(was *Synced) *Synced { return was }

func (feed) decideAbsent(r *Rules, e *Entry) {
	switch was := e.Synced; {
	case was == nil:
	case was.MissingSince == 0:
		// The file may only appear to be missing, for example because the disk is not mounted. Remember it for a while so that it is
		// not delivered again when it reappears. See TestFeedForgetsMissingFile.
		e.Synced = clone(was)
		e.Synced.MissingSince = r.Started.Unix()
	case r.Started.Sub(time.Unix(was.MissingSince, 0)) > missingFileRetention:
		e.Synced = nil
	}
	e.ignore()
}

func (feed) decidePresent(r *Rules, e *Entry, _ bool) {
	// The file was copied before --outbox was turned on, so the recipient was never notified and would never pick it up. Treat it
	// as new, so that it is verified and reported. See syncactor's TestFeedNamesTheCopiesOfAMirror.
	unnamed := !e.Synced.isArrival() && e.Destination != nil
	if e.Synced == nil || unnamed || r.isRewrittenDoneFile(e) {
		e.Synced = nil
		r.decideUndelivered(e)
		return
	}
	// The sender rewrote a whole set of files, so this file must be delivered again even if its content is the same.
	// The recipient picks up any existing copy along with the old set, which would leave the new set incomplete. See
	// syncactor's TestFeedDeliversTheWholeSetOfANewDoneFile.
	if r.DoneFile != "" && e.modifiedSinceCopy() && (e.Destination == nil || r.mustCopyRewritten()) {
		r.deliverAgain(e)
		return
	}
	if e.Synced.MissingSince != 0 {
		e.Synced = clone(e.Synced)
		e.Synced.MissingSince = 0
	}
	// Forget that the file was verified if the user has since changed or removed its expected checksum.
	if e.Synced.Verified != 0 && e.Synced.Verified != r.checksumID(e.Path) {
		e.Synced = clone(e.Synced)
		e.Synced.Verified = 0
	}
	was := e.Synced
	hasChecksum := was.HasCRC64 && e.Source.Kind == content.Regular
	// A file that is rewritten with the same size within one second looks unchanged, so its new content would never be delivered.
	// The copy may already be gone, so compare the source with the stored checksum instead. See syncactor's
	// TestFeedDeliversAVersionOfTheSameSecond.
	distrustsVersion := was.Recent || r.Compare == CompareChecksum
	needsChecksum := hasChecksum && distrustsVersion
	mayBeSame := e.hasSyncedSource() || e.Source.Size < 0 || e.Source.Size == was.Size()
	switch {
	case e.hasSyncedSource() && !needsChecksum:
		e.Succeed(Unchanged, was)
		return
	case hasChecksum && mayBeSame:
		e.Action = Verify
		e.Outcome = Unchanged
		return
	}
	r.decideUndelivered(e)
	if e.Outcome == New {
		e.Outcome = Changed
	}
}

// isRewrittenDoneFile reports whether a marker file was rewritten since it was copied. _SUCCESS is usually empty, so comparing
// content would skip it and leave the recipient waiting forever. See TestFeedDeliversMarkerFromNewSource.
func (r *Rules) isRewrittenDoneFile(e *Entry) bool {
	return r.Filter.Done.Matches(e.Path) && (e.Synced.Superseded || e.modifiedSinceCopy())
}

// modifiedSinceCopy reports whether the source file's modification time is later than when it was last synced.
func (e *Entry) modifiedSinceCopy() bool {
	return e.Synced != nil && modifiedAfter(e.Source, &e.Synced.Source)
}

func (r *Rules) deliverAgain(e *Entry) {
	if e.Destination != nil {
		r.replace(e, Changed)
		return
	}
	e.Action = Copy
	e.Outcome = Changed
}

func (feed) canReuseEntry(last, e *Entry) bool { return mirror{}.canReuseEntry(last, e) }

func (feed) errDiffers() *errcode.Error {
	return errcode.Errorf(errcode.DestExists, "a different file with this name has not been collected from the destination yet; "+
		"move it away, keep both with --backup-suffix '.{time}', or replace it with --if-exists overwrite")
}

// mayPostdateDoneFile reports whether e may have been written after its marker file, and so may still be incomplete. It
// returns false for a file that was already copied and has not changed, since the sender will not write a new marker
// file for it.
func (f feed) mayPostdateDoneFile(e *Entry, doneFile *File) bool {
	if !f.deliverer.mayPostdateDoneFile(e, doneFile) {
		return false
	}
	return !e.hasSyncedSource() || e.modifiedSinceCopy()
}

func (feed) checkSourcePreviewed(_, _ *Entry) *errcode.Error { return nil }

func (feed) predict(*Rules, *Entry) {}

func (feed) finalSteps(*Spec) []Step { return []Step{StepCopyDone} }
