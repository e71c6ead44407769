package node

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"godwit/node/config"
	"godwit/storage/disk"
	"godwit/storage/state/recordlog"
)

// CommandDataDir returns the data folder for commands that do not specify one. Usually that is [config.DefaultDataDir].
// On a network file system, each machine gets its own subfolder, so that locks need not work across machines. If the
// file system cannot hold a data folder at all, a folder on the local disk is used. A folder that already has records
// stays in use.
func CommandDataDir(lookup func(string) (string, bool)) (string, error) {
	usual, err := config.DefaultDataDir(lookup)
	if err != nil {
		return "", err
	}
	// Unlike $TMPDIR, /var/tmp is the same in all sessions, and survives a reboot.
	dir, err := dataDirChoice{local: "/var/tmp", fileSystemOf: disk.FileSystemOf, lock: disk.TryLock}.choose(usual)
	if err != nil {
		return "", err
	}
	return keptSpare(dir), nil
}

// dataDirChoice holds the dependencies of CommandDataDir that tests replace.
type dataDirChoice struct {
	local        string
	fileSystemOf func(string) disk.FileSystem
	lock         func(*os.File) (bool, error)
}

func (c dataDirChoice) choose(usual string) (string, error) {
	existing := nearestExisting(filepath.Join(usual, config.StateFolder)) // it may be a symlink to a local disk
	system := c.fileSystemOf(existing)
	own := config.MachineFolder(usual)
	sum := sha256.Sum256([]byte(own))
	local := filepath.Join(c.local, fmt.Sprintf("godwit-%d-%x", os.Getuid(), sum[:8]))
	switch {
	case hasRecords(own):
		return own, nil
	case hasRecords(local) && checkPrivate(local) == nil:
		return local, nil
	case hasRecords(usual) && !system.Refused(), system.Name == "" && !c.isUnfit(existing):
		return usual, nil
	case system.POSIX && !c.isUnfit(existing):
		return own, nil
	}
	if err := privateFolder(local); err != nil {
		return "", &config.Error{Key: "data-dir", Message: "cannot be created in the home folder or in " + c.local + "; choose a local folder with --data-dir", Err: err}
	}
	return local, nil
}

func hasRecords(dataDir string) bool {
	return recordlog.Exists(filepath.Join(dataDir, config.StateFolder))
}

// isUnfit reports whether files in a folder cannot be locked, as on Lustre without the flock option, or cannot be made
// private, as on a share that reports the same mode for all files.
func (c dataDirChoice) isUnfit(folder string) bool {
	f, err := os.CreateTemp(folder, ".godwit-lock-*")
	if err != nil {
		return false // the error is reported when the folder is used
	}
	_, err = c.lock(f)
	info, statErr := f.Stat()
	_ = errors.Join(f.Close(), os.Remove(f.Name())) // the file is empty
	exposed := statErr == nil && info.Mode().Perm()&0o077 != 0
	return err != nil || exposed
}
