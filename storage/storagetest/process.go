package storagetest

import (
	"bufio"
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"godwit/internal/speedtest"
)

// Environment variables that [Process] sets for the child test binary.
const (
	roleEnv = "STORAGE_TEST_ROLE"
	rootEnv = "STORAGE_TEST_ROOT"
)

// Main runs the tests of a package that defines TestRole. In a child process started by [Process], it runs only that
// test.
func Main(m *testing.M) {
	if os.Getenv(roleEnv) != "" {
		os.Args = []string{os.Args[0], "-test.run=^TestRole$", "-test.v"}
	}
	os.Exit(m.Run())
}

// Role returns the arguments that the parent test passed to [Process]. It is called from TestRole, and skips the test
// unless it is running in such a child process.
func Role(t *testing.T) (role, root string) {
	role = os.Getenv(roleEnv)
	if role == "" {
		t.Skip("only of use in a process started by another test")
	}
	return role, os.Getenv(rootEnv)
}

// Process returns a command that runs the package's TestRole in a child process, passing it the given role name and
// folder.
func Process(role, root string) *exec.Cmd {
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), roleEnv+"="+role, rootEnv+"="+root)
	return cmd
}

// KillAfter starts a process and kills it with SIGKILL once it has printed the given number of lines that begin with
// "ack ". It returns the text after that prefix on the last such line. The process may also kill itself earlier.
func KillAfter(t *testing.T, cmd *exec.Cmd, acks int) (last string) {
	t.Helper()
	speedtest.Slow(t)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(out)
	for seen := 0; lines.Scan(); {
		if ack, ok := strings.CutPrefix(lines.Text(), "ack "); ok {
			last = ack
			seen++
			if seen == acks {
				if err := cmd.Process.Kill(); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	err = cmd.Wait()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.Exited() {
		t.Fatalf("the process was not killed: %v", err)
	}
	return last
}

// OpenFiles returns how many files this process has open.
func OpenFiles(t *testing.T) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Skipf("this system does not show open files: %v", err)
	}
	return len(entries)
}

// InParallel divides n calls among workers. Worker w makes the calls w, w+workers, w+2*workers, and
// so on.
func InParallel(b *testing.B, workers, n int, run func(worker, i int) error) {
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			for i := w; i < n; i += workers {
				if err := run(w, i); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	wg.Wait()
}
