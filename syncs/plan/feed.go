package plan

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// feedMemory is how long a feed remembers a delivered file that is missing from the source. It prevents one
// empty listing from redelivering everything, while keeping the index bounded.
const feedMemory = 30 * 24 * time.Hour

// feed is the [policy] for an outbox sync that keeps its source files. Its index holds the last delivered
// version of each path, whether or not the copy still exists.
type feed struct{ deliverer }

// inherit also accepts records made by a mirror, so that converting a mirror to a feed does not redeliver
// files that were already collected.
func (feed) inherit(was *Synced) *Synced { return was }

func (feed) decideAbsent(r *Rules, e *Entry) {
	switch was := e.Synced; {
	case was == nil:
	case was.MissingSince == 0:
		// A delivered file is missing from the source, possibly because of a single empty listing. Keep the
		// entry for feedMemory, starting now, so the file is not redelivered when it reappears. See
		// TestFeedForgetsMissingFile.
		e.Synced = clone(was)
		e.Synced.MissingSince = r.Started.Unix()
	case r.Started.Sub(time.Unix(was.MissingSince, 0)) > feedMemory:
		e.Synced = nil
	}
	e.ignore()
}

func (feed) decidePresent(r *Rules, e *Entry, _ bool) {
	// The file was copied before this mirror became a feed. No event has reported the copy, so a recipient
	// that waits for events would never collect it. Drop the record to compare and announce the copy. See
	// syncactor's TestFeedNamesTheCopiesOfAMirror.
	unnamed := !e.Synced.isArrival() && e.Destination != nil
	if e.Synced == nil || unnamed || r.isRewrittenDoneFile(e) {
		e.Synced = nil
		r.decideArrival(e)
		return
	}
	// The sender rewrote a whole set, and this file's content did not change. Skipping it would make the new
	// marker file announce an incomplete set. An existing copy belongs to the earlier set and will be
	// collected with it. See syncactor's TestFeedDeliversTheWholeSetOfANewDoneFile.
	if r.DoneFile != "" && e.isWrittenAgain() && (e.Destination == nil || r.needsOwnCopy()) {
		r.deliverAgain(e)
		return
	}
	if e.Synced.MissingSince != 0 {
		e.Synced = clone(e.Synced)
		e.Synced.MissingSince = 0
	}
	// The expected checksum was changed or removed after the file was verified, so the file must no longer
	// count as verified.
	if e.Synced.Verified != 0 && e.Synced.Verified != r.fingerprint(e.Path) {
		e.Synced = clone(e.Synced)
		e.Synced.Verified = 0
	}
	was := e.Synced
	hasChecksum := was.HasCRC64 && e.Source.Kind == content.Regular
	// The file may have been rewritten with the same size within the second in which it was fetched. Its
	// version would not change, so the new content would never be delivered. The copy may already be
	// collected, so Verify compares the source with the recorded checksum. See syncactor's
	// TestFeedDeliversAVersionOfTheSameSecond.
	doubtful := hasChecksum && (was.Recent || r.Compare == CompareChecksum)
	mayBeSame := e.hasSyncedSource() || e.Source.Size < 0 || e.Source.Size == was.Size()
	switch {
	case e.hasSyncedSource() && !doubtful:
		e.Succeed(Unchanged, was)
		return
	case hasChecksum && mayBeSame:
		e.Action = Verify
		e.Outcome = Unchanged
		return
	}
	r.decideArrival(e)
	if e.Outcome == New {
		e.Outcome = Changed
	}
}

// isRewrittenDoneFile reports whether a delivered marker file was rewritten or belongs to a new source. A
// sender that adds files usually rewrites _SUCCESS with the same empty content. Treating it as unchanged
// would leave the recipient waiting forever. See TestFeedDeliversMarkerFromNewSource.
func (r *Rules) isRewrittenDoneFile(e *Entry) bool {
	return r.Filter.Done.Matches(e.Path) && (e.Synced.Superseded || e.isWrittenAgain())
}

// isWrittenAgain reports whether the source is newer than the delivered version.
func (e *Entry) isWrittenAgain() bool {
	return e.Synced != nil && modifiedAfter(e.Source, &e.Synced.Source)
}

// deliverAgain chooses the action for a source that is treated as a new version regardless of its content.
func (r *Rules) deliverAgain(e *Entry) {
	if e.Destination != nil {
		r.replace(e, Changed)
		return
	}
	e.Action = Copy
	e.Outcome = Changed
}

func (feed) keepsEntry(last, e *Entry) bool { return mirror{}.keepsEntry(last, e) }

func (feed) errDiffers() *errcode.Error {
	return errcode.Errorf(errcode.DestExists, "a different file with this name has not been collected from the destination yet; "+
		"move it away, keep both with --backup-suffix '.{time}', or replace it with --if-exists overwrite")
}

// mayBeLaterDelivery returns false for a delivered file that is reread only to confirm its version. Otherwise
// the file would wait forever for a new marker file.
func (f feed) mayBeLaterDelivery(e *Entry, doneFile *File) bool {
	return f.deliverer.mayBeLaterDelivery(e, doneFile) && (!e.hasSyncedSource() || e.isWrittenAgain())
}

func (feed) checkSourcePreviewed(_, _ *Entry) *errcode.Error { return nil }

func (feed) predict(*Rules, *Entry) {}

func (feed) finalSteps(*Spec) []Step { return []Step{StepCopyDone} }
