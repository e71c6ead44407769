package plan

import (
	"errors"
	"slices"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Synced records the source and destination versions at which a path was last in sync. A destination file is
// owned by the sync (written or adopted by it) only if it has this record.
type Synced struct {
	Source, Destination content.Version
	// CRC64 is the CRC-64/NVME of the content. It is valid only if HasCRC64 is set.
	CRC64    uint64
	HasCRC64 bool
	// Recent is set if the source could have changed without its version changing, so the next run must
	// compare content. RecentDestination is the same for the destination. See [Rules.InSync].
	Recent, RecentDestination bool
	// Verified is a hash of the expected checksum that the content was verified against, or 0.
	Verified uint64
	// Arrived is the number of the move or feed run that wrote or compared the copy and reports it in an
	// event. It is 0 for all other copies, which never allow removing the source.
	Arrived int64
	// Announced is set if the copy existed when the run's event reported it.
	Announced bool
	// Proven is set if a move verified the copy by reading it back or by a server-side checksum.
	Proven bool
	// Superseded is set if the source is known or assumed to differ from the copy. A move must not remove
	// such a source.
	Superseded bool
	// MissingSince is the Unix time in seconds when a feed first found the source missing, or 0 if it exists.
	MissingSince int64
}

// Size returns the content size in bytes, from whichever side reported it.
func (s *Synced) Size() int64 { return max(s.Source.Size, s.Destination.Size) }

// Action is the operation that a batch performs for a path.
type Action uint8

// Action values.
const (
	NoAction Action = iota
	// Copy writes the destination. If Entry.Destination is nil, Copy must not overwrite an existing
	// file.
	Copy
	// Stat fetches exact versions when the listed ones are too imprecise. [Rules.DecideExactly] then chooses
	// the next action.
	Stat
	// Verify compares the source and destination content. If the destination is unchanged, it compares the
	// source with Synced.CRC64 instead. On a mismatch, [Rules.Differs] chooses the next action.
	Verify
	// Delete removes the destination file in the last phase of a run; see [Deletions].
	Delete
	// RemoveSource removes or archives the source file in StepRemove. It does not change the outcome.
	RemoveSource
	// RecoverCopy records a copy written by an interrupted move. The entry holds the versions that the
	// interrupted run planned with.
	RecoverCopy
	// Restore recovers a source file that an interrupted removal left under a temporary name. Synced, if set,
	// refers to the original name.
	Restore
)

// Outcome is the result of a run for one path.
type Outcome uint8

// Outcome values.
const (
	// Ignored paths are excluded by a filter or exist only at the destination.
	Ignored Outcome = iota
	New
	Changed
	// Repaired files were copied again because the destination was modified or missing.
	Repaired
	// Adopted files already existed at the destination with the same content.
	Adopted
	Unchanged
	Deleted
	Skipped
	// Vanished files were listed, by the server or in Filter.Files, but then not found.
	Vanished
	Failed
	// Unstable files may still be changing and are deferred to a later run.
	Unstable
	outcomes
)

var outcomeNames = [outcomes]string{"ignored", "new", "changed", "repaired", "adopted", "unchanged", "deleted", "skipped", "vanished", "failed", "unstable"}

func (o Outcome) String() string { return outcomeNames[o] }

// Entry is the state of one path.
type Entry struct {
	// Path is the slash-separated path relative to the source and destination.
	Path string
	// Synced is nil unless the sync wrote or adopted the destination file.
	Synced *Synced
	// Differed is set if a run found and kept a different or unexpected destination file. Later runs do not
	// adopt that file based on size and time.
	Differed bool

	// Action is the pending action. Source and Destination are the listed versions, or nil for a
	// missing file.
	Action              Action
	Source, Destination *content.Version

	// Outcome is the result of run number Run. While Action is pending, it is the result expected on success.
	// Run is 0 if the outcome applies to every run.
	Outcome Outcome
	Run     int64
	// Err is the reason for Failed, or for Skipped if an object is archived or a deletion was skipped. For a
	// file that is in sync, it holds the warning from [Rules.CheckSize].
	Err *errcode.Error
	// SizeCheck is set while the listed size is unconfirmed.
	SizeCheck *SizeCheck
	// ComparedBytes is the number of bytes downloaded to compare the files.
	ComparedBytes int64

	// Removed is set if the source was removed or archived.
	Removed bool
	// Renamed is set if the source was renamed to the destination.
	Renamed bool
	// Copied is set if the run copied the file, even if removing the source later changed the outcome.
	Copied bool
	// Stripped is set if the destination cannot store the source's attributes or modification time.
	Stripped bool
	// Opened is set if the run may have opened the source without copying it. Some servers delete files once
	// they are read, so such a file fails if it is later missing; see [Rules.MayBeLost].
	Opened bool
	// Unrecorded is set if the run may have written a copy that is not recorded in Synced.
	Unrecorded bool
	// Withheld is set if --done-file prevents the copy. With outcome Ignored, a file has no marker or a
	// marker has no files. With outcome Unstable, a marker is waiting for its files to be copied.
	Withheld bool
	// FilesDelivered is set on a marker file whose files may have been delivered. The marker is then copied
	// even if none of them remain at the source.
	FilesDelivered bool
	// DoneFileID identifies the version of the nearest marker file that covers this file, or is 0.
	DoneFileID uint64
	// FailedEarlier is set if an earlier copy failed under the same DoneFileID. The marker file is not copied
	// without this file, even if the file is removed from the source.
	FailedEarlier bool
	// Variant selects the ID of the transfer that copies the file; see [syncid.Variants].
	Variant uint8
	// Observation is nil unless the sync waits for stable files.
	Observation *Observation
}

// OutcomeIn returns e's outcome in the given run, whose pages must include e. It can differ from e.Outcome,
// because unchanged files keep an earlier run's outcome to avoid rewriting their page.
func (e *Entry) OutcomeIn(run int64) Outcome {
	if e.Run != 0 && e.Run != run {
		return Unchanged
	}
	return e.Outcome
}

// IsInSync reports whether source and destination were equal when the entry finished.
func (e *Entry) IsInSync() bool {
	return e.Action == NoAction && e.Outcome >= New && e.Outcome <= Unchanged
}

// hasOutcome reports whether e's outcome is decided. Removing the source may still be pending.
func (e *Entry) hasOutcome() bool { return e.Action == NoAction || e.IsRemoving() }

// Blocked reports whether e failed because of a conflicting destination file, such as a folder with the same
// name or a name that differs only in case.
func (e *Entry) Blocked() bool {
	return e.Action == NoAction && e.Outcome == Failed && e.Err != nil && e.Err.Reason == errcode.InTheWay
}

// differed returns the value of Differed for the next run.
func (e *Entry) differed() bool {
	return e.Differed || (e.Synced == nil && e.foundOtherFile())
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

// Size returns the number of bytes that the entry contributes to the counts.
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

// Succeed completes the pending action. synced is nil if outcome is Deleted.
func (e *Entry) Succeed(outcome Outcome, synced *Synced) {
	if synced != nil {
		e.Source = nil
		e.Destination = nil
		e.noteCopied(synced)
	}
	e.Action = NoAction
	e.Outcome = outcome
	e.Synced = synced
	e.Differed = false
	e.Opened = false
	e.Unrecorded = false
	e.Variant = 0
}

// Vanish completes the pending action for a source file that no longer exists.
func (e *Entry) Vanish() {
	e.Action = NoAction
	e.Outcome = Vanished
}

// Skip completes the pending action without changing the destination.
func (e *Entry) Skip() {
	e.Action = NoAction
	e.Outcome = Skipped
}

// Fail marks the pending action as failed. It keeps Synced, so the next run detects the same difference.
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
	// Pending counts the entries waiting for a batch. Deletable counts those with action Delete.
	Pending, Deletable Amount
	// Verified counts the synced files that match their expected checksum. Blocked counts the failed files
	// that may succeed after the deletions; see [Entry.Blocked].
	Verified, Blocked int64
	// Misnamed counts the files that failed because of their names and do not block deletions; see [Entry.Misnamed].
	Misnamed int64
	// Skipped files by cause. Any other skipped file was kept at the destination.
	SkippedLinks, SkippedSpecial, SkippedArchived int64
	// SkippedDeletions counts the files that are missing from the source but were not deleted.
	SkippedDeletions int64
	// Removed counts the sources that were removed or archived.
	Removed int64
	// Stripped counts the removed sources whose attributes were lost; see [Entry.Stripped].
	Stripped int64
	// Arrived counts the files reported in the run's events. Removable counts the sources awaiting removal,
	// and Removing those with action RemoveSource.
	Arrived, Removable, Removing int64
	// UnremovedBytes is the total size of files that were copied but then failed or turned out to be unstable.
	UnremovedBytes int64
	// Renamed counts the sources that were renamed instead of copied.
	Renamed Amount
	// Withheld counts the unstable marker files that are waiting for their files. Unpaired counts files
	// without a marker and markers without files.
	Withheld, Unpaired int64
	// Narrowed counts the new copies that lost read or execute permissions compared to their sources.
	Narrowed int64
	// Outdated counts the files that indicate a stale source listing. SizeMismatches counts those that got a
	// warning from [Rules.CheckSize] instead.
	Outdated, SizeMismatches int64
	// ComparedBytes is the sum of [Entry.ComparedBytes].
	ComparedBytes int64
}

// Changing returns the number of files whose sources may still be changing.
func (c Counts) Changing() int64 { return c.Done[Unstable].Files - c.Withheld }

// Count adds e to the totals for the given run.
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
	if e.Action == NoAction && e.OutcomeIn(run) == Skipped && (e.Source != nil || e.Err != nil) {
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
		c.countOutdated(e)
		c.ComparedBytes += e.ComparedBytes
	}
	if e.awaitsFiles() {
		c.Withheld++
	} else if e.Withheld {
		c.Unpaired++
	}
	if e.IsInSync() && e.OutcomeIn(run) == New && e.Synced.isNarrowed() {
		c.Narrowed++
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

// HasFiles reports whether any entry was in sync.
func (c Counts) HasFiles() bool {
	return slices.ContainsFunc(c.Done[New:Unchanged+1], func(a Amount) bool { return a.Files > 0 })
}

// Add adds o to c.
func (c *Counts) Add(o Counts) { c.addTimes(1, &o) }

// Subtract subtracts o from c.
func (c *Counts) Subtract(o Counts) { c.addTimes(-1, &o) }

// addTimes adds n times o to c.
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
	c.Narrowed += n * o.Narrowed
	c.Outdated += n * o.Outdated
	c.SizeMismatches += n * o.SizeMismatches
	c.ComparedBytes += n * o.ComparedBytes
}

// ChangedIn reports whether the file was copied, deleted, removed or failed in the given run.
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

// Changes returns the number of entries for which [Entry.ChangedIn] is true. It is a lower bound if a move
// removed sources without copying them.
func (c Counts) Changes() int64 {
	copied := c.Done[New].Files + c.Done[Changed].Files + c.Done[Repaired].Files
	return max(copied, c.Removed) + c.Done[Deleted].Files + c.Done[Failed].Files
}
