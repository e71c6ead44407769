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

// Confirmation selects the copied files to list in the next notification event. Once a file has been listed, its absence from the
// destination is taken to mean that the recipient picked it up. A file is therefore listed only if it still exists.
type Confirmation struct {
	Run int64
	// After is the last path covered by earlier events.
	After string
	// OneEvent postpones files that do not fit in a single event until the sync runs again. Blocked postpones all files, for
	// example because an earlier event is still undelivered. A file is never postponed if its source may already be gone.
	OneEvent, Blocked bool
	// LastRun is set if the sync will not run again, so no files can be postponed.
	LastRun bool

	size EventSize
}

// Covers reports whether e was just delivered and has not been listed in an event yet.
func (c *Confirmation) Covers(e *Entry) bool { return e.ArrivedIn(c.Run) && e.Path > c.After }

// Decide updates the next entry according to state and reports whether it changed the entry.
func (c *Confirmation) Decide(e *Entry, state CopyState) (changed bool) {
	noRoom := c.Blocked || (c.OneEvent && c.size.IsFull())
	// A file can be deferred only if its source still exists, and an interrupted removal may have succeeded.
	canWait := !c.LastRun && !e.IsRemoving()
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
	case canWait && (state == CopyUnknown || noRoom):
		// It is not certain that the copy will exist when the event is sent: either the destination did not respond, or the recipient
		// of an earlier event may still clear it. Removing the source could lose data, so postpone the file until the sync runs
		// again. See TestConfirmation, cases "a disk that is not mounted" and "an earlier event is open".
		e.leaveToNextRun()
		return true
	}
	c.size.Add(e.Path)
	e.markAnnounced()
	return true
}

// leaveToNextRun resets a copied entry to look like an interrupted copy, so that the next sync run rediscovers and reports it.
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

// EventEnd returns the path at which to split the list of delivered files so that the first part fits in one event, or "" if all
// files fit. It splits only at page boundaries and always includes at least one file.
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
