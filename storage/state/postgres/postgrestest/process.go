package postgrestest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

const (
	// nobody is the user ID under which servers run when the tests run as root, because they refuse to run as root.
	nobody = 65534
	// waitTimeout is how long a server may take to start or to respond.
	waitTimeout = 2 * time.Minute
)

// ErrNotInstalled means that a program is missing.
var ErrNotInstalled = errors.New("is not installed")

// Check fails the test if err is not nil. If err indicates a missing program, it calls [speedtest.Missing].
func Check(tb testing.TB, err error) {
	tb.Helper()
	if errors.Is(err, ErrNotInstalled) {
		speedtest.Missing(tb, err)
	}
	if err != nil {
		tb.Fatal(err)
	}
}

// newFolder creates a temporary folder owned by the user that the servers run as.
func newFolder() (string, error) {
	dir, err := os.MkdirTemp("/tmp", "godwit-postgres-") // TMPDIR may be private
	if err == nil && os.Getuid() == 0 {
		err = os.Chown(dir, nobody, nobody)
	}
	return dir, err
}

// command returns a command that runs program, looking for it in Debian's install locations and on PATH.
func command(dir, program string, args ...string) (*exec.Cmd, error) {
	candidates, _ := filepath.Glob("/usr/lib/postgresql/*/bin/" + program)
	slices.Reverse(candidates)
	for _, candidate := range append(candidates, program, "/usr/sbin/"+program) {
		if path, err := exec.LookPath(candidate); err == nil {
			cmd := exec.Command(path, args...)
			cmd.Dir = dir
			cmd.Env = []string{"LC_ALL=C"}
			cmd.SysProcAttr = attributes()
			return cmd, nil
		}
	}
	return nil, fmt.Errorf("%s %w", program, ErrNotInstalled)
}

func run(dir, program string, args ...string) error {
	cmd, err := command(dir, program, args...)
	if err != nil {
		return err
	}
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", program, err, output)
	}
	return nil
}

// serve starts a server and waits until it responds at url. The returned function stops the server without a
// checkpoint.
func serve(url, dir, program string, args ...string) (stop func(), err error) {
	cmd, err := command(dir, program, args...)
	if err != nil {
		return nil, err
	}
	return start(cmd, url)
}

// start is like serve, but takes an existing command.
func start(cmd *exec.Cmd, url string) (stop func(), err error) {
	var output bytes.Buffer
	cmd.Stderr = &output
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	running, exited := context.WithCancel(context.Background())
	go func() {
		_ = cmd.Wait()
		exited()
	}()
	stop = func() {
		_ = cmd.Process.Signal(syscall.SIGQUIT)
		<-running.Done()
	}
	if err := Await(running, url, "SELECT true"); err != nil {
		stop()
		return nil, fmt.Errorf("%s: %w\n%s", cmd.Path, err, &output)
	}
	return stop, nil
}
