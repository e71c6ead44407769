package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
)

// holder describes the process that runs the node of a data dir. It is the content of the lock file.
type holder struct {
	Machine string
	PID     int
	// Socket is where the process listens. If the path of the data dir is long, the socket is in the
	// temporary folder of that process, which another process cannot guess.
	Socket string
	// Nice is the result of [Niceness].
	Nice int
}

// Niceness returns the nice value of this process, or 0 on a system other than Linux.
func Niceness() (nice int) {
	text, _ := os.ReadFile("/proc/self/stat")
	if fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:]); len(fields) > 16 {
		nice, _ = strconv.Atoi(string(fields[16]))
	}
	return nice
}

// IgnoredSetting returns a warning if the data folder's node runs at a much lower CPU priority than this process, or
// "". A process cannot raise its priority again. Differences smaller than the nice command's default are common, as
// with zsh background jobs, and are ignored.
func IgnoredSetting(dataDir string) string {
	h := readHolder(dataDir)
	if h.Nice < max(Niceness(), 0)+10 {
		return ""
	}
	return fmt.Sprintf("data folder is in use by process %d, which runs at low CPU priority (nice "+
		"%d); wait for it to finish, or choose another folder with --data-dir", h.PID, h.Nice)
}

// announceHolder writes this process's details to the lock file, which it must hold. Closing the result clears them and
// then closes lock.
func announceHolder(dataDir, socket string, lock io.Closer) io.Closer {
	machine, _ := os.Hostname()
	text, _ := json.Marshal(holder{Machine: machine, PID: os.Getpid(), Socket: socket, Nice: Niceness()})
	path := filepath.Join(dataDir, lockFile)
	_ = os.WriteFile(path, text, 0o600) // a full disk must not prevent a command from deleting transfers
	return announced{path, lock}
}

type announced struct {
	path string
	lock io.Closer
}

func (a announced) Close() error {
	_ = os.Truncate(a.path, 0) // the data dir may be gone
	return a.lock.Close()
}

// readHolder reads the lock holder's details. It returns the zero value if there are none.
func readHolder(dataDir string) (h holder) {
	if text, err := os.ReadFile(filepath.Join(dataDir, lockFile)); err == nil {
		_ = json.Unmarshal(text, &h) // a partially written file is read again later
	}
	return h
}

// trustedSocket returns the holder's socket, or an error if another user could have created it. Commands send their
// secrets to the socket, and the lock file may be left over from a killed process.
func (h holder) trustedSocket() (string, error) {
	if h.Socket == "" {
		return "", errors.New("lock file contains no socket path")
	}
	return h.Socket, checkPrivate(filepath.Dir(h.Socket))
}

// whyWaiting explains why a command cannot use the holder's node.
func (h holder) whyWaiting(dataDir string) string {
	const otherFolder = "choose another folder with --data-dir"
	switch machine, _ := os.Hostname(); {
	case h.PID == 0:
		return fmt.Sprintf("waiting for an unresponsive godwit process that is using data folder %s", dataDir)
	case h.Machine != machine:
		return fmt.Sprintf("waiting for process %d on machine %s to release data folder %s; "+
			"only one machine can use it at a time, so wait or %s", h.PID, h.Machine, dataDir, otherFolder)
	}
	return fmt.Sprintf("waiting for unresponsive process %d to release data folder %s; if it was "+
		"suspended with Ctrl-Z, resume it with 'kill -CONT %[1]d'; if it runs under sudo, wait or %[3]s", h.PID, dataDir, otherFolder)
}
