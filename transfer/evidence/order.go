package evidence

import (
	"cmp"
	"time"

	"godwit/transfer/content"
)

// clockTolerance covers the two dates in whole seconds from which the age of a file on a server follows.
const clockTolerance = 2 * time.Second

// Order is the command on which work acts. Its permission to replace and remove files covers what was there when it
// was given.
type Order struct {
	// Time is when the command was given, or last repeated.
	Time time.Time `record:"time"`
	// Waited means that the work has since been held up by an outage, a pause or a crash. Other work does not
	// look at the times of files, which would cost a request for each.
	Waited bool `record:"waited"`
}

// Yields reports whether the work has to leave a file alone, because it has waited and the file was written after its
// order. The argument now is when the version was received. Without a time there is no evidence, and the work proceeds.
func (o Order) Yields(file *content.Version, now time.Time) bool {
	// The status change time also shows a copy that has kept the modification time of its original.
	written := cmp.Or(file.Changed, file.ModTime)
	if !o.Waited || written.IsZero() {
		return false
	}
	if file.Precision >= time.Second {
		// The clock of a server may differ from ours by hours, but the age of its file is the same by both.
		age := cmp.Or(file.Seen, now).Sub(written)
		written = now.Add(-age - clockTolerance)
	}
	return written.After(o.Time) && written.Before(now.Add(content.MaxAhead))
}
