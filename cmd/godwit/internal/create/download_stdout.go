package create

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node/health/shortage"
	"godwit/storage/disk"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// minShare is the smallest share of the free disk space, in bytes, that a download to standard output normally gets for
// buffering. A smaller limit would save no space.
const minShare = 16 << 20

// stdoutTarget handles downloads to standard output.
type stdoutTarget struct {
	*invocation

	// chosen reports whether the download goes to standard output.
	chosen bool
	// lock prevents other commands from using the download's buffer file.
	lock *os.File
}

// redirect returns "-" if dest refers to standard output or the null device, and otherwise returns dest unchanged.
func (o *stdoutTarget) redirect(dest string) string {
	switch dest {
	case os.DevNull:
		o.App.Stdout = io.Discard
		fallthrough
	case standardStream, "/dev/stdout":
		o.chosen = true
		return standardStream
	}
	return dest
}

// file returns the path of the buffer file for a download to standard output. If space allows, the whole file is kept
// until all output is written, so that a repeated command need not fetch it again. Concurrent identical commands get
// separate files, because each removes its file when it finishes.
func (o *stdoutTarget) file(url string) (string, error) {
	if !o.local() {
		return "", cli.Usagef("cannot write to standard output with --server: specify a DEST and read it with 'godwit transfer cat ID'")
	}
	if o.Detached() {
		return "", cli.Usagef("--detach cannot be used when writing to standard output")
	}
	dir, err := o.Target.DataFolder(o.App.Lookup)
	if err != nil {
		return "", err
	}
	file, lock, err := lockFreeName(filepath.Join(dir, "stdout", request.DeriveID(place.RedactURL(url), "stdout")))
	if err != nil {
		return "", cli.Usagef("cannot use data folder: %s; use --data-dir to choose a different one", cli.Printable(err.Error()))
	}
	o.lock = lock
	if err := removeIfDiscarded(file); err != nil {
		return "", err
	}
	if free, err := shortage.FreeSpace(dir); err == nil {
		// Limit the size of the on-disk buffer. Other commands that are downloading to standard output see the same
		// free space, so split half of it among all of them.
		locks, _ := fs.Glob(os.DirFS(filepath.Dir(file)), "*.lock")
		half := int64(free / 2)
		o.transfer.WindowSize = new(max(half/int64(max(len(locks), 1)), min(half, minShare), 1))
	}
	return file, nil
}

// removeIfDiscarded removes a buffer file that a killed command left incomplete. Data is discarded from the start of
// the buffer during a download and then reads as zeros, but a new transfer could mistake the file for a complete
// download. A file that really does start with that many zeros is simply downloaded again.
func removeIfDiscarded(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return nil //nolint:nilerr // the transfer cannot read it either
	}
	defer f.Close()
	start := make([]byte, 1<<20)
	if _, err := io.ReadFull(f, start); err == nil && bytes.Count(start, []byte{0}) == len(start) {
		return os.Remove(file)
	}
	return nil
}

// unlock lets other commands use the file.
func (o *stdoutTarget) unlock() {
	if o.lock != nil {
		_ = os.Remove(o.lock.Name()) // a leftover lock file is empty and harmless
		_ = o.lock.Close()
	}
}

// lockFreeName returns the first of name, name-2, name-3… that no other process has locked, along with the acquired
// lock file.
func lockFreeName(name string) (string, *os.File, error) {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return "", nil, err
	}
	for n, free := 1, name; ; {
		f, err := os.OpenFile(free+".lock", os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return "", nil, err
		}
		locked, err := disk.TryLock(f)
		if locked && isPresent(f) {
			return free, f, nil
		}
		if err = errors.Join(err, f.Close()); err != nil {
			return "", nil, err
		}
		if !locked {
			n++
			free = fmt.Sprintf("%s-%d", name, n)
		}
	}
}

// isPresent reports whether the open lock file f still exists at its path. The previous lock holder may have removed
// it.
func isPresent(f *os.File) bool {
	opened, err := f.Stat()
	if err != nil {
		return false
	}
	present, err := os.Stat(f.Name())
	return err == nil && os.SameFile(opened, present)
}
