package node

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"godwit/storage/disk"
	"godwit/storage/state/recordlog"
	"godwit/transfer/errcode"
)

// Even a command that only shows or cancels jobs writes to its data folder. So that it can do that on a full disk, the
// folder has a file of filler, the reserve. Commands shorten it when they need space, and restore it later.

const (
	reserveFile = "reserve"
	reserveSize = 1 << 20
	// startSpace is the number of bytes that a command needs to start and to change a few records.
	startSpace = 32 << 10
	// reserveSteps is how often the record log of one process may take startSpace from the reserve. Without a limit, a
	// job that waits for space would use up the reserve, and could then not be canceled.
	reserveSteps = 4
)

// These are the parts of the reserve, in bytes, that a starting command leaves for more urgent ones.
const (
	ReserveForManaging  = reserveSize * 3 / 4
	ReserveForCanceling = reserveSize / 8
)

// MakeRoom frees the space that a command needs on a full disk, but leaves keep bytes of the reserve. It returns an
// error only if the disk is still full.
func MakeRoom(dataDir string, keep int64) error {
	if !isFull(tryWrite(dataDir, startSpace)) {
		return nil
	}
	shortenReserve(dataDir, keep)
	if isFull(tryWrite(dataDir, 1)) {
		return errcode.Errorf(errcode.StoreFull, "no space left in data folder %s", dataDir)
	}
	return nil
}

// useReserve restores the reserve if there is space, and lets the record log draw on it.
func useReserve(dataDir string, log *recordlog.Log) {
	if free, _, err := disk.Space(dataDir); err == nil && free >= 4*reserveSize {
		restoreReserve(dataDir)
	}
	steps := 0
	log.MakeRoom = func() bool {
		steps++
		return steps <= reserveSteps && shortenReserve(dataDir, 0)
	}
}

func restoreReserve(dataDir string) {
	f, err := os.OpenFile(filepath.Join(dataDir, reserveFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return
	}
	defer func() { _ = f.Close() }()
	if size, err := f.Seek(0, io.SeekEnd); err == nil {
		// Zeros would take no space on a file system that compresses.
		if _, err := io.CopyN(f, rand.Reader, reserveSize-size); err != nil {
			_ = f.Truncate(size) // leave the rest of a quota to the command
		}
	}
}

// shortenReserve frees startSpace unless less than keep bytes would remain, and reports whether it did.
func shortenReserve(dataDir string, keep int64) bool {
	path := filepath.Join(dataDir, reserveFile)
	info, err := os.Stat(path)
	return err == nil && info.Size()-startSpace >= keep && os.Truncate(path, info.Size()-startSpace) == nil
}

// checkRoom returns an error unless a data folder, which need not exist, can be written and has room for new jobs.
func checkRoom(dataDir string) error {
	if free, size, _ := disk.Space(nearestExisting(dataDir)); size > 0 && free < reserveSize {
		return syscall.ENOSPC
	}
	return tryWrite(dataDir, startSpace)
}

// tryWrite writes a temporary file. Only a write shows that a quota is used up.
func tryWrite(dataDir string, size int) error {
	f, err := os.CreateTemp(nearestExisting(dataDir), ".godwit-probe-*")
	if err != nil {
		return err
	}
	removeErr := os.Remove(f.Name()) // first, so that a kill leaves nothing
	_, err = f.Write(make([]byte, size))
	return errors.Join(err, f.Close(), removeErr)
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }
