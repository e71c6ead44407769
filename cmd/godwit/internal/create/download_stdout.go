package create

import (
	"bytes"
	"io"
	"os"
	"path/filepath"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/health/shortage"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// stdoutTarget handles downloads to standard output.
type stdoutTarget struct {
	*invocation

	// chosen reports whether the download goes to standard output.
	chosen bool
	// lock prevents other commands from using the download's buffer file.
	lock *session.PipeLock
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
	dir, err := o.Target.UsableFolder(o.App)
	if err != nil {
		return "", err
	}
	if o.lock, err = session.LockOutput(dir, request.DeriveID(place.RedactURL(url), "stdout")); err != nil {
		return "", cli.Usagef("cannot use data folder: %s; use --data-dir to choose a different one", cli.Printable(err.Error()))
	}
	return o.lock.Buffer(), removeIfDiscarded(o.lock.Buffer())
}

// unlock lets other commands use the file.
func (o *stdoutTarget) unlock() { o.lock.Unlock() }

// minShare is the smallest share of the free disk space, in bytes, that a download to standard output normally gets for
// buffering. A smaller limit would save no space.
const minShare = 16 << 20

// window returns the size limit of the buffer file, or nil if the free space is unknown. Other commands that buffer a
// pipe see the same free space, so half of it is split among all of them.
func (o *stdoutTarget) window(s *session.Session) *int64 {
	free, err := shortage.FreeSpace(filepath.Dir(o.lock.Buffer()))
	if err != nil {
		return nil
	}
	half := int64(free / 2)
	return new(max(half/s.CountPipes(), min(half, minShare), 1))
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
