package plan

import "fmt"

// Extras specifies what --delete does with destination files that are neither in the source nor in the index.
//
// An index shows that such a file belongs to someone else, so it is kept. Without an index, as in a new container, it may
// also be the copy of a file that was removed from the source. The run then marks it as [Entry.Unclaimed] and plans its
// deletion, which always requires approval. The mark stays in the index, so later runs ask again, but only about these files.
type Extras string

// Extras values.
const (
	// ExtrasKept keeps all such files, and drops their marks.
	ExtrasKept Extras = ""
	// ExtrasUnknown marks all such files. It applies until a run has listed the whole destination and left no such file
	// unmarked.
	ExtrasUnknown Extras = "UNKNOWN"
	// ExtrasMarked asks about the marked files, and keeps the others.
	ExtrasMarked Extras = "MARKED"
)

// isUnclaimed reports whether a path's previous entry has a mark that still applies. last may be nil.
func (r *Rules) isUnclaimed(last *Entry) bool {
	return last != nil && last.Unclaimed && r.Extras != ExtrasKept
}

// UnclaimedReason returns the reason that the deletion of n unclaimed files by the named sync requires approval.
func UnclaimedReason(name string, n int64) string {
	return fmt.Sprintf("no index shows who wrote %s found only at the destination; to keep such files, exclude them or run "+
		"'godwit sync ack %s'; to delete them without asking, pass --delete=all", CountedFiles(n), name)
}
