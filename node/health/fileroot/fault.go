package fileroot

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"
)

// errCopy means that a folder has the marker, but is not the folder that the other nodes use.
var errCopy = errors.New("file root differs between nodes")

// condition is a root's health.
type condition int

const (
	usable condition = iota
	readOnly
	unchecked
	// lost means that the path is missing or refers to a different folder.
	lost
	frozen
)

// fault describes why a root cannot be used. The zero value means no fault.
type fault struct {
	condition
	text string
}

func newFault(c condition, path, predicate string) fault {
	return fault{c, "file root " + path + " " + predicate}
}

// faultOf converts the error from checking a root to a fault. id is the root's expected id.
func faultOf(path, id string, err error) fault {
	switch {
	case err == nil:
		return fault{}
	case errors.Is(err, syscall.EROFS):
		return newFault(readOnly, path, "is read-only")
	case errors.Is(err, errCopy):
		// The other node may be the one with the copy, if it started first. Keep the text short, because gossip would
		// cut the suggested command from a long cause.
		return newFault(lost, path, "differs between nodes: mount one folder on all"+howToAccept(path, id))
	case errors.Is(err, fs.ErrNotExist):
		return newFault(lost, path, "is not mounted or was replaced"+howToAccept(path, id))
	}
	return newFault(lost, path, "is not readable: "+err.Error())
}

// howToAccept returns a hint with the command that accepts a folder. It uses godwit cp, because the container image has
// no other program; any source file would do. A node that cannot write to the root could not remove an acceptance file,
// so in that case the command creates the marker itself.
func howToAccept(path, id string) string {
	if !strings.HasPrefix(id, inodePrefix) {
		id = acceptID
	}
	return "; only if this one is correct, run there: godwit cp --server= /etc/group " + folder(path).marker(id)
}

// severity is 0 without a fault, 1 if the root is read-only, and otherwise 2.
func (f fault) severity() uint32 { return uint32(min(f.condition, readOnly+1)) }
