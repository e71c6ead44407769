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
// It takes the first free seat, which is a folder with a lock file, sockets and a crash log. The seat gives the node its
// name: "local" for the data folder itself, and "local-N" for nodes/N. The lock shows whether the node is alive.

const (
	seatsFolder = "nodes"
	// lockFile and socketFile are in the folder of a seat. The socket serves the API. A second one, whose name ends in
	// siblingSuffix, serves the other nodes.
	lockFile      = "node.lock"
	socketFile    = "node.sock"
	siblingSuffix = "2"
)

// EmbeddedName is the name of the first node on a data folder.
const EmbeddedName = record.LocalNode

// IsEmbedded reports whether a node with this name runs in a command or program, rather than in a service.
func IsEmbedded(name string) bool { return seatFolder("/", name) != "" }

// seatFolder returns the folder of the seat that has the given node name, or "" if there is no such seat.
func seatFolder(dataDir, name string) string {
	if name == EmbeddedName {
		return dataDir
	}
	number, found := strings.CutPrefix(name, EmbeddedName+"-")
	if _, err := strconv.ParseUint(number, 10, 32); err != nil || !found {
		return ""
	}
	return filepath.Join(dataDir, seatsFolder, number)
}

func isTaken(folder string) bool { return IsLocked(filepath.Join(folder, lockFile)) }

// takenSeats returns the folders of the seats whose nodes are alive.
func takenSeats(dataDir string) []string {
	folders := []string{dataDir}
	entries, _ := os.ReadDir(filepath.Join(dataDir, seatsFolder)) // it may not exist yet
	for _, entry := range entries {
		folders = append(folders, filepath.Join(dataDir, seatsFolder, entry.Name()))
	}
	return slices.DeleteFunc(folders, func(folder string) bool { return !isTaken(folder) })
}

// seat is the seat of this process. Close gives it up.
type seat struct {
	io.Closer
	dataDir, name, folder string
	holder                holder
}

// holder describes the process that has a seat. It is the content of the lock file.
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

// takeSeat takes the first free seat. A library takes the first one or none, and fails with [ErrInUse] if any other
// process runs a node on the data folder.
func takeSeat(dataDir string, cfg *EmbedConfig) (s *seat, err error) {
	s = &seat{dataDir: dataDir, name: EmbeddedName, folder: dataDir}
	if cfg.Library {
		s.Closer, err = lockAll(dataDir)
	} else {
		s.Closer, err = tryLock(filepath.Join(dataDir, lockFile))
	}
	for number := 1; errors.Is(err, errLocked); number++ {
		s.name = EmbeddedName + "-" + strconv.Itoa(number)
		s.folder = seatFolder(dataDir, s.name)
		if err = os.MkdirAll(s.folder, 0o700); err == nil {
			s.Closer, err = tryLock(filepath.Join(s.folder, lockFile))
		}
	}
	if err != nil {
		return nil, err
	}
	s.holder = holder{PID: os.Getpid(), Incarnation: ulid.Make().String(), Worker: cfg.Worker, Mounts: namespaceID("mnt")}
	s.holder.Machine, _ = os.Hostname()
	if s.holder.Socket, err = socketPath(s.folder); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.announce()
	return s, nil
}

// announce writes the holder to the lock file. It does not truncate the file, which thus keeps its space on a full disk
// and never appears empty. Errors are ignored, because a full disk must not prevent a command from deleting transfers.
func (s *seat) announce() {
	if f, err := os.OpenFile(filepath.Join(s.folder, lockFile), os.O_WRONLY, 0); err == nil {
		_ = errors.Join(json.NewEncoder(f).Encode(s.holder), f.Close())
	}
}

// readHolder returns the last holder of a seat, or the zero value.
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
	for _, folder := range takenSeats(dataDir) {
		if h := readHolder(folder); h.Worker == key {
			return h.dial(ctx, "")
		}
	}
	return nil, errStarting
}
