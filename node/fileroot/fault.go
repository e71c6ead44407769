package fileroot

import (
	"errors"
	"io/fs"
	"syscall"
)

// Error is the cause of the errors for a root with a fault. It describes the fault.
type Error string

func (e Error) Error() string { return string(e) }

// condition is what is known about a root.
type condition int

const (
	usable condition = iota
	readOnly
	unchecked
	// lost means that the path leads to another folder, or to none.
	lost
	frozen
)

// fault says why a root cannot be used. The zero value is no fault.
type fault struct {
	condition
	text string
}

func newFault(c condition, path, predicate string) fault {
	return fault{c, "the file root " + path + " " + predicate}
}

// faultOf describes the result of examining a root that should have an id.
func faultOf(path, id string, err error) fault {
	switch {
	case err == nil:
		return fault{}
	case errors.Is(err, syscall.EROFS):
		return newFault(readOnly, path, "is read-only")
	case !errors.Is(err, fs.ErrNotExist):
		return newFault(lost, path, "cannot be read: "+err.Error())
	case id == "" || id == emptyID:
		return newFault(lost, path, "is not known to be shared with the other nodes; mount the same folder on all, "+
			"or create any file in it if it is the right one and empty")
	}
	return newFault(lost, path, "is not mounted, or was replaced: it lacks the file "+MarkerPrefix+id+
		" (create that file only if this is the right folder)")
}

// severity is 0 without a fault, 1 if the root can only be read, and otherwise 2.
func (f fault) severity() uint32 { return uint32(min(f.condition, readOnly+1)) }
