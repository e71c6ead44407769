package plan

import "iter"

// CopyState is what a look at the copy of an arrival has shown.
type CopyState uint8

// The states.
const (
	// CopyUnknown means that the destination has not answered, or that its disk is not mounted.
	CopyUnknown CopyState = iota
	CopyPresent
	CopyLost
)

// Confirmation decides which arrivals of a run the next event names. A later run assumes that the recipient
// has taken an announced copy that is missing. A file is therefore marked as announced only if its copy was
// there just before the event.
type Confirmation struct {
	Run int64
	// After is the last path that earlier events of the run cover.
	After string
	// OneEvent leaves the files that do not fit into one event to the next run. Blocked leaves all files to
	// the next run, because an earlier event has not been delivered or the run will be repeated. Neither
	// applies to a file whose source may be gone, because no later run would find that file.
	OneEvent, Blocked bool
	// LastRun means that no run follows, so no file can be left to one.
	LastRun bool

	size EventSize
}

// Covers reports whether an entry needs [Confirmation.Decide].
func (c *Confirmation) Covers(e *Entry) bool { return e.ArrivedIn(c.Run) && e.Path > c.After }

// Decide decides about the next entry, and reports whether it has changed it.
func (c *Confirmation) Decide(e *Entry, state CopyState) (changed bool) {
	noRoom := c.Blocked || (c.OneEvent && c.size.IsFull())
	// A file can be left to the next run only if its source stays. An interrupted removal may have succeeded.
	canWait := !c.LastRun && !e.IsRemoving()
	switch {
	case state == CopyLost:
		// The run has copied the file, and another program has removed the copy before the event. If the event
		// named the file, a later run would assume that the recipient has taken it, and would remove the
		// source, which is the only remaining copy. The file fails instead, and is copied again if its source
		// is still there. TestConfirmation shows this in the case "a lost copy".
		e.LoseCopy()
		return true
	case e.Removed, state == CopyUnknown && !canWait:
		c.size.Add(e.Path)
		return false
	case canWait && (state == CopyUnknown || noRoom):
		// The destination has not responded, so the copy may be gone. Or the file would be named after another
		// event, whose recipient may clear the destination first. Marking the file as announced would allow
		// the removal of its source without a copy, so the next run looks for the copy and announces it.
		// TestConfirmation shows this in the cases "a disk that is not mounted" and "an earlier event is
		// open".
		e.leaveToNextRun()
		return true
	}
	c.size.Add(e.Path)
	e.markAnnounced()
	return true
}

// leaveToNextRun drops the record of an arrival, and makes the entry look like an interrupted copy. The next
// run finds that copy and announces it; see [deliverer.resume].
func (e *Entry) leaveToNextRun() {
	e.Source = clone(&e.Synced.Source)
	e.Destination = nil
	e.Synced = nil
	if e.Outcome != Failed {
		e.Action = RecoverCopy
		e.Outcome = New
	}
}

// An event names at most maxEventFiles files, whose paths have about maxEventText bytes at most.
const (
	maxEventFiles = 1000
	maxEventText  = 128 << 10
)

// EventSize measures the files of an event.
type EventSize struct{ files, text int }

// IsFull reports whether the event has no room for another file.
func (s *EventSize) IsFull() bool { return s.files >= maxEventFiles || s.text >= maxEventText }

// Add counts a file.
func (s *EventSize) Add(path string) {
	s.files++
	s.text += len(path)
}

// EventEnd returns the last path of the leading pages whose arrivals fit into one event, or "" if all
// do. The first page with arrivals is always included.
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
