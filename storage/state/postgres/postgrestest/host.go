package postgrestest

import (
	"os"
	"path/filepath"
	"testing"
)

// Host is a folder in which a test sets up a server with shell commands, as its administrator would. The server
// listens only on a socket in that folder.
type Host struct {
	// Dir is the home and working directory of all programs, and is first in their PATH.
	Dir string
	// Env is the environment of all programs. It makes those of PostgreSQL use the host's server.
	Env []string
}

// NewHost returns a host without a database. Its programs get env besides their own variables.
func NewHost(tb testing.TB, env []string) *Host {
	tb.Helper()
	server, err := command("", "postgres")
	Check(tb, err)
	dir, err := newFolder()
	Check(tb, err)
	tb.Cleanup(func() { _ = os.RemoveAll(dir) })
	path := dir + ":" + filepath.Dir(server.Path) + ":/usr/bin:/bin"
	own := []string{"LC_ALL=C", "HOME=" + dir, "PATH=" + path, "PGHOST=" + dir, "PGDATA=" + dir + "/data"}
	return &Host{Dir: dir, Env: append(own, env...)}
}

// URL returns the URL of the database postgres.
func (h *Host) URL() string {
	name, _ := h.Shell(`printf %s "$(id -un)"`)
	return "postgres:///postgres?port=5432&host=" + h.Dir + "&user=" + name
}

// Shell runs a script as the user of the server, and returns its standard output and standard error.
func (h *Host) Shell(script string) (string, error) {
	cmd, err := command(h.Dir, "sh", "-c", script)
	if err != nil {
		return "", err
	}
	cmd.Env = h.Env
	output, err := cmd.CombinedOutput()
	return string(output), err
}

// Serve starts the server, and waits until any recovery has ended. If the server exits, the error includes its log.
func (h *Host) Serve() (stop func(), err error) {
	cmd, err := command(h.Dir, "postgres", "-h", "", "-k", h.Dir, "--fsync=off", "--shared-buffers=16MB", "--hot-standby=off")
	if err != nil {
		return nil, err
	}
	cmd.Env = h.Env
	return start(cmd, h.URL())
}
