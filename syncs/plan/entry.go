package plan

import (
	"errors"
	"slices"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Synced records the versions at which the source and the destination of a path had the same
// content. Only a file with this record counts as the sync's own, that is, as written or adopted by
// the sync.
type Synced struct {
	Source, Destination content.Version
	// CRC64 is the CRC-64/NVME of the content, if HasCRC64.
	CRC64    uint64
	HasCRC64 bool
	// Recent means that the source may have changed again without getting a new version, so the next run
	// compares the content. RecentDestination says the same of the destination. See [Rules.InSync].
	Recent, RecentDestination bool
	// Verified identifies the declared checksum that the content is known to have; 0 for none.
	Verified uint64
	// Arrived is the run of a move or a feed that has written the copy or compared its content, and whose event
	// names the file. It is 0 for all other copies, which never allow the removal of a source.
	Arrived int64
	// Announced means that the copy was there when the event of that run named it.
	Announced bool
	// Proven means that the copy of a move was read, or compared by a checksum of its store.
	Proven bool
	// Superseded means that the source is known or assumed to have other content than the copy. A move must
	// not remove that source.
	Superseded bool
	// MissingSince is the Unix time in seconds since which the runs of a feed have not found the source; 0 while it is there.
	MissingSince int64
}

// Size returns the size of the content in bytes. The server of one end may not have told it.
func (s *Synced) Size() int64 { return max(s.Source.Size, s.Destination.Size) }

// Action is what a batch has to do for a path.
type Action uint8

// The actions.
const (
	NoAction Action = iota
	// Copy writes the destination. If Entry.Destination is nil, Copy must not overwrite an existing
	// file.
	Copy
	// Stat fetches exact versions, because the versions in the listings are too coarse.
	// [Rules.DecideExactly] then chooses the action again.
	Stat
	// Verify compares the content of the source with that of the destination. If the destination is
	// unchanged, it compares the source with Synced.CRC64 instead. If the contents differ,
	// [Rules.Differs] chooses the next action.
	Verify
	// Delete removes the destination, but only in the last phase of a run; see [Deletions].
	Delete
	// RemoveSource removes or archives the source, in the step StepRemove. The entry keeps its outcome.
	RemoveSource
	// RecoverCopy records the copy that an interrupted run of a move has written. The entry has the versions
	// with which that run has planned the copy.
	RecoverCopy
	// Restore handles a source that an interrupted removal has renamed. Synced, if set, belongs to its
	// former name.
	Restore
)

// Outcome is what a run did for a path.
type Outcome uint8

// The outcomes.
const (
	// Ignored paths are not part of the run, because a filter excludes them or only the destination
	// has them.
	Ignored Outcome = iota
	New
	Changed
	// Repaired: the destination had changed or was missing, and the source had not changed.
	Repaired
	// Adopted: the destination had the content already, from another program.
	Adopted
	Unchanged
	Deleted
	Skipped
	// Vanished means that the source was listed, by its server or in Filter.Files, but was then not
	// found.
	Vanished
	Failed
	// Unstable: the source may still be changing, and is left to a later run.
	Unstable
	outcomes
)

var outcomeNames = [outcomes]string{"ignored", "new", "changed", "repaired", "adopted", "unchanged", "deleted", "skipped", "vanished", "failed", "unstable"}

func (o Outcome) String() string { return outcomeNames[o] }

// Entry is the state of one path.
type Entry struct {
	// Path is relative to the source and to the destination, with slashes.
	Path string
	// Synced is nil unless the sync has written or adopted the destination.
	Synced *Synced
	// Differed means that a run has found other content or an unexpected file at the destination, and has kept
	// it. A later run then does not adopt that file by its size and time.
	Differed bool

	// Action is the pending action. Source and Destination are the listed versions, or nil for a
	// missing file.
	Action              Action
	Source, Destination *content.Version

	// Outcome is the result of the run whose number is Run. While Action is pending, Outcome is the
	// result that the action has if it succeeds. Run is 0 if the outcome applies to every run.
	Outcome Outcome
	Run     int64
	// Err is the cause of the outcome Failed, and of Skipped for an archived object or a file that is not deleted.
	// For a file that is in sync, it is the warning of [Rules.CheckSize].
	Err *errcode.Error
	// SizeCheck is nil unless the listed size is unconfirmed.
	SizeCheck *SizeCheck
	// ComparedBytes is how much the run has downloaded to compare the files.
	ComparedBytes int64

	// Removed means that the source was removed or archived.
	Removed bool
	// Renamed means that the source was removed by renaming it to the destination.
	Renamed bool
	// Copied means that the run has copied the file, although the removal may give it another outcome.
	Copied bool
	// Stripped means that the source has attributes or a modification time that the destination cannot have.
	Stripped bool
	// Opened means that the run may have opened the source, and has not copied it. Some servers delete a file
	// once it has been read, so such a file fails if it is missing later; see [Rules.MayBeLost].
	Opened bool
	// Unrecorded means that an attempt of the run may have published a copy that Synced does not describe.
	Unrecorded bool
	// Withheld means that --done-file keeps the entry from being copied. With the outcome Ignored, a file has
	// no done file, or a done file has no files. With the outcome Unstable, a done file waits until its files
	// have been copied.
	Withheld bool
	// FilesDelivered is set for a done file whose files may have been delivered. The done file is then copied
	// even if the source has none of those files.
	FilesDelivered bool
	// DoneFileID identifies the version of the nearest done file that covers this file; 0 for none.
	DoneFileID uint64
	// FailedEarlier means that an earlier attempt to copy the file has failed under the same DoneFileID. That
	// done file is not copied without the file, even if the source loses the file.
	FailedEarlier bool
	// Variant selects the id of the transfer that copies the file; see [syncid.Variants].
	Variant uint8
	// Observation is nil unless the sync waits for stable files.
	Observation *Observation
}

// OutcomeIn returns the outcome of the entry in the given run, whose pages must include the entry.
// This can differ from e.Outcome: the entry of an unchanged file keeps the outcome of an earlier
// run, so that its page need not be written again.
func (e *Entry) OutcomeIn(run int64) Outcome {
	if e.Run != 0 && e.Run != run {
		return Unchanged
	}
	return e.Outcome
}

// IsInSync reports whether source and destination were equal when the entry ended.
func (e *Entry) IsInSync() bool {
	return e.Action == NoAction && e.Outcome >= New && e.Outcome <= Unchanged
}

// hasOutcome reports whether the run has reached the outcome of the entry. Only a removal may still be pending.
func (e *Entry) hasOutcome() bool { return e.Action == NoAction || e.IsRemoving() }

// Blocked reports whether the entry has failed because other files of the destination are in its
// way, such as a folder in place of the file or a name that differs only in case.
func (e *Entry) Blocked() bool {
	return e.Action == NoAction && e.Outcome == Failed && e.Err != nil && e.Err.Reason == errcode.InTheWay
}

// differed returns the value of Differed for the next run.
func (e *Entry) differed() bool {
	return e.Differed || (e.Synced == nil && e.foundOtherFile())
}

// InTheWay returns the error for a file that cannot be written while another name exists at the
// destination.
func InTheWay(code errcode.Code, message string) *errcode.Error {
	return &errcode.Error{Code: code, Reason: errcode.InTheWay, Message: message}
}

// IsInTheWay reports whether an error comes from [InTheWay].
func IsInTheWay(err error) bool {
	e, ok := errors.AsType[*errcode.Error](err)
	return ok && e.Reason == errcode.InTheWay
}

// Clone returns a copy that shares no versions with the entry.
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
	case e.Synced != nil && e.Synced.Source.Size < 0: // the server of the source tells no size
		return max(e.Synced.Destination.Size, 0)
	case e.Synced != nil:
		return e.Synced.Source.Size
	}
	return 0
}

// TextSize returns the length of the path and of the ETags.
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

// Succeed ends the pending action. Synced is nil for the outcome Deleted.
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

// Vanish ends the pending action for a source that no longer exists.
func (e *Entry) Vanish() {
	e.Action = NoAction
	e.Outcome = Vanished
}

// Skip ends the pending action, and leaves the destination as it is.
func (e *Entry) Skip() {
	e.Action = NoAction
	e.Outcome = Skipped
}

// Fail ends the pending action. The entry keeps Synced, so that the next run finds the same
// difference.
func (e *Entry) Fail(err *errcode.Error) {
	e.Action = NoAction
	e.Outcome = Failed
	e.Err = err
}

// Amount is a number of files and their size.
type Amount struct{ Files, Bytes int64 }

// Add adds another amount.
func (a *Amount) Add(b Amount) {
	a.Files += b.Files
	a.Bytes += b.Bytes
}

// Counts sums up entries.
type Counts struct {
	// Done has the entries without a pending action, by Outcome.
	Done [outcomes]Amount
	// Pending counts the entries that wait for a batch, and Deletable the entries with the action
	// Delete.
	Pending, Deletable Amount
	// Verified counts the files that are in sync and have their declared checksum. Blocked counts
	// the failed files that a deletion may make room for; see [Entry.Blocked].
	Verified, Blocked int64
	// Misnamed counts the failed files whose names do not hold back deletions; see [Entry.Misnamed].
	Misnamed int64
	// These count the skipped files by cause. The other skipped files are kept at the destination.
	SkippedLinks, SkippedSpecial, SkippedArchived int64
	// SkippedDeletions counts the skipped files that the source lacks, and that the sync does not delete.
	SkippedDeletions int64
	// Removed counts the sources that were removed or archived.
	Removed int64
	// Stripped counts those among them that have lost attributes; see [Entry.Stripped].
	Stripped int64
	// Arrived counts the files that the events of the run name. Removable counts the sources that wait
	// for their removal, and Removing those among them that have the action RemoveSource.
	Arrived, Removable, Removing int64
	// UnremovedBytes is the size of the files that were copied, and then have failed or turned out to be unstable.
	UnremovedBytes int64
	// Renamed counts the removed sources that needed no copy.
	Renamed Amount
	// Withheld counts the done files among the unstable entries that wait for the copies of their files.
	// Unpaired counts the files without a done file, and the done files without a file.
	Withheld, Unpaired int64
	// Narrowed counts the new copies that others cannot read, or somebody cannot execute, unlike their sources.
	Narrowed int64
	// Outdated counts the files that suggest an outdated listing of the source. SizeMismatches counts those that
	// have a warning from [Rules.CheckSize] instead.
	Outdated, SizeMismatches int64
	// ComparedBytes sums up [Entry.ComparedBytes].
	ComparedBytes int64
}

// Changing returns the number of files whose sources may still be changing.
func (c Counts) Changing() int64 { return c.Done[Unstable].Files - c.Withheld }

// Count adds an entry of a run.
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

// Add adds other counts.
func (c *Counts) Add(o Counts) {
	for i := range c.Done {
		c.Done[i].Add(o.Done[i])
	}
	c.Pending.Add(o.Pending)
	c.Deletable.Add(o.Deletable)
	c.SkippedLinks += o.SkippedLinks
	c.SkippedSpecial += o.SkippedSpecial
	c.SkippedArchived += o.SkippedArchived
	c.SkippedDeletions += o.SkippedDeletions
	c.Verified += o.Verified
	c.Blocked += o.Blocked
	c.Arrived += o.Arrived
	c.Removable += o.Removable
	c.Removing += o.Removing
	c.Removed += o.Removed
	c.Stripped += o.Stripped
	c.Withheld += o.Withheld
	c.Unpaired += o.Unpaired
	c.Renamed.Add(o.Renamed)
	c.UnremovedBytes += o.UnremovedBytes
	c.Misnamed += o.Misnamed
	c.Narrowed += o.Narrowed
	c.Outdated += o.Outdated
	c.SizeMismatches += o.SizeMismatches
	c.ComparedBytes += o.ComparedBytes
}

// Subtract removes counts that were added.
func (c *Counts) Subtract(o Counts) {
	negated := func(a Amount) Amount { return Amount{-a.Files, -a.Bytes} }
	for i := range c.Done {
		c.Done[i].Add(negated(o.Done[i]))
	}
	c.Pending.Add(negated(o.Pending))
	c.Deletable.Add(negated(o.Deletable))
	c.SkippedLinks -= o.SkippedLinks
	c.SkippedSpecial -= o.SkippedSpecial
	c.SkippedArchived -= o.SkippedArchived
	c.SkippedDeletions -= o.SkippedDeletions
	c.Verified -= o.Verified
	c.Blocked -= o.Blocked
	c.Arrived -= o.Arrived
	c.Removable -= o.Removable
	c.Removing -= o.Removing
	c.Removed -= o.Removed
	c.Stripped -= o.Stripped
	c.Withheld -= o.Withheld
	c.Unpaired -= o.Unpaired
	c.Renamed.Add(negated(o.Renamed))
	c.UnremovedBytes -= o.UnremovedBytes
	c.Misnamed -= o.Misnamed
	c.Narrowed -= o.Narrowed
	c.Outdated -= o.Outdated
	c.SizeMismatches -= o.SizeMismatches
	c.ComparedBytes -= o.ComparedBytes
}

// ChangedIn reports whether a run has copied, deleted, removed or failed on the file.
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

// Changes returns the number of entries for which [Entry.ChangedIn] is true. It is a lower bound for a move
// that has removed sources which it has not copied.
func (c Counts) Changes() int64 {
	copied := c.Done[New].Files + c.Done[Changed].Files + c.Done[Repaired].Files
	return max(copied, c.Removed) + c.Done[Deleted].Files + c.Done[Failed].Files
}
