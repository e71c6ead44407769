package node

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"godwit/node/config"
	"godwit/storage/disk"
	"godwit/storage/state/recordlog"
)

// CommandDataDir returns the data folder of commands that name none. Usually that is [config.DefaultDataDir]. On a network
// file system, each machine has its own folder below that one, so that no lock has to cross machines. If the file system
// cannot hold a data folder at all, the folder is on the local disk. A folder that has records stays in use.
func CommandDataDir(lookup func(string) (string, bool)) (string, error) {
	usual, err := config.DefaultDataDir(lookup)
	if err != nil {
		return "", err
	}
	// Unlike $TMPDIR, /var/tmp is the same in all sessions, and outlasts a reboot.
	return dataDirChoice{local: "/var/tmp", fileSystemOf: recordlog.FileSystemOf, lock: disk.TryLock}.choose(usual)
}

// dataDirChoice has what tests replace.
type dataDirChoice struct {
	local        string
	fileSystemOf func(string) recordlog.FileSystem
	lock         func(*os.File) (bool, error)
}

func (c dataDirChoice) choose(usual string) (string, error) {
	existing := filepath.Join(usual, config.StateFolder) // it may be a link to a local disk
	for _, err := os.Stat(existing); errors.Is(err, fs.ErrNotExist); _, err = os.Stat(existing) {
		existing = filepath.Dir(existing)
	}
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

// isUnfit reports whether the files of a folder cannot be locked, as on Lustre without the option flock, or cannot be
// private, as on a share that shows the same mode for all files.
func (c dataDirChoice) isUnfit(folder string) bool {
	f, err := os.CreateTemp(folder, ".godwit-lock-*")
	if err != nil {
		return false // the use of the folder reports that
	}
	_, err = c.lock(f)
	info, statErr := f.Stat()
	_ = errors.Join(f.Close(), os.Remove(f.Name())) // the file is empty
	return err != nil || (statErr == nil && info.Mode().Perm()&0o077 != 0)
}
