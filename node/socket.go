package node

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"

	"godwit/node/config"
)

// maxSocketPath is the longest socket path that every system accepts. sockaddr_un holds 104 bytes
// on BSD and 108 on Linux, including the NUL.
const maxSocketPath = 103

// socketPath returns the socket path for a node folder. The socket is in that folder or, if that path is too
// long, in a private temporary folder.
func socketPath(nodeFolder string) (string, error) {
	path := filepath.Join(nodeFolder, socketFile)
	if len(path+siblingSuffix) <= maxSocketPath {
		return path, nil
	}
	sum := sha256.Sum256([]byte(nodeFolder))
	folder := filepath.Join(os.TempDir(), fmt.Sprintf("godwit-%d-%x", os.Getuid(), sum[:8]))
	path = filepath.Join(folder, socketFile)
	if len(path+siblingSuffix) > maxSocketPath {
		return "", config.Errorf("data-dir", "cannot create socket: data folder and temporary folder paths are both too long")
	}
	return path, privateFolder(folder)
}

// privateFolder creates a folder that only the current user can access. An existing folder must already be private to
// the user, because anyone can create entries in a temporary folder.
func privateFolder(path string) error {
	if err := os.Mkdir(path, 0o700); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return checkPrivate(path)
}

// checkPrivate returns an error unless a folder exists, and only the current user can use it.
func checkPrivate(path string) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	if !info.IsDir() || info.Mode().Perm() != 0o700 || !ownedByUs(info) {
		return fmt.Errorf("%s belongs to another user or is accessible to other users", path)
	}
	return nil
}

// privately makes a socket private to the user from its creation, on systems that support this.
// Elsewhere the folder must protect the socket.
var privately = net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
	return c.Control(closeToOthers)
}}

// listenPrivate listens on a socket to which only the current user can connect. The caller must
// hold the lock, so any existing socket is stale.
func listenPrivate(path string) (net.Listener, error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l, err := privately.Listen(context.Background(), "unix", path) // does not block
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}
