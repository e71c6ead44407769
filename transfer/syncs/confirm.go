package syncs

// CopyState is what a look at the copy of an arrival has shown.
type CopyState uint8

// The states.
const (
	// CopyUnknown means that the destination has not answered, or that its disk is not mounted.
	CopyUnknown CopyState = iota
	CopyPresent
	CopyLost
)

// Confirmation decides which arrivals of a run the next event names. An event names only files whose copies
// were there just before it, so that a later run may take a missing copy for a delivered one.
type Confirmation struct {
	Run int64
	// After is the last path that earlier events of the run cover.
	After string
	// OneEvent leaves the files that do not fit into one event to the next run. Blocked leaves all of them,
	// because an earlier event is open. Neither applies to files whose sources may be gone.
	OneEvent, Blocked bool
	// LastRun means that no run follows, so no file can be left to one.
	LastRun bool

	size eventSize
}

// Covers reports whether an entry needs [Confirmation.Decide].
func (c *Confirmation) Covers(e *Entry) bool { return e.ArrivedIn(c.Run) && e.Path > c.After }

// Decide decides about the next entry, and reports whether it has changed it.
func (c *Confirmation) Decide(e *Entry, state CopyState) (changed bool) {
	noRoom := c.Blocked || (c.OneEvent && c.size.isFull())
	canWait := !c.LastRun && !e.IsRemoving() // an interrupted removal may have succeeded
	switch {
	case state == CopyLost:
		e.LoseCopy()
		return true
	case e.Removed, state == CopyUnknown && !canWait:
		c.size.add(e.Path)
		return false
	case canWait && (state == CopyUnknown || noRoom):
		e.leaveToNextRun()
		return true
	}
	c.size.add(e.Path)
	e.markAnnounced()
	return true
}

// leaveToNextRun turns an arrival into a copy that may have been written; see [planner.resumeMove].
func (e *Entry) leaveToNextRun() {
	e.Source = clone(&e.Synced.Source)
	e.Destination = nil
	e.Synced = nil
	if e.Outcome != Failed {
		e.Action = RecoverCopy
		e.Outcome = New
	}
}
