package file

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cespare/xxhash/v2"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/chars"
)

// Suffixes and length limits for the temporary files created next to the destination during an upload.
const (
	partSuffix    = ".godwit-part"
	journalSuffix = ".godwit-journal"
	maxName       = 255
	maxToken      = 128
)

// partialName returns the name of the partial file of base: ".<base>.<token>" and a suffix. If that
// name would be too long, base is truncated and a hash of base and token replaces the token.
func partialName(base, token string) string { return taggedPartialName(base, token, "") }

// taggedPartialName is like partialName, with a tag before the suffix.
func taggedPartialName(base, token, tag string) string {
	// Leave room for the journal's suffix, which is longer than the partial file's, because both names must fit.
	room := maxName - len(journalSuffix) - len("..") - len(tag)
	if len(base)+len(token) > room {
		hash := xxhash.Sum64String(base + "\x00" + token)
		token = fmt.Sprintf("%016x", hash)
		base = chars.Cut(base, room-len(token))
	}
	return "." + base + "." + token + tag + partSuffix
}

// journalName returns the name of a partial file's journal.
func journalName(id string) string {
	return strings.TrimSuffix(id, partSuffix) + journalSuffix
}

// checkName returns an error unless name is a clean absolute path with a valid last element.
func checkName(op, name string) error {
	switch {
	case !filepath.IsAbs(name) || filepath.Clean(name) != name:
		return disk.Invalid(op, name, "not a clean absolute path")
	case strings.ContainsRune(name, 0):
		return disk.Invalid(op, name, "path must not contain a NUL byte")
	case filepath.Dir(name) == name:
		return disk.Invalid(op, name, "root folder is not a file")
	case len(filepath.Base(name)) > maxName:
		return disk.Invalid(op, name, "file name is too long")
	}
	return nil
}

// checkUpload returns an error if up is not a handle that Begin could have returned.
func checkUpload(op string, up backend.Upload) error {
	if err := checkName(op, up.Name); err != nil {
		return err
	}
	isPartialName := strings.HasPrefix(up.ID, ".") && strings.HasSuffix(up.ID, partSuffix)
	if filepath.Base(up.ID) != up.ID || !isPartialName {
		return disk.Invalid(op, up.Name, "invalid upload handle")
	}
	return nil
}

// checkToken returns an error for tokens that are not safe in a file name.
func checkToken(op, name, token string) error {
	if strings.Contains(token, "/") || !storage.ValidKey(token) || len(token) > maxToken {
		return disk.Invalid(op, name, "invalid token")
	}
	return nil
}

// notFile returns the error for a path that refers to a folder, pipe or device.
func notFile(op, name string) error {
	return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: backend.ErrNotFile}
}

// diskError is like [disk.Error], but also recognizes file names that the file system rejects.
func diskError(op, name string, err error) error {
	if refusesName(err) {
		return disk.Invalid(op, name, "file name is not valid on this file system; rename or exclude the file")
	}
	return disk.Error(op, name, storage.ErrUnavailable, err)
}

// refusesName reports whether err indicates a file name that the file system does not allow, such as one with a colon
// on NTFS or exFAT. EINVAL has a different meaning for calls that take no name, such as fsync.
func refusesName(err error) bool {
	if !errors.Is(err, syscall.EINVAL) && !errors.Is(err, syscall.EILSEQ) {
		return false
	}
	if call, ok := errors.AsType[*fs.PathError](err); ok {
		opensOrCreates := strings.HasPrefix(call.Op, "open") || strings.HasPrefix(call.Op, "mkdir")
		looksUp := call.Op == "statat" || call.Op == "lstat"
		return opensOrCreates || looksUp
	}
	if call, ok := errors.AsType[*os.SyscallError](err); ok {
		return call.Syscall == "renameat"
	}
	return errors.As(err, new(*os.LinkError))
}
