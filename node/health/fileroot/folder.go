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

// MarkerPrefix followed by a root's id is the name of its marker file. Listings omit names that begin with
// ".godwit-hello-". With another prefix, syncs would copy or delete the marker.
const MarkerPrefix = ".godwit-hello-root-"

// markerText is the marker's content. It protects the marker from tools that delete empty files.
const markerText = "godwit recognizes its file root by this file. Do not remove or copy it.\n"

const (
	// acceptID is the id in the name of the file that an operator creates to accept a folder.
	acceptID = "accept"
	// copySuffix is appended to the id to name the file that marks a folder as a copy.
	copySuffix = "-copy"
	// renewAfter is the age at which a marker is rewritten, to protect it from tools that delete old files.
	renewAfter = time.Hour
)

// These ids are used for folders in which no marker can be created.
const (
	// inodePrefix is followed by the folder's inode number.
	inodePrefix = "inode-"
	// emptyID is never stored, because the folder may be a mount point that is not mounted yet.
	emptyID = "empty"
)

// hasMarker reports whether an id has a marker file, which means that the root was writable when it got the id.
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
	// Inode numbers may differ between nodes and mounts, so also accept a read-only folder based on whether it is
	// empty.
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

// takeAcceptance removes the acceptance file and returns nil if an operator accepted the folder. It succeeds on only
// one of the nodes that share the folder.
func (f folder) takeAcceptance() error { return f.remove(acceptID) }

// knownFolder is a folder in which this node found the marker.
type knownFolder struct {
	info fs.FileInfo
	// born is the folder's creation time, or zero if the file system does not report it.
	born time.Time
	// since is when the node found the folder. confirmedBy lists the members that saw a new probe file in it; only the
	// root's goroutine uses it.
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

// deniesAccess is the cheapest writeTest.
func deniesAccess(f folder, id string) bool {
	return disk.IsReadOnly(string(f)) && refusesRemoval(f, id)
}

// refusesRemoval is a writeTest that also blocks in a frozen file system whose cache still serves reads.
func refusesRemoval(f folder, _ string) bool {
	if dir, err := os.Open(string(f)); err == nil { // forces NFS to contact its server
		_ = dir.Close()
	}
	return errors.Is(syscall.Unlink(f.marker("absent")), syscall.EROFS)
}

// refusesWriter is a writeTest that also detects a file system that rejects writes although it is mounted read-write.
// It is used only after a failure, because programs that watch the root see it as a file write.
func refusesWriter(f folder, id string) bool {
	marker, err := os.OpenFile(f.marker(id), os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err == nil {
		_ = marker.Close()
	}
	return errors.Is(err, syscall.EROFS) || refusesRemoval(f, id)
}
