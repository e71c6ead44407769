package fileroot

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"
)

// errCopy means that a folder has the marker, but the other nodes use another one.
var errCopy = errors.New("file root differs between nodes")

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
	return fault{c, "file root " + path + " " + predicate}
}

// faultOf describes the result of examining a root that should have an id.
func faultOf(path, id string, err error) fault {
	switch {
	case err == nil:
		return fault{}
	case errors.Is(err, syscall.EROFS):
		return newFault(readOnly, path, "is read-only")
	case errors.Is(err, errCopy):
		// The other node may have the copy, if it was the first to start. The text is short, because gossip
		// drops the command from a long cause.
		return newFault(lost, path, "differs between nodes: mount one folder on all"+howToAccept(path, id))
	case errors.Is(err, fs.ErrNotExist):
		return newFault(lost, path, "is not mounted or was replaced"+howToAccept(path, id))
	}
	return newFault(lost, path, "is not readable: "+err.Error())
}

// howToAccept names a command that works in the image, which has no other program. Any file would do as its source.
// A node that cannot write to a root could not remove an acceptance, so it gets the marker itself.
func howToAccept(path, id string) string {
	if !strings.HasPrefix(id, inodePrefix) {
		id = acceptID
	}
	return "; only if this one is correct, run there: godwit cp --server= /etc/group " + folder(path).marker(id)
}

// severity is 0 without a fault, 1 if the root can only be read, and otherwise 2.
func (f fault) severity() uint32 { return uint32(min(f.condition, readOnly+1)) }
