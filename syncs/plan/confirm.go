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

// Confirmation checks that copied files still exist before the recipient is notified of them. A file that disappears after the
// notification is assumed to have been picked up, so a copy that was lost earlier must not be reported.
type Confirmation struct {
	Run int64
	// After is the last path that has already been reported.
	After string
	// OneEvent is set to postpone the files that do not fit in a single notification. Blocked is set to postpone all
	// files, because an earlier notification is undelivered or the run will be repeated.
	OneEvent, Blocked bool
	// LastRun is set if the sync will not run again, so no files can be postponed.
	LastRun bool

	size EventSize
}

// Covers reports whether e was copied in this run and has not been reported yet.
func (c *Confirmation) Covers(e *Entry) bool { return e.ArrivedIn(c.Run) && e.Path > c.After }

// Decide chooses whether the copied file e is listed in the notification, postponed to the next run, or failed because
// its copy is gone. state tells whether the copy still exists. Decide reports whether it changed e.
func (c *Confirmation) Decide(e *Entry, state CopyState) (changed bool) {
	eventFull := c.OneEvent && c.size.IsFull()
	noRoom := c.Blocked || eventFull
	// A postponed file may have to be copied again, which is impossible if its source has already been removed.
	canWait := !c.LastRun && !e.IsRemoving()
	cannotList := state == CopyUnknown || noRoom
	switch {
	case state == CopyLost:
		// Another program removed the copy before the event was sent. If the event listed the file anyway, the sync would assume that
		// the recipient had picked it up and would delete the source, losing the data. Fail the file instead, so that it is copied
		// again. See TestConfirmation, case "a lost copy".
		e.LoseCopy()
		return true
	case e.Removed, state == CopyUnknown && !canWait:
		c.size.Add(e.Path)
		return false
	case canWait && cannotList:
		// The copy may be gone by the time the recipient is notified, and removing the source would then lose the file. Postpone it.
		// See TestConfirmation, cases "a disk that is not mounted" and "an earlier event is open".
		e.leaveToNextRun()
		return true
	}
	c.size.Add(e.Path)
	e.markAnnounced()
	return true
}

// leaveToNextRun marks the copy as interrupted, so that the next run checks and reports it.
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

// EventSize tracks the size of a notification's file list.
type EventSize struct{ files, text int }

// IsFull reports whether the list has reached its size limit.
func (s *EventSize) IsFull() bool { return s.files >= maxEventFiles || s.text >= maxEventText }

// Add counts a file.
func (s *EventSize) Add(path string) {
	s.files++
	s.text += len(path)
}

// EventEnd returns the last path that fits in a single notification, or "" if all copied files fit. It includes only
// whole pages of entries, and always at least the first page that has copied files.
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
