package session

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/disk"
	"godwit/transfer/place"
)

// A command that buffers a pipe holds a lock file in the data folder, and removes it on exit. The files show how many
// commands share the free space. One that is not locked belongs to a killed command, whose transfer cannot continue.

const (
	// outputFolder has the buffers of downloads to standard output, each beside its lock file.
	outputFolder = "stdout"
	// inputFolder has the lock files of uploads from standard input. That of a streamed upload contains its source URL.
	inputFolder = "stdin"
	lockSuffix  = ".lock"
)

// killedPipesTimeout limits the time that a command spends cleaning up after others.
const killedPipesTimeout = 3 * time.Second

// PipeLock is the lock file of a pipe.
type PipeLock struct{ file *os.File }

// LockOutput locks the first of the buffers name, name-2, name-3… that no other process has locked.
func LockOutput(dataDir, name string) (*PipeLock, error) {
	return lockFreeName(filepath.Join(dataDir, outputFolder, name))
}

// LockInput creates the lock of an upload from standard input. It requires an embedded session.
func (s *Session) LockInput() (*PipeLock, error) {
	return lockFreeName(filepath.Join(s.background.folder.DataDir, inputFolder, rand.Text()))
}

func lockFreeName(name string) (*PipeLock, error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return nil, err
	}
	for n, free := 1, name; ; n++ {
		if lock, err := tryPipeLock(free+lockSuffix, os.O_CREATE); lock != nil || err != nil {
			return lock, err
		}
		free = fmt.Sprintf("%s-%d", name, n+1)
	}
}

// tryPipeLock returns nil if another process holds the lock, or has just removed its file.
func tryPipeLock(name string, flags int) (*PipeLock, error) {
	f, err := os.OpenFile(name, os.O_RDWR|flags, 0o600)
	if err != nil {
		return nil, err
	}
	locked, err := disk.TryLock(f)
	if locked && isPresent(f) {
		return &PipeLock{f}, nil
	}
	return nil, errors.Join(err, f.Close())
}

// isPresent reports whether the open file f still exists at its path.
func isPresent(f *os.File) bool {
	opened, err := f.Stat()
	if err != nil {
		return false
	}
	present, err := os.Stat(f.Name())
	return err == nil && os.SameFile(opened, present)
}

// Buffer returns the path of the buffer of a download to standard output.
func (l *PipeLock) Buffer() string { return strings.TrimSuffix(l.file.Name(), lockSuffix) }

// SetSource records the source URL of a streamed upload, which is then canceled if this command is killed.
func (l *PipeLock) SetSource(url string) error {
	_, err := l.file.WriteString(url)
	return err
}

// Unlock removes the lock file. l may be nil.
func (l *PipeLock) Unlock() {
	if l != nil {
		_ = os.Remove(l.file.Name()) // otherwise the next command removes it
		_ = l.file.Close()
	}
}

// CountPipes returns the number of commands that buffer a pipe in the data folder. It requires an embedded session.
func (s *Session) CountPipes() int64 { return int64(max(len(s.pipeLocks()), 1)) }

// pipeLocks returns the paths of the lock files in both folders, relative to the data folder.
func (s *Session) pipeLocks() []string {
	names, _ := fs.Glob(os.DirFS(s.background.folder.DataDir), "std*/*"+lockSuffix) // the pattern is valid
	return names
}

// removeKilledPipes removes what killed commands left of their pipes. What it cannot remove stays for the next command.
func (s *Session) removeKilledPipes(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, killedPipesTimeout)
	defer cancel()
	for _, name := range s.pipeLocks() {
		lock, _ := tryPipeLock(filepath.Join(s.background.folder.DataDir, name), 0)
		if lock == nil {
			continue
		}
		remove := s.cancelInput
		if path.Dir(name) == outputFolder {
			remove = s.removeOutput
		}
		if remove(ctx, lock) {
			lock.Unlock()
		} else {
			_ = lock.file.Close()
		}
	}
}

// cancelInput cancels the streamed upload of a lock, which removes its parts, and reports whether that is done.
func (s *Session) cancelInput(ctx context.Context, lock *PipeLock) bool {
	source, err := io.ReadAll(lock.file)
	if len(source) == 0 {
		return err == nil
	}
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Search: path.Base(string(source))}) {
		if err != nil || s.isNamed(t) {
			return false
		}
		if !client.Terminal(t.GetStatus()) {
			_, err = s.Cancel(ctx, t.GetId(), commandEnded)
			return err == nil
		}
	}
	return true
}

// removeOutput deletes the download and the buffer of a lock, and reports whether that is done.
func (s *Session) removeOutput(ctx context.Context, lock *PipeLock) bool {
	name := filepath.Base(lock.Buffer())
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Search: name}) {
		if err != nil {
			return false
		}
		if path.Base(t.GetDestination().GetUrl()) == name && (s.isNamed(t) || s.DeleteDownload(ctx, t) != nil) {
			return false
		}
	}
	_ = os.Remove(lock.Buffer()) // it exists only if its transfer was deleted after it completed
	return true
}

// isNamed reports whether this command is about t, which must then still exist.
func (s *Session) isNamed(t *pb.Transfer) bool { return slices.Contains(s.app.Args, t.GetId()) }

// DeleteDownload deletes a download to standard output and its buffer.
func (s *Session) DeleteDownload(ctx context.Context, t *pb.Transfer) error {
	// A download that is already publishing its file finishes in spite of the cancellation.
	if canceled, err := s.Cancel(ctx, t.GetId(), ""); err == nil && !client.Terminal(canceled.GetStatus()) {
		for _, err := range s.WatchAndResume(ctx, t.GetId()) {
			if err != nil {
				return err
			}
		}
	}
	if err := s.Delete(ctx, t.GetId()); err != nil {
		return err
	}
	_ = os.Remove(place.NameInStore(t.GetDestination().GetUrl())) // the file exists only if the download completed
	return nil
}
