package file

import (
	"encoding/binary"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Maximum permissions of results whose source has none, and of the folders that are created for
// results.
const (
	newFileMode   fs.FileMode = 0o664
	newFolderMode fs.FileMode = 0o775
)

// ownerReadWrite are the permissions that a file needs while its labels are set and removed.
const ownerReadWrite fs.FileMode = 0o600

// OwnGroup is the argument of [Backend.ForCommand] that leaves the group of new files to the system.
const OwnGroup = -1

// ForCommand returns the same store, but new files and folders get the umask and the group of another process.
func (o *Backend) ForCommand(umask fs.FileMode, group int) *Backend {
	other := *o
	other.umask = umask
	other.group = group
	if group == os.Getegid() {
		other.group = OwnGroup
	}
	return &other
}

// giveGroup gives a new entry the group of the command, unless its folder passes on its own.
func (o *Backend) giveGroup(top *os.Root, path string) {
	if o.group == OwnGroup {
		return
	}
	if parent, err := top.Stat(filepath.Dir(path)); err == nil && parent.Mode()&fs.ModeSetgid == 0 {
		_ = top.Lchown(path, -1, o.group) // some file systems have no groups
	}
}

// allowed returns the permissions that a new entry of a folder may have. A default ACL takes the place of the umask.
func (o *Backend) allowed(defaultACL func() []byte) fs.FileMode {
	if mode, found := parseACL(defaultACL()); found {
		return mode
	}
	return fs.ModePerm &^ o.umask
}

// creationMode returns the mode with which an entry of a folder is created. The system applies the default ACL or the umask of
// this process. If that would clear more than the umask of the command, the mode is not complete without a chmod.
func (o *Backend) creationMode(defaultACL func() []byte, mode fs.FileMode) (_ fs.FileMode, complete bool) {
	if o.umask == o.ownUmask {
		return mode, true
	}
	mode &= o.allowed(defaultACL)
	return mode, mode&o.ownUmask == 0
}

// parseACL returns the permission bits that correspond to an ACL, in the format of its extended attribute on Linux.
func parseACL(acl []byte) (mode fs.FileMode, found bool) {
	const (
		headerSize = 4
		entrySize  = 8
		// These are tags of entries, which are sorted by tag.
		owner  = 0x01
		group  = 0x04
		mask   = 0x10
		others = 0x20
	)
	if len(acl) <= headerSize || (len(acl)-headerSize)%entrySize != 0 {
		return 0, false
	}
	for entry := range slices.Chunk(acl[headerSize:], entrySize) {
		bits := fs.FileMode(entry[2] & 0o7)
		switch binary.LittleEndian.Uint16(entry) {
		case owner:
			mode |= bits << 6
		case group, mask:
			mode = mode&^0o070 | bits<<3
		case others:
			mode |= bits
		}
	}
	return mode, true
}

// exact reports whether the user has asked for the permissions of the source.
func (c *publisher) exact() bool { return c.opts.ExactMode && c.opts.Metadata.HasMode }

// mode returns the mode of the new file before [publisher.limit]. It grants no permissions that the source did not
// grant, and grants group and others none that a replaced file did not grant.
func (c *publisher) mode(replaced fs.FileInfo) fs.FileMode {
	const owner = 0o700
	mode := newFileMode
	if c.opts.Metadata.HasMode {
		mode = fs.FileMode(c.opts.Metadata.Mode).Perm()
	}
	if replaced != nil && !c.exact() {
		mode &= replaced.Mode().Perm() | owner
	}
	return mode
}

// limit returns what a file that is created with a mode keeps of it.
func (c *publisher) limit(mode fs.FileMode) fs.FileMode {
	if c.exact() {
		return mode
	}
	return mode & c.o.allowed(c.defaultACL)
}

// chmod sets the mode of the file. Shares and USB disks may refuse that, which matters only if the user has asked for it.
func (c *publisher) chmod(mode fs.FileMode) error {
	if err := c.file.Chmod(mode); err != nil && c.exact() {
		return err
	}
	return nil
}
