package fileroot

import (
	"errors"
	"io/fs"
	"strings"
	"syscall"

	"godwit/transfer/chars"
)

// errCopy indicates that a folder contains the root's marker file but is not the same folder that the other nodes use.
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
		// The nodes see different folders at this path, and we cannot tell which one is the original: a node that
		// started earlier may be using the copy. Keep the message short, because gossip truncates long messages and
		// would cut off the suggested command.
		return newFault(lost, path, "differs between nodes: mount one folder on all"+howToAccept(path, id))
	case errors.Is(err, fs.ErrNotExist):
		return newFault(lost, path, "is not mounted or was replaced"+howToAccept(path, id))
	}
	return newFault(lost, path, "is not readable: "+err.Error())
}

// howToAccept returns a hint with the command that an operator can run to make the node accept the current folder as
// its file root. The command only needs to create a file. It copies an arbitrary one with "godwit cp", because the
// container image contains no other programs. The node normally removes that file again; since it cannot do so in a
// read-only root, the command then creates the marker file itself.
func howToAccept(path, id string) string {
	if !strings.HasPrefix(id, inodePrefix) {
		id = acceptID
	}
	return "; only if this one is correct, run there: godwit cp --server= /etc/group " + chars.ShellQuote(folder(path).marker(id))
}

// severity ranks a fault so that nodes can compare the health of their file roots: 0 for no fault, 1 for a read-only
// root, and 2 for any other fault.
func (f fault) severity() uint32 { return uint32(min(f.condition, readOnly+1)) }
