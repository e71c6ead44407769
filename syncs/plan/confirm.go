package plan

import "iter"

// CopyState is the result of checking whether a delivered file still exists at the destination.
type CopyState uint8

// CopyState values.
const (
	// CopyUnknown indicates that the destination did not respond or its disk is not mounted.
	CopyUnknown CopyState = iota
	CopyPresent
	CopyLost
)

// Confirmation decides which delivered files the next event reports. Later runs assume that a missing
// announced copy was collected by the recipient, so a file is marked as announced only if its copy existed
// just before the event.
type Confirmation struct {
	Run int64
	// After is the last path covered by the run's earlier events.
	After string
	// OneEvent defers files that do not fit in one event to the next run. Blocked defers all files, because
	// an earlier event is undelivered or the run will be retried. Neither applies to a file whose source may
	// be gone, since no later run would find it.
	OneEvent, Blocked bool
	// LastRun is set if this is the final run, so no files can be deferred.
	LastRun bool

	size EventSize
}

// Covers reports whether an entry needs [Confirmation.Decide].
func (c *Confirmation) Covers(e *Entry) bool { return e.ArrivedIn(c.Run) && e.Path > c.After }

// Decide updates the next entry according to state and reports whether it changed the entry.
func (c *Confirmation) Decide(e *Entry, state CopyState) (changed bool) {
	noRoom := c.Blocked || (c.OneEvent && c.size.IsFull())
	// A file can be deferred only if its source still exists, and an interrupted removal may have succeeded.
	canWait := !c.LastRun && !e.IsRemoving()
	switch {
	case state == CopyLost:
		// Another program removed the copy before the event was sent. If the event reported the file, a later
		// run would assume that the recipient collected it and would remove the source, the only remaining
		// copy. Fail the file instead, so that it is copied again if the source still exists. See
		// TestConfirmation, case "a lost copy".
		e.LoseCopy()
		return true
	case e.Removed, state == CopyUnknown && !canWait:
		c.size.Add(e.Path)
		return false
	case canWait && (state == CopyUnknown || noRoom):
		// The copy may be gone: the destination did not respond, or the recipient of an earlier event may
		// clear it first. Marking the file as announced could remove the source without a copy, so let the
		// next run find and announce the copy. See TestConfirmation, cases "a disk that is not mounted" and
		// "an earlier event is open".
		e.leaveToNextRun()
		return true
	}
	c.size.Add(e.Path)
	e.markAnnounced()
	return true
}

// leaveToNextRun resets a delivered entry so that it looks like an interrupted copy. The next run finds and
// announces the copy; see [deliverer.resume].
func (e *Entry) leaveToNextRun() {
	e.Source = clone(&e.Synced.Source)
	e.Destination = nil
	e.Synced = nil
	if e.Outcome != Failed {
		e.Action = RecoverCopy
		e.Outcome = New
	}
}

// An event lists at most maxEventFiles files and roughly maxEventText bytes of paths.
const (
	maxEventFiles = 1000
	maxEventText  = 128 << 10
)

// EventSize tracks the number of files in an event and the length of their paths.
type EventSize struct{ files, text int }

// IsFull reports whether the event has reached its size limit.
func (s *EventSize) IsFull() bool { return s.files >= maxEventFiles || s.text >= maxEventText }

// Add counts a file.
func (s *EventSize) Add(path string) {
	s.files++
	s.text += len(path)
}

// EventEnd returns the last path of the leading pages whose delivered files fit in one event, or "" if all
// pages fit. The first page with delivered files is always included.
func EventEnd(run int64, pages iter.Seq2[[]Entry, error]) (string, error) {
	var size EventSize
	var last string
	for entries, err := range pages {
		if err != nil {
			return "", err
		}
		for _, e := range entries {
			if !e.ArrivedIn(run) {
				continue
			}
			if size.IsFull() && last != "" {
				return last, nil
			}
			size.Add(e.Path)
		}
		if size.files > 0 && len(entries) > 0 {
			last = entries[len(entries)-1].Path
		}
	}
	return "", nil
}
