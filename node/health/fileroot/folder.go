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

// MarkerPrefix is the prefix of a file root's marker file name, which ends with the root's ID. It must start with
// ".godwit-hello-" so that listings hide the file; otherwise syncs would copy or delete it.
const MarkerPrefix = ".godwit-hello-root-"

// markerText is the marker's content. It protects the marker from tools that delete empty files.
const markerText = "godwit recognizes its file root by this file. Do not remove or copy it.\n"

const (
	// acceptID is used in place of the root ID to name the file that an operator creates to accept a folder as the file
	// root.
	acceptID = "accept"
	// copySuffix is appended to the marker file name to flag a folder as a copy of the real file root.
	copySuffix = "-copy"
	// renewAfter is the age at which a marker is rewritten, to protect it from tools that delete old files.
	renewAfter = time.Hour
)

// Special root IDs for folders in which a marker file cannot be created.
const (
	// inodePrefix is the prefix of root IDs that are based on the folder's inode number.
	inodePrefix = "inode-"
	// emptyID identifies an empty folder. It is never stored, because the folder may be a mount point with nothing
	// mounted yet.
	emptyID = "empty"
)

// hasMarker reports whether a root with the given ID is identified by a marker file. That is the case if the root was
// writable when the ID was assigned.
func hasMarker(id string) bool { return id != emptyID && !strings.HasPrefix(id, inodePrefix) }

// folder is the path of a root. All its methods may block indefinitely.
type folder string

func (f folder) marker(id string) string { return filepath.Join(string(f), MarkerPrefix+id) }

// verify returns nil if the folder matches id, and fs.ErrNotExist if it is a different folder.
func (f folder) verify(id string) error {
	_, err := os.Lstat(f.marker(id))
	if !errors.Is(err, fs.ErrNotExist) || hasMarker(id) {
		return err
	}
	if own, err := f.inodeID(); err != nil || own == id {
		return err
	}
	// Inode numbers can differ between nodes and mounts, so a mismatch proves little. Accept any read-only folder,
	// provided that it is empty if the original was empty, and not empty otherwise.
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
	_ = f.remove(id) // a full disk may have left an empty file
	if disk.IsReadOnly(string(f)) && f.isEmpty() {
		return emptyID, nil
	}
	return f.inodeID()
}

func (f folder) write(id string) error { return os.WriteFile(f.marker(id), []byte(markerText), 0o644) }

func (f folder) remove(id string) error { return os.Remove(f.marker(id)) }

// unmark removes an id's marker and any files left by a failed comparison with other nodes. Other markers are kept,
// because they may belong to another cluster.
func (f folder) unmark(id string) error {
	names, err := fs.Glob(os.DirFS(string(f)), MarkerPrefix+id+"-*")
	for _, name := range names {
		err = errors.Join(err, os.Remove(filepath.Join(string(f), name)))
	}
	return errors.Join(err, f.remove(id))
}

// takeAcceptance removes the file that an operator creates to approve this folder as the file root, and returns an
// error if there is none. If several nodes share the folder, only one of them succeeds.
func (f folder) takeAcceptance() error { return f.remove(acceptID) }

// knownFolder is a folder in which this node found the marker.
type knownFolder struct {
	info fs.FileInfo
	// born is the folder's creation time, or zero if the file system does not report it.
	born time.Time
	// since is when this node found the folder. confirmedBy lists the members known to share the folder, because they
	// saw this node's probe file in it. Only the root's goroutine accesses confirmedBy.
	since       time.Time
	confirmedBy []actors.Member
}

// recognize returns the folder's metadata, and an error unless it has the marker for id.
func (f folder) recognize(id string) (*knownFolder, error) {
	info, err := os.Stat(string(f))
	known := &knownFolder{info: info, born: disk.BirthTime(string(f)), since: time.Now()}
	return known, cmp.Or(err, f.verify(id))
}

// isStill returns nil if the path still refers to the known folder, even if its marker was deleted.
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
	// Device and inode numbers alone are unreliable: they are reused, and FUSE keeps them when its server loses the
	// disk.
	if err := f.verify(id); !errors.Is(err, fs.ErrNotExist) || f.isEmpty() {
		return err
	}
	return nil
}

// renewMarker rewrites a known folder's marker if it is old or missing. It fails only if the path no longer refers to
// that folder.
func (f folder) renewMarker(known *knownFolder, id string) error {
	if info, err := os.Lstat(f.marker(id)); err == nil && time.Since(info.ModTime()) < renewAfter {
		return f.isStill(known, id)
	}
	// Open the folder first. Otherwise, if the mount were lost after the check, the marker would be written to the
	// mount point.
	dir, err := os.OpenRoot(string(f))
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := f.isStill(known, id); err != nil {
		return err
	}
	_ = dir.WriteFile(MarkerPrefix+id, []byte(markerText), 0o644) // a read-only or full disk works without the marker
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

// deniesAccess is the cheapest writeTest. It attempts a removal only if the file system already reports that the folder
// is read-only.
func deniesAccess(f folder, id string) bool {
	return disk.IsReadOnly(string(f)) && refusesRemoval(f, id)
}

// refusesRemoval is a writeTest that detects a read-only file system from the error for removing a nonexistent file. It
// also reveals a hung file system, because the removal blocks even while reads are still served from the cache.
func refusesRemoval(f folder, _ string) bool {
	if dir, err := os.Open(string(f)); err == nil { // forces NFS to contact its server
		_ = dir.Close()
	}
	return errors.Is(syscall.Unlink(f.marker("absent")), syscall.EROFS)
}

// refusesWriter is a writeTest that opens the marker file for writing, which also detects a file system that is mounted
// read-write but rejects writes. It is used only after a failure, because programs that watch the root for changes
// would see a write on every check.
func refusesWriter(f folder, id string) bool {
	marker, err := os.OpenFile(f.marker(id), os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err == nil {
		_ = marker.Close()
	}
	return errors.Is(err, syscall.EROFS) || refusesRemoval(f, id)
}
