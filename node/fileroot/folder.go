package fileroot

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"godwit/actors/record"
	"godwit/storage/disk"
)

// MarkerPrefix and the id of a root form the name of its marker. Version 0.5.0 omits names that begin with
// ".godwit-hello-" from listings. With another prefix, its syncs would copy or delete the marker.
const MarkerPrefix = ".godwit-hello-root-"

// The ids of folders in which no marker can be created.
const (
	// inodePrefix is followed by the folder's inode number.
	inodePrefix = "inode-"
	// emptyID is never stored, because the folder may be a mount point that is not mounted yet.
	emptyID = "empty"
)

// hasMarker reports whether a root was writable when it got an id.
func hasMarker(id string) bool { return id != emptyID && !strings.HasPrefix(id, inodePrefix) }

// folder is the path of a root. All its methods may block for ever.
type folder string

func (f folder) marker(id string) string { return filepath.Join(string(f), MarkerPrefix+id) }

// verify returns nil if the folder has an identity, and fs.ErrNotExist if it is another folder.
func (f folder) verify(id string) error {
	_, err := os.Lstat(f.marker(id))
	if !errors.Is(err, fs.ErrNotExist) || hasMarker(id) {
		return err
	}
	own, err := f.inodeID()
	if err != nil || own == id {
		return err
	}
	// Inode numbers may differ among nodes and mounts. A mount point without its mount is empty.
	if disk.IsReadOnly(string(f)) && f.isEmpty() == (id == emptyID) {
		return nil
	}
	return fs.ErrNotExist
}

// mark returns a new id for the folder, and creates its marker if that is possible.
func (f folder) mark() (id string, err error) {
	id = record.NewNonce()
	switch {
	case os.WriteFile(f.marker(id), nil, 0o644) == nil:
		_ = disk.SyncDir(string(f)) // some file systems cannot sync a folder
		return id, nil
	case disk.IsReadOnly(string(f)) && f.isEmpty():
		return emptyID, nil
	}
	return f.inodeID()
}

// unmark removes the marker of an id that was not stored.
func (f folder) unmark(id string) error { return os.Remove(f.marker(id)) }

func (f folder) inodeID() (string, error) {
	info, err := os.Stat(string(f))
	if err != nil {
		return "", err
	}
	return inodePrefix + strconv.FormatUint(inodeOf(info), 10), nil
}

func (f folder) isEmpty() bool {
	dir, err := os.Open(string(f))
	if err != nil {
		return false
	}
	defer dir.Close()
	_, err = dir.Readdirnames(1)
	return errors.Is(err, io.EOF)
}

// A writeTest reports whether the file system of a root is read-only. It changes nothing.
type writeTest func(f folder, id string) bool

// deniesAccess is the cheapest writeTest.
func deniesAccess(f folder, id string) bool {
	return disk.IsReadOnly(string(f)) && refusesRemoval(f, id)
}

// refusesRemoval is a writeTest that also blocks in a frozen file system whose cache still serves reads.
func refusesRemoval(f folder, _ string) bool {
	if dir, err := os.Open(string(f)); err == nil { // NFS asks its server
		_ = dir.Close()
	}
	return errors.Is(syscall.Unlink(f.marker("absent")), syscall.EROFS)
}

// refusesWriter is a writeTest that also notices a file system that refuses writes although it is mounted
// writable. It is used only after a failure, because programs that watch the root see a written file.
func refusesWriter(f folder, id string) bool {
	marker, err := os.OpenFile(f.marker(id), os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err == nil {
		_ = marker.Close()
	}
	return errors.Is(err, syscall.EROFS) || refusesRemoval(f, id)
}
