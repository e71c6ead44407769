package postgrestest

import (
	"os"
	"path/filepath"
	"testing"
)

// Host simulates a database machine on which a test sets up a server using shell commands, as an administrator would.
// The server listens only on a Unix socket in the host's folder.
type Host struct {
	// Dir is the home and working directory for commands run on the host. It is also the first entry in their PATH.
	Dir string
	// Env is the environment for commands run on the host. It points the PostgreSQL tools at the host's server.
	Env []string
}

// NewHost returns a host that has no database yet. The variables in env are added to its default environment.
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

// URL returns the URL of the "postgres" database.
func (h *Host) URL() string {
	name, _ := h.Shell(`printf %s "$(id -un)"`)
	return "postgres:///postgres?port=5432&host=" + h.Dir + "&user=" + name
}

// Shell runs a script as the user that owns the server, and returns its standard output and standard error.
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
