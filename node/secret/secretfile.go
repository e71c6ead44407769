package secret

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// Permission bits that a secret file must not have. The secrets key must be readable by its owner
// only. As an exception, the group may read it if root owns it and the node does not run as root,
// because Kubernetes and systemd mount secrets that way.
const (
	OtherBits         os.FileMode = 0o007
	GroupAndOtherBits os.FileMode = 0o077
	groupReadBit      os.FileMode = 0o040
)

// errPermissions is wrapped by the error for a secret that others can read.
var errPermissions = errors.New("file is readable by other users")

// maxSecret is the maximum size of a secret file in bytes.
const maxSecret = 64 << 10

// Check fails unless path is a regular file without the forbidden
// permission bits.
func Check(path string, forbidden os.FileMode) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	return checkPermissions(path, info, forbidden)
}

func checkPermissions(path string, info os.FileInfo, forbidden os.FileMode) error {
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", path)
	}
	if mode := info.Mode().Perm(); mode&forbiddenBits(forbidden, ownedBy(info, 0), os.Getuid()) != 0 {
		return fmt.Errorf("%w: %s has mode %04o, use chmod 600", errPermissions, path, mode)
	}
	return nil
}

// forbiddenBits returns the permission bits that a file must not have. It allows group read access
// if root owns the file and this process does not run as root.
func forbiddenBits(forbidden os.FileMode, ownedByRoot bool, self int) os.FileMode {
	if ownedByRoot && self != 0 {
		return forbidden &^ groupReadBit
	}
	return forbidden
}

// Read reads a secret file. It checks the permissions of the opened file, so that the file cannot
// be replaced in between.
func Read(path string, forbidden os.FileMode) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if err := checkPermissions(path, info, forbidden); err != nil {
		return nil, err
	}
	content, err := io.ReadAll(io.LimitReader(f, maxSecret+1))
	if err != nil {
		return nil, err
	}
	if len(content) > maxSecret {
		return nil, fmt.Errorf("%s is larger than %d bytes", path, maxSecret)
	}
	return content, nil
}
