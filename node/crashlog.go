package node

import (
	"bufio"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
)

// Names of the crash log files in an embedded node's data folder. The first line of each file is the incarnation ID,
// which identifies one run of the node. The rest is the Go runtime's crash report for that run.
const (
	// crashFile belongs to the running process, and lastCrashFile to the last process that crashed.
	crashFile     = "node.crash"
	lastCrashFile = "last-crash.log"
)

// recordCrashes makes the runtime copy its report of a fatal error into the data dir, so that a
// crash can be distinguished from a kill. It returns the incarnation that crashed last, or "". The
// caller must hold its lock until it has called stopRecordingCrashes.
func (n *Node) recordCrashes(incarnation string) (crashed string) {
	current := filepath.Join(n.role.own.folder, crashFile)
	last := filepath.Join(n.cfg.DataDir, lastCrashFile)
	var err error
	if crashedIncarnation(current) != "" {
		err = os.Rename(current, last)
	}
	if err = errors.Join(err, setCrashOutput(current, incarnation)); err != nil {
		n.cfg.Logger.Debug("failed to set up crash log", slog.Any("error", err))
	}
	return crashedIncarnation(last)
}

func setCrashOutput(path, incarnation string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if _, err = f.WriteString(incarnation + "\n"); err == nil {
		err = debug.SetCrashOutput(f, debug.CrashOptions{})
	}
	return errors.Join(err, f.Close())
}

// stopRecordingCrashes undoes recordCrashes.
func (n *Node) stopRecordingCrashes() {
	err := errors.Join(debug.SetCrashOutput(nil, debug.CrashOptions{}), os.Remove(filepath.Join(n.role.own.folder, crashFile)))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.cfg.Logger.Debug("failed to remove crash log", slog.Any("error", err))
	}
}

// crashedIncarnation returns the ID of the node run recorded in the crash log at path, or "" if the file has no crash
// report. Reports caused by SIGQUIT are ignored, because that signal is sent by a user.
func crashedIncarnation(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	lines := bufio.NewScanner(f)
	lines.Scan()
	incarnation := lines.Text()
	if !lines.Scan() || strings.HasPrefix(lines.Text(), "SIGQUIT") {
		return ""
	}
	return incarnation
}
