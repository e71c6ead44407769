package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/oklog/ulid/v2"

	"godwit/actors/record"
)

// Every command, background worker and embedded engine runs a node of its own on the state store of its data folder.
// It locks the first free node folder, which has a lock file, sockets and a crash log. The folder gives the node its
// name: "local" for the data folder itself, and "local-N" for nodes/N. The lock shows whether the node is alive.

const (
	nodesFolder = "nodes"
	// lockFile and socketFile are in a node folder. The socket serves the API. A second one, whose name ends in
	// siblingSuffix, serves the other nodes.
	lockFile      = "node.lock"
	socketFile    = "node.sock"
	siblingSuffix = "2"
)

// EmbeddedName is the name of the first node on a data folder.
const EmbeddedName = record.LocalNode

// IsEmbedded reports whether a node with this name runs in a command or program, rather than in a service.
func IsEmbedded(name string) bool { return folderOfNode("/", name) != "" }

// folderOfNode returns the folder of the node with the given name, or "" if that is not an embedded node.
func folderOfNode(dataDir, name string) string {
	if name == EmbeddedName {
		return dataDir
	}
	number, found := strings.CutPrefix(name, EmbeddedName+"-")
	if _, err := strconv.ParseUint(number, 10, 32); err != nil || !found {
		return ""
	}
	return filepath.Join(dataDir, nodesFolder, number)
}

func isTaken(folder string) bool { return IsLocked(filepath.Join(folder, lockFile)) }

// hasExited reports whether a node incarnation was the last to lock its node folder, and no longer does. A free lock alone
// proves nothing to a service, whose state store may belong to another data folder.
func hasExited(dataDir, name, incarnation string) bool {
	folder := folderOfNode(dataDir, name)
	if folder == "" || incarnation == "" {
		return false
	}
	return readHolder(folder).Incarnation == incarnation && !isTaken(folder)
}

// lockedFolders returns the folders of the nodes that are alive.
func lockedFolders(dataDir string) []string {
	folders := []string{dataDir}
	entries, _ := os.ReadDir(filepath.Join(dataDir, nodesFolder)) // it may not exist yet
	for _, entry := range entries {
		folders = append(folders, filepath.Join(dataDir, nodesFolder, entry.Name()))
	}
	return slices.DeleteFunc(folders, func(folder string) bool { return !isTaken(folder) })
}

// folderLock is the lock on the node folder of this process. Close releases it.
type folderLock struct {
	io.Closer
	dataDir, name, folder string
	holder                holder
}

// holder describes the process that has locked a node folder. It is the content of the lock file.
type holder struct {
	Machine string
	PID     int
	// Socket is where the process listens. If the path of the data folder is long, the socket is in the temporary
	// folder of that process, which another process cannot guess.
	Socket string
	// Incarnation identifies the process in its records. It is "" for release 0.10.0.
	Incarnation string
	// Worker is [EmbedConfig.Worker].
	Worker string
	// Mounts identifies its mount namespace, or is "".
	Mounts string
}

// lockNodeFolder locks the first free node folder. A library gets the first one or none, and fails with [ErrInUse] if any other
// process runs a node on the data folder.
func lockNodeFolder(dataDir string, cfg *EmbedConfig) (l *folderLock, err error) {
	l = &folderLock{dataDir: dataDir, name: EmbeddedName, folder: dataDir}
	if cfg.Library {
		l.Closer, err = lockAll(dataDir)
	} else {
		l.Closer, err = tryLock(filepath.Join(dataDir, lockFile))
	}
	for number := 1; errors.Is(err, errLocked); number++ {
		l.name = EmbeddedName + "-" + strconv.Itoa(number)
		l.folder = folderOfNode(dataDir, l.name)
		if err = os.MkdirAll(l.folder, 0o700); err == nil {
			l.Closer, err = tryLock(filepath.Join(l.folder, lockFile))
		}
	}
	if err != nil {
		return nil, err
	}
	l.holder = holder{PID: os.Getpid(), Incarnation: ulid.Make().String(), Worker: cfg.Worker, Mounts: namespaceID("mnt")}
	l.holder.Machine, _ = os.Hostname()
	if l.holder.Socket, err = socketPath(l.folder); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	l.announce()
	return l, nil
}

// announce writes the holder to the lock file. It does not truncate the file, which thus keeps its space on a full disk
// and never appears empty. Errors are ignored, because a full disk must not prevent a command from deleting transfers.
func (l *folderLock) announce() {
	if f, err := os.OpenFile(filepath.Join(l.folder, lockFile), os.O_WRONLY, 0); err == nil {
		_ = errors.Join(json.NewEncoder(f).Encode(l.holder), f.Close())
	}
}

// readHolder returns the last holder of a node folder, or the zero value.
func readHolder(folder string) (h holder) {
	if f, err := os.Open(filepath.Join(folder, lockFile)); err == nil {
		_ = errors.Join(json.NewDecoder(f).Decode(&h), f.Close()) // the rest is left from earlier holders
	}
	return h
}

// dial connects to one of the holder's sockets, unless another user could have created it. Requests contain secrets,
// and the temporary folder of a killed process may have been replaced.
func (h holder) dial(ctx context.Context, suffix string) (net.Conn, error) {
	if info, err := os.Lstat(h.Socket + suffix); err != nil {
		return nil, err
	} else if folder, err := os.Stat(filepath.Dir(h.Socket)); err != nil || !ownedByUs(info) || !ownedByUs(folder) {
		return nil, fmt.Errorf("%s belongs to another user", h.Socket)
	}
	return new(net.Dialer).DialContext(ctx, "unix", h.Socket+suffix)
}

// DialWorker connects to the API of the background worker with the given key. It fails if that has no node yet.
func DialWorker(ctx context.Context, dataDir, key string) (net.Conn, error) {
	for _, folder := range lockedFolders(dataDir) {
		if h := readHolder(folder); h.Worker == key {
			return h.dial(ctx, "")
		}
	}
	return nil, errStarting
}
