package plan

import (
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// feedMemory is how long a feed remembers a delivered file that its source lacks. Forgetting it at once would
// deliver everything again after one empty listing, and never forgetting it would let the index grow without bound.
const feedMemory = 30 * 24 * time.Hour

// feed is the [policy] of an outbox that keeps its source. Its index has the last delivered version of each path,
// whether or not the copy is still there.
type feed struct{ deliverer }

// inherit also accepts the records of a mirror. When a mirror becomes a feed, the copies that were already
// collected are then not delivered again.
func (feed) inherit(was *Synced) *Synced { return was }

func (feed) decideAbsent(r *Rules, e *Entry) {
	switch was := e.Synced; {
	case was == nil:
	case was.MissingSince == 0:
		// The source lacks a delivered file, perhaps only because the partner's server has sent one empty
		// listing. If the feed forgot the file at once, it would deliver the file again when the listing is
		// back. The entry stays, and feedMemory counts from this run. TestFeedForgetsAFileThatStaysMissing
		// shows this.
		e.Synced = clone(was)
		e.Synced.MissingSince = r.Started.Unix()
	case r.Started.Sub(time.Unix(was.MissingSince, 0)) > feedMemory:
		e.Synced = nil
	}
	e.ignore()
}

func (feed) decidePresent(r *Rules, e *Entry, _ bool) {
	// A mirror has copied the file, and the user has then turned the mirror into a feed. The copy is still
	// there, but no event has named it, so a recipient that waits for events would never take it. The feed
	// drops the record, compares the copy and announces it. TestFeedNamesTheCopiesOfAMirror in package
	// syncactor shows this.
	unnamed := !e.Synced.isArrival() && e.Destination != nil
	if e.Synced == nil || unnamed || r.isRewrittenDoneFile(e) {
		e.Synced = nil
		r.decideArrival(e)
		return
	}
	// The partner has written a whole set again, and one file has the content that it had before. If the feed left
	// that file out, the new done file would announce an incomplete set. A copy that is still there belongs to the
	// earlier set, and will be collected with it. TestFeedDeliversTheWholeSetOfANewDoneFile in package syncactor
	// shows this.
	if r.DoneFile != "" && e.isWrittenAgain() && (e.Destination == nil || r.needsOwnCopy()) {
		r.deliverAgain(e)
		return
	}
	if e.Synced.MissingSince != 0 {
		e.Synced = clone(e.Synced)
		e.Synced.MissingSince = 0
	}
	// The user has changed or removed the expected checksum that the file was verified against. The run's
	// count of verified files would include this file, although nothing has compared it with the new value.
	if e.Synced.Verified != 0 && e.Synced.Verified != r.fingerprint(e.Path) {
		e.Synced = clone(e.Synced)
		e.Synced.Verified = 0
	}
	was := e.Synced
	hasChecksum := was.HasCRC64 && e.Source.Kind == content.Regular
	// The feed has fetched the file just after it was written, and the partner has rewritten it within the
	// same second and with the same size. The version is the same, so the new content would never be
	// delivered. The copy may have been collected, so Verify compares the source with the recorded checksum.
	// TestFeedDeliversAVersionOfTheSameSecond in package syncactor shows this.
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

// isRewrittenDoneFile reports whether a delivered done file has been written again, or belongs to a new
// source. A partner who adds files writes _SUCCESS again, usually with the same empty content. The feed would
// take that for an unchanged file, and the recipient would wait for the done file forever.
// TestFeedDeliversTheDoneFileOfANewSource shows this for a new source.
func (r *Rules) isRewrittenDoneFile(e *Entry) bool {
	return r.Filter.Done.Matches(e.Path) && (e.Synced.Superseded || e.isWrittenAgain())
}

// isWrittenAgain reports whether the source is later than the version that was delivered.
func (e *Entry) isWrittenAgain() bool {
	return e.Synced != nil && modifiedAfter(e.Source, &e.Synced.Source)
}

// deliverAgain chooses the action for a source that counts as a new version whatever its content is.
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
	return errcode.Errorf(errcode.DestExists, "the destination has another file with this name, and this version waits until that is collected; "+
		"move that file away, keep both with --backup-suffix '.{time}', or replace it with --if-exists overwrite")
}

// mayBeLaterDelivery is false for a delivered file that is only read again to confirm its version. Such a file
// would otherwise wait forever for a new done file.
func (f feed) mayBeLaterDelivery(e *Entry, doneFile *File) bool {
	return f.deliverer.mayBeLaterDelivery(e, doneFile) && (!e.hasSyncedSource() || e.isWrittenAgain())
}

func (feed) checkSourceShown(_, _ *Entry) *errcode.Error { return nil }

func (feed) predict(*Rules, *Entry) {}

func (feed) finalSteps(*Spec) []Step { return []Step{StepCopyDone} }
