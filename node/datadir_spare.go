package node

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"godwit/node/secret"
	"godwit/storage/disk"
)

// A command uses a spare data folder, in a temporary folder, while its usual one is full or read-only. The records of the
// two are never merged. So that no upload is repeated, a command that needs records gets the spare folder only if the
// usual one has none, and a spare folder that has run an upload stays in use.

const (
	sparePrefix = "godwit-spare-"
	// keptMarker is the name of the file that keeps a spare folder in use.
	keptMarker = "keep"
)

// SpareUse describes the command that may get a spare data folder.
type SpareUse struct {
	// NeedsRecords is set if the command depends on the records of earlier commands.
	NeedsRecords bool
	// LeavesRecords is set if later commands depend on its records.
	LeavesRecords bool
	// Explicit is set if the user chose the usual folder. A wrong path or permission is then an error to report.
	Explicit bool
}

// SpareDataDir returns the folder that a command should use in place of usual, or usual itself.
func SpareDataDir(usual string, use SpareUse) string {
	needsUsual := use.NeedsRecords && hasRecords(usual)
	choseUsual := use.LeavesRecords && use.Explicit
	if needsUsual || choseUsual {
		return usual
	}
	err := checkRoom(usual)
	diskIsAtFault := isFull(err) || errors.Is(err, syscall.EROFS)
	mustStay := use.Explicit && !diskIsAtFault
	if err == nil || mustStay {
		return usual
	}
	spares, key := spareFolders(usual)
	for _, spare := range spares {
		if disk.FileSystemOf(filepath.Dir(spare)).Refused() || privateFolder(spare) != nil || checkRoom(spare) != nil {
			continue
		}
		if key != "" { // godwit recognizes its own downloads by this key
			_ = os.Symlink(key, filepath.Join(spare, secret.KeyFile)) // an earlier command may have created the link
		}
		if !use.LeavesRecords || os.WriteFile(filepath.Join(spare, keptMarker), nil, 0o600) == nil {
			return spare
		}
	}
	return usual
}

// IsSpareDataDir reports whether dataDir is a spare data folder.
func IsSpareDataDir(dataDir string) bool {
	return strings.HasPrefix(filepath.Base(dataDir), sparePrefix)
}

// keptSpare returns the spare folder that replaced usual, or usual itself.
func keptSpare(usual string) string {
	if hasRecords(usual) {
		return usual
	}
	spares, _ := spareFolders(usual)
	for _, spare := range spares {
		if _, err := os.Lstat(filepath.Join(spare, keptMarker)); err == nil && checkPrivate(spare) == nil {
			return spare
		}
	}
	return usual
}

// spareFolders returns the candidates for the spare folder, and the secrets key file of usual if it has one. The names
// depend on the key file, because a folder's records are encrypted with one key.
func spareFolders(usual string) (spares []string, key string) {
	key = filepath.Join(usual, secret.KeyFile)
	if _, err := os.Stat(key); err != nil {
		key = ""
	}
	sum := sha256.Sum256([]byte(usual + key))
	for _, temp := range []string{os.TempDir(), "/var/tmp"} {
		if filepath.IsAbs(temp) {
			spares = append(spares, filepath.Join(temp, fmt.Sprintf("%s%d-%x", sparePrefix, os.Getuid(), sum[:4])))
		}
	}
	return spares, key
}

// nearestExisting returns path, or else its closest parent that exists.
func nearestExisting(path string) string {
	for _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist); _, err = os.Stat(path) {
		path = filepath.Dir(path)
	}
	return path
}
