//go:build integration

package deploy_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// waitTimeout is the timeout for waits. It is not a performance limit.
const waitTimeout = 2 * time.Minute

// look is the polling interval.
const look = 100 * time.Millisecond

// needEngine skips a test that starts containers, unless such tests are enabled.
func needEngine(t *testing.T) {
	t.Helper()
	if os.Getenv("GODWIT_TEST_DOCKER") == "" {
		t.Skip("it builds images and starts containers: ask for it with GODWIT_TEST_DOCKER=1")
	}
	if out, err := exec.Command("docker", "version").CombinedOutput(); err != nil {
		t.Fatal("no Docker engine answers: apt-get install docker.io: " + lastLine(out))
	}
	if composeCommand() == nil {
		t.Fatal("Compose is not installed: apt-get install docker-compose")
	}
}

func lastLine(text []byte) string {
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return lines[len(lines)-1]
}

// composeCommand is Compose as a plugin or as a program of its own, or nil.
func composeCommand() []string {
	for _, command := range [][]string{{"docker", "compose"}, {"docker-compose"}} {
		if exec.Command(command[0], append(command[1:], "version")...).Run() == nil {
			return command
		}
	}
	return nil
}

// await polls until done returns true.
func await(t *testing.T, what string, done func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	defer cancel()
	ticker := time.NewTicker(look)
	defer ticker.Stop()
	for !done() {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			t.Fatalf("%s: still waiting after %s", what, waitTimeout)
		}
	}
}

// docker runs the client and returns what it prints on standard output.
func docker(t *testing.T, args ...string) string {
	t.Helper()
	out, err := tryDocker(t, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func tryDocker(t *testing.T, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "docker", args...)
	var said strings.Builder
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("docker %s: %w\n%s", strings.Join(args, " "), err, said.String())
	}
	return strings.TrimSpace(string(out)), err
}

// image builds one of the images and keeps it, so that layers and compiled packages are reused.
func image(t *testing.T, kind string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "./image.sh", kind)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("image.sh %s: %v\n%s", kind, err, out)
	}
}
