package file

import (
	"encoding/binary"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Maximum permissions for new files whose source has no mode, and for their newly created parent folders.
const (
	newFileMode   fs.FileMode = 0o664
	newFolderMode fs.FileMode = 0o775
)

// ownerReadWrite is the mode a file needs for its extended attributes to be set and removed.
const ownerReadWrite fs.FileMode = 0o600

// ownGroup lets the operating system choose the group of new files.
const ownGroup = -1

// WithGroup returns a copy of o that gives new files and folders to a group.
func (o *Backend) WithGroup(group int) *Backend {
	other := *o
	if group != os.Getegid() {
		other.group = group
	}
	return &other
}

// giveGroup changes the group of a new file or folder to the one set by [Backend.WithGroup], unless the parent folder
// is setgid.
func (o *Backend) giveGroup(top *os.Root, path string) {
	if o.group == ownGroup {
		return
	}
	if parent, err := top.Stat(filepath.Dir(path)); err == nil && parent.Mode()&fs.ModeSetgid == 0 {
		_ = top.Lchown(path, -1, o.group) // some file systems have no groups
	}
}

// allowed returns the maximum permissions for a new entry in a folder. A default ACL overrides the umask.
func (o *Backend) allowed(defaultACL func() []byte) fs.FileMode {
	if mode, found := parseACL(defaultACL()); found {
		return mode
	}
	return fs.ModePerm &^ o.umask
}

// parseACL returns the permission bits for an ACL in Linux's extended attribute format.
func parseACL(acl []byte) (mode fs.FileMode, found bool) {
	const (
		headerSize = 4
		entrySize  = 8
		// ACL entry tags. Entries are sorted by tag.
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

// exact reports whether the user asked to preserve the source's permissions.
func (c *publisher) exact() bool { return c.opts.ExactMode && c.opts.Metadata.HasMode }

// mode returns the mode for the new file, before [publisher.limit] is applied. The mode is never more permissive than
// the source's. For group and others, it is also no more permissive than that of the file being replaced, unless
// permissions are preserved exactly.
func (c *publisher) mode(replaced fs.FileInfo) fs.FileMode {
	const owner, executable = 0o700, 0o111
	mode := newFileMode
	if c.opts.Metadata.HasMode {
		mode = fs.FileMode(c.opts.Metadata.Mode).Perm()
	} else if replaced != nil && replaced.Mode().IsRegular() { // a program stays executable when it is updated
		mode |= replaced.Mode().Perm() & executable
	}
	if replaced != nil && !c.exact() {
		mode &= replaced.Mode().Perm() | owner
	}
	return mode
}

// limit applies the umask or default ACL to mode, unless permissions are preserved exactly.
func (c *publisher) limit(mode fs.FileMode) fs.FileMode {
	if c.exact() {
		return mode
	}
	return mode & c.o.allowed(c.defaultACL)
}

// chmod sets the file's mode. Network shares and USB disks may reject this, so errors are ignored unless the user asked
// to preserve permissions.
func (c *publisher) chmod(mode fs.FileMode) error {
	if err := c.file.Chmod(mode); err != nil && c.exact() {
		return err
	}
	return nil
}
