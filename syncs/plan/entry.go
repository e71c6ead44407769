package plan

import (
	"errors"
	"slices"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Synced records the source and destination versions of a file when they were last known to be identical.
type Synced struct {
	Source, Destination content.Version
	// CRC64 is the CRC-64/NVME of the content. It is valid only if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// Recent and RecentDestination are set if the source or the destination, respectively, was modified so recently
	// that another write might not change its timestamp.
	Recent, RecentDestination bool
	// Verified is a hash of the expected checksum that the content was verified against, or 0.
	Verified uint64
	// Arrived is the number of the run that copied the file or compared its content. It is recorded only with
	// --remove-source or --outbox. If it is 0, the source must not be removed.
	Arrived int64
	// Announced is set once the copy has been included in a notification.
	Announced bool
	// Proven is set if the copy was verified by reading it back or by a server-side checksum.
	Proven bool
	// Superseded is set if the source may have changed since it was copied, in which case it must not be removed.
	Superseded bool
	// MissingSince is when the source file was first found to be missing, in Unix seconds, or 0 if it exists.
	MissingSince int64
}

// Size returns the file size in bytes.
func (s *Synced) Size() int64 { return max(s.Source.Size, s.Destination.Size) }

// Action is the operation to perform for a path.
type Action uint8

// Action values.
const (
	NoAction Action = iota
	// Copy writes the destination. If Entry.Destination is nil, Copy must not overwrite an existing
	// file.
	Copy
	// Stat fetches a file's exact size and modification time when the listing is too imprecise to choose an action.
	Stat
	// Verify compares the content of the source and destination. If the destination is unchanged, its stored checksum is used
	// instead of reading it.
	Verify
	// Delete removes the destination file after all copies have finished.
	Delete
	// RemoveSource deletes or archives the source file after it has been copied.
	RemoveSource
	// RecoverCopy checks whether an interrupted sync already copied the file, and records the copy if so.
	RecoverCopy
	// Restore recovers a source file that was left under a temporary name when its removal was interrupted.
	Restore
)

// Outcome is the result of syncing one path.
type Outcome uint8

// Outcome values.
const (
	// Ignored paths are excluded by a filter or exist only at the destination.
	Ignored Outcome = iota
	New
	Changed
	// Repaired indicates that the file was copied again because its copy was modified or deleted.
	Repaired
	// Adopted files already existed at the destination with the same content.
	Adopted
	Unchanged
	Deleted
	Skipped
	// Vanished files were expected at the source but did not exist when the sync tried to read them.
	Vanished
	Failed
	// Unstable files may still be changing and are left for a later sync run.
	Unstable
	outcomes
)

var outcomeNames = [outcomes]string{"ignored", "new", "changed", "repaired", "adopted", "unchanged", "deleted", "skipped", "vanished", "failed", "unstable"}

func (o Outcome) String() string { return outcomeNames[o] }

// Entry is the state of one path.
type Entry struct {
	// Path is the slash-separated path relative to the source and destination.
	Path string
	// Synced is the last known in-sync state. It is nil unless the sync wrote the destination file or found it to be identical.
	Synced *Synced
	// Differed is set if the destination may differ from the source even though their size and modification time match.
	Differed bool
	// Unclaimed is set if a run without an index found the file only at the destination; see [Extras].
	Unclaimed bool

	// Action is the pending action. Source and Destination are the listed versions, or nil for a
	// missing file.
	Action              Action
	Source, Destination *content.Version

	// Outcome is the actual or expected result. Run is the number of the run that produced it, or 0 if the outcome is
	// not tied to a particular run.
	Outcome Outcome
	Run     int64
	// Err explains why the file failed or was skipped.
	Err *errcode.Error
	// ListedSize is the size that a web server listed. It is nil once a download has confirmed it.
	ListedSize *int64
	// ComparedBytes is the number of bytes downloaded to compare the files.
	ComparedBytes int64

	// Removed is set if the source was removed or archived.
	Removed bool
	// Renamed is set if the source was renamed to the destination.
	Renamed bool
	// Copied is set if the file was copied, even if removing the source failed afterwards.
	Copied bool
	// Stripped is set if some of the source's metadata could not be stored with the copy.
	Stripped bool
	// Opened is set if the source file may have been opened without being copied. Some servers delete files once they are read, so
	// it is an error if such a file later disappears.
	Opened bool
	// Unrecorded is set if a write to the destination may have succeeded even though no success was recorded.
	Unrecorded bool
	// Withheld is set if --done-file delays copying the file.
	Withheld bool
	// FilesDelivered is set on a marker file, such as _SUCCESS, once any file it covers may have been copied.
	FilesDelivered bool
	// DoneFileID identifies the version of the marker file that covers this file, or is 0.
	DoneFileID uint64
	// FailedEarlier is set if an earlier attempt to copy the file failed with the same DoneFileID. It prevents that
	// marker file from being copied.
	FailedEarlier bool
	// Variant distinguishes the transfer IDs when the same file needs more than one transfer.
	Variant uint8
	// Observation tracks how long the source file has been unchanged. It is nil unless the sync waits for that.
	Observation *Observation
}

// OutcomeIn returns e's outcome in the given run, or Unchanged if that run did not touch the file.
func (e *Entry) OutcomeIn(run int64) Outcome {
	if e.Run != 0 && e.Run != run {
		return Unchanged
	}
	return e.Outcome
}

// IsInSync reports whether the source and destination were equal after the entry was processed.
func (e *Entry) IsInSync() bool {
	return e.Action == NoAction && e.Outcome >= New && e.Outcome <= Unchanged
}

// hasOutcome reports whether the copy phase has finished for e.
func (e *Entry) hasOutcome() bool { return e.Action == NoAction || e.IsRemoving() }

// Blocked reports whether e failed because of a conflicting destination file, such as a folder with the same
// name or a name that differs only in case.
func (e *Entry) Blocked() bool {
	return e.hasFailure() && e.Err.Reason == errcode.InTheWay
}

// hasFailure reports whether e has ended in a failure, which is in e.Err.
func (e *Entry) hasFailure() bool {
	return e.Action == NoAction && e.Outcome == Failed && e.Err != nil
}

// destinationDiffered reports whether the destination file was ever found to differ from the source and was left in place.
func (e *Entry) destinationDiffered() bool {
	foundForeign := e.Synced == nil && e.foundOtherFile()
	return e.Differed || foundForeign
}

// InTheWay returns the error for a file that cannot be written until a conflicting destination file is
// removed.
func InTheWay(code errcode.Code, message string) *errcode.Error {
	return &errcode.Error{Code: code, Reason: errcode.InTheWay, Message: message}
}

// IsInTheWay reports whether err was created by [InTheWay].
func IsInTheWay(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Reason == errcode.InTheWay
}

// Clone returns a copy of e that does not share version pointers with it.
func (e *Entry) Clone() Entry {
	c := *e
	c.Synced = clone(e.Synced)
	c.Source = clone(e.Source)
	c.Destination = clone(e.Destination)
	return c
}

func clone[T any](p *T) *T {
	if p == nil {
		return nil
	}
	return new(*p)
}

// Size returns the number of bytes that the entry contributes to the run's totals.
func (e *Entry) Size() int64 {
	switch {
	case e.Source != nil:
		return max(e.Source.Size, 0)
	case e.Destination != nil:
		return max(e.Destination.Size, 0)
	case e.Synced != nil && e.Synced.Source.Size < 0: // the source server does not report sizes
		return max(e.Synced.Destination.Size, 0)
	case e.Synced != nil:
		return e.Synced.Source.Size
	}
	return 0
}

// TextSize returns the total length of the path and ETags.
func (e *Entry) TextSize() int {
	n := len(e.Path)
	for _, v := range []*content.Version{e.Source, e.Destination} {
		if v != nil {
			n += len(v.ETag)
		}
	}
	if e.Observation != nil {
		n += len(e.Observation.Version.ETag)
	}
	if e.Synced != nil {
		n += len(e.Synced.Source.ETag) + len(e.Synced.Destination.ETag)
	}
	return n
}

// Succeed marks the pending action as successful. synced is nil if the file was deleted.
func (e *Entry) Succeed(outcome Outcome, synced *Synced) {
	if synced != nil {
		e.Source = nil
		e.Destination = nil
		e.clearFailure(synced)
	}
	e.Action = NoAction
	e.Outcome = outcome
	e.Synced = synced
	e.Differed = false
	e.Unclaimed = false
	e.Opened = false
	e.Unrecorded = false
	e.Variant = 0
}

// Vanish marks e as finished because its source file disappeared before it could be processed.
func (e *Entry) Vanish() {
	e.Action = NoAction
	e.Outcome = Vanished
}

// Skip completes the pending action without changing the destination.
func (e *Entry) Skip() {
	e.Action = NoAction
	e.Outcome = Skipped
}

// Fail marks the pending action as failed. It keeps Synced, so that the next run finds the same difference.
func (e *Entry) Fail(err *errcode.Error) {
	e.Action = NoAction
	e.Outcome = Failed
	e.Err = err
}

// Amount is a file count and total size.
type Amount struct{ Files, Bytes int64 }

// Add adds b to a.
func (a *Amount) Add(b Amount) {
	a.Files += b.Files
	a.Bytes += b.Bytes
}

// Counts holds totals for a set of entries.
type Counts struct {
	// Done counts the finished entries by Outcome.
	Done [outcomes]Amount
	// Pending counts the entries that have not been processed yet. Deletable counts the planned deletions.
	Pending, Deletable Amount
	// Verified counts the files that match their expected checksum. Blocked counts the failed files that may succeed
	// after the deletions.
	Verified, Blocked int64
	// Misnamed counts the files that failed only because their names are invalid. These failures do not prevent deletions.
	Misnamed int64
	// These fields count skipped files by cause. All other skipped files already existed at the destination.
	SkippedLinks, SkippedSpecial, SkippedArchived int64
	// SkippedDeletions counts the files that are missing from the source but were not deleted.
	SkippedDeletions int64
	// Removed counts the sources that were removed or archived.
	Removed int64
	// Stripped counts the moved files whose attributes could not be preserved at the destination.
	Stripped int64
	// Arrived counts the files listed in the run's notifications. Removable counts the source files that are safe to
	// remove, and Removing counts those that are being removed.
	Arrived, Removable, Removing int64
	// UnremovedBytes is the total size of the files that were copied but could not be removed from the source.
	UnremovedBytes int64
	// Renamed counts the sources that were renamed instead of copied.
	Renamed Amount
	// Withheld counts the marker files that are waiting to be copied. Unpaired counts the files that have no marker
	// file, and the marker files that cover no files.
	Withheld, Unpaired int64
	// Outdated counts the files that changed or disappeared after being listed.
	Outdated int64
	// ComparedBytes is the number of bytes downloaded to compare files.
	ComparedBytes int64
}

// Changing returns the number of files that were postponed because they may still be being written.
func (c Counts) Changing() int64 { return c.Done[Unstable].Files - c.Withheld }

// Count adds e to the totals, using its outcome in the given sync run.
func (c *Counts) Count(e *Entry, run int64) {
	to := &c.Pending
	switch e.Action {
	case NoAction, RemoveSource:
		to = &c.Done[e.OutcomeIn(run)]
	case Delete:
		to = &c.Deletable
	}
	to.Add(Amount{1, e.Size()})
	if e.IsInSync() && e.Synced != nil && e.Synced.Verified != 0 {
		c.Verified++
	}
	skipped := e.Action == NoAction && e.OutcomeIn(run) == Skipped
	hasCause := e.Source != nil || e.Err != nil
	if skipped && hasCause {
		switch {
		case e.Source == nil:
			c.SkippedDeletions++
		case e.Err != nil:
			c.SkippedArchived++
		case e.Source.Kind == content.Link:
			c.SkippedLinks++
		case e.Source.Kind == content.Special:
			c.SkippedSpecial++
		}
	}
	c.countMove(e, run)
	if e.Run == run {
		if e.isOutdated() {
			c.Outdated++
		}
		c.ComparedBytes += e.ComparedBytes
	}
	if e.isWaitingDoneFile() {
		c.Withheld++
	} else if e.Withheld {
		c.Unpaired++
	}
	if e.Blocked() {
		c.Blocked++
	}
	if e.Misnamed() {
		c.Misnamed++
	}
}

// Entries returns the number of entries.
func (c Counts) Entries() int64 {
	n := c.Pending.Files + c.Deletable.Files
	for _, done := range c.Done {
		n += done.Files
	}
	return n
}

// HasFiles reports whether any file was copied or found to be up to date.
func (c Counts) HasFiles() bool {
	return slices.ContainsFunc(c.Done[New:Unchanged+1], func(a Amount) bool { return a.Files > 0 })
}

// Add adds o to c.
func (c *Counts) Add(o Counts) { c.addTimes(1, &o) }

// Subtract subtracts o from c.
func (c *Counts) Subtract(o Counts) { c.addTimes(-1, &o) }

func (c *Counts) addTimes(n int64, o *Counts) {
	times := func(a Amount) Amount { return Amount{n * a.Files, n * a.Bytes} }
	for i := range c.Done {
		c.Done[i].Add(times(o.Done[i]))
	}
	c.Pending.Add(times(o.Pending))
	c.Deletable.Add(times(o.Deletable))
	c.SkippedLinks += n * o.SkippedLinks
	c.SkippedSpecial += n * o.SkippedSpecial
	c.SkippedArchived += n * o.SkippedArchived
	c.SkippedDeletions += n * o.SkippedDeletions
	c.Verified += n * o.Verified
	c.Blocked += n * o.Blocked
	c.Arrived += n * o.Arrived
	c.Removable += n * o.Removable
	c.Removing += n * o.Removing
	c.Removed += n * o.Removed
	c.Stripped += n * o.Stripped
	c.Withheld += n * o.Withheld
	c.Unpaired += n * o.Unpaired
	c.Renamed.Add(times(o.Renamed))
	c.UnremovedBytes += n * o.UnremovedBytes
	c.Misnamed += n * o.Misnamed
	c.Outdated += n * o.Outdated
	c.ComparedBytes += n * o.ComparedBytes
}

// ChangedIn reports whether the given sync run copied, deleted or moved the file, or failed on it.
func (e *Entry) ChangedIn(run int64) bool {
	if !e.hasOutcome() {
		return false
	}
	switch e.OutcomeIn(run) {
	case New, Changed, Repaired, Deleted, Failed:
		return true
	case Ignored:
		return false
	}
	return e.Removed
}

// Changes returns a lower bound on the number of files that were copied, moved, deleted or failed.
func (c Counts) Changes() int64 {
	copied := c.Done[New].Files + c.Done[Changed].Files + c.Done[Repaired].Files
	return max(copied, c.Removed) + c.Done[Deleted].Files + c.Done[Failed].Files
}
