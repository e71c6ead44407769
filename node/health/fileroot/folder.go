package fileroot

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/storage/disk"
)

// MarkerPrefix and the id of a root form the name of its marker. Listings omit names that begin with
// ".godwit-hello-". With another prefix, syncs would copy or delete the marker.
const MarkerPrefix = ".godwit-hello-root-"

// markerText keeps cleanups of empty files from removing a marker.
const markerText = "godwit recognizes its file root by this file. Do not remove or copy it.\n"

const (
	// acceptID names the file with which an operator accepts a folder.
	acceptID = "accept"
	// copySuffix follows the id in the name of the file that marks a folder as a copy.
	copySuffix = "-copy"
	// renewAfter is the age at which a marker is written again, so that no cleanup by age removes it.
	renewAfter = time.Hour
)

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
	if own, err := f.inodeID(); err != nil || own == id {
		return err
	}
	// Inode numbers may differ among nodes and mounts, so a read-only folder is also judged by its content.
	if disk.IsReadOnly(string(f)) && f.isEmpty() == (id == emptyID) {
		return nil
	}
	return fs.ErrNotExist
}

// mark returns a new id for the folder, and creates its marker if that is possible.
func (f folder) mark() (id string, err error) {
	id = record.NewNonce()
	if f.write(id) == nil {
		_ = disk.SyncDir(string(f)) // some file systems cannot sync a folder
		return id, nil
	}
	_ = f.remove(id) // a full disk may have accepted the name
	if disk.IsReadOnly(string(f)) && f.isEmpty() {
		return emptyID, nil
	}
	return f.inodeID()
}

func (f folder) write(id string) error { return os.WriteFile(f.marker(id), []byte(markerText), 0o644) }

func (f folder) remove(id string) error { return os.Remove(f.marker(id)) }

// unmark removes the marker of an id, and what a denial has left. Other markers may belong to another cluster.
func (f folder) unmark(id string) error {
	names, err := fs.Glob(os.DirFS(string(f)), MarkerPrefix+id+"-*")
	for _, name := range names {
		err = errors.Join(err, os.Remove(filepath.Join(string(f), name)))
	}
	return errors.Join(err, f.remove(id))
}

// takeAcceptance returns nil if an operator has accepted the folder, and on only one of the nodes that share it.
func (f folder) takeAcceptance() error { return f.remove(acceptID) }

// knownFolder is a folder in which this node has found the marker.
type knownFolder struct {
	info fs.FileInfo
	// born is zero if the file system does not tell when it created the folder.
	born time.Time
	// since is when the node found the folder. witnesses have seen a fresh file in it; only the root's goroutine uses them.
	since       time.Time
	confirmedBy []actors.Member
}

// recognize returns the folder if it has the marker of an id.
func (f folder) recognize(id string) (*knownFolder, error) {
	info, err := os.Stat(string(f))
	known := &knownFolder{info: info, born: disk.BirthTime(string(f)), since: time.Now()}
	return known, cmp.Or(err, f.verify(id))
}

// isStill returns nil if the path leads to a known folder, whether or not a cleanup has removed its marker.
func (f folder) isStill(known *knownFolder, id string) error {
	info, err := os.Stat(string(f))
	switch {
	case err != nil:
		return err
	case !os.SameFile(info, known.info) || !disk.BirthTime(string(f)).Equal(known.born):
		return fs.ErrNotExist
	case known.born.Unix() > 0:
		return nil
	}
	// The numbers alone are weak evidence: they are reused, and FUSE keeps them when its server loses the disk.
	if err := f.verify(id); !errors.Is(err, fs.ErrNotExist) || f.isEmpty() {
		return err
	}
	return nil
}

// renewMarker writes the marker of a known folder again if it is old or missing. It fails only for another folder.
func (f folder) renewMarker(known *knownFolder, id string) error {
	if info, err := os.Lstat(f.marker(id)); err == nil && time.Since(info.ModTime()) < renewAfter {
		return f.isStill(known, id)
	}
	// A mount that is lost after the check would leave the marker in the mount point, were the folder not open.
	dir, err := os.OpenRoot(string(f))
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := f.isStill(known, id); err != nil {
		return err
	}
	_ = dir.WriteFile(MarkerPrefix+id, []byte(markerText), 0o644) // a read-only or full disk works without
	return nil
}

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
	_, err = dir.ReadDir(1)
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
