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

// MarkerPrefix and the id of a root form the name of its marker. Listings omit names that begin with
// ".godwit-hello-". With another prefix, syncs would copy or delete the marker.
const MarkerPrefix = ".godwit-hello-root-"

// markerText is the content of a marker that a node has created. It keeps cleanups of empty files from removing
// the marker, and tells it from one that an operator has created with touch.
const markerText = "godwit recognizes its file root by this file. Do not remove or copy it.\n"

// bareID is the id with which a node asks another whether its folder has no files. It is never stored.
const bareID = "bare"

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
	if id == bareID && f.isBare() {
		return nil
	}
	_, err := os.Lstat(f.marker(id))
	if !errors.Is(err, fs.ErrNotExist) || hasMarker(id) {
		return err
	}
	own, err := f.inodeID()
	if err != nil || own == id {
		return err
	}
	// Inode numbers may differ among nodes and mounts, so a read-only folder is also judged by its content.
	switch {
	case !disk.IsReadOnly(string(f)):
	case id == emptyID && f.isEmpty(), id != emptyID && !f.isBare():
		return nil
	}
	return fs.ErrNotExist
}

// mark returns a new id for the folder, and creates its marker if that is possible.
func (f folder) mark() (id string, err error) {
	id = record.NewNonce()
	if os.WriteFile(f.marker(id), []byte(markerText), 0o644) == nil {
		_ = disk.SyncDir(string(f)) // some file systems cannot sync a folder
		return id, nil
	}
	_ = f.unmark(id) // a full disk may have accepted the name
	if disk.IsReadOnly(string(f)) && f.isEmpty() {
		return emptyID, nil
	}
	return f.inodeID()
}

// unmark removes the marker of an id that is not in the store.
func (f folder) unmark(id string) error { return os.Remove(f.marker(id)) }

// wasAccepted reports whether an operator has created the marker of an id.
func (f folder) wasAccepted(id string) bool {
	info, err := os.Lstat(f.marker(id))
	return err == nil && info.Size() == 0
}

func (f folder) inodeID() (string, error) {
	info, err := os.Stat(string(f))
	if err != nil {
		return "", err
	}
	return inodePrefix + strconv.FormatUint(inodeOf(info), 10), nil
}

func (f folder) isEmpty() bool {
	_, err := firstEntries(string(f), 1)
	return errors.Is(err, io.EOF)
}

// isBare reports whether the folder looks like a mount point without its mount. Such a folder has no files, but an
// installation may have created a few subfolders in it.
func (f folder) isBare() bool {
	const maxEntries = 32
	folders := []string{string(f)}
	for i := 0; i < len(folders); i++ {
		entries, _ := firstEntries(folders[i], maxEntries) // an unreadable folder shows no files
		for _, entry := range entries {
			switch {
			case entry.IsDir() && len(folders) < maxEntries:
				folders = append(folders, filepath.Join(folders[i], entry.Name()))
			case !strings.HasPrefix(entry.Name(), MarkerPrefix):
				return false
			}
		}
	}
	return true
}

func firstEntries(path string, n int) ([]fs.DirEntry, error) {
	dir, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return dir.ReadDir(n)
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
