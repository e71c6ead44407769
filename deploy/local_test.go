//go:build integration

// Package deploy_test tests the deployment scripts.
package deploy_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

// local is the script with a folder and ports of its own.
type local struct {
	program, home string
	port          int
}

// newLocal returns a cluster that is not started yet, and that is removed when the test ends.
func newLocal(t *testing.T, program string) local {
	l := local{program: program, home: filepath.Join(t.TempDir(), "godwit-local"), port: webtest.FreePorts(50)}
	t.Cleanup(func() {
		clean := exec.CommandContext(context.WithoutCancel(t.Context()), "bash", "local.sh", "clean")
		clean.Env = l.environ()
		_ = clean.Run() // it fails if the test already removed the cluster
	})
	return l
}

func (l local) environ() []string {
	return cloudtest.Environ(os.Environ(), "GODWIT="+l.program, "GODWIT_LOCAL="+l.home, fmt.Sprintf("PORT=%d", l.port))
}

func (l local) run(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", append([]string{"local.sh"}, args...)...)
	cmd.Env = l.environ()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("local.sh %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// call runs a client command with the settings that the script has written for clients.
func (l local) call(t *testing.T, command string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-c", `. "$1"; shift; eval "$@"`, "call", filepath.Join(l.home, "env"),
		l.program+" "+command)
	cmd.Env = cloudtest.Environ(os.Environ())
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("godwit %s: %v, want exit code 0\n%s", command, err, out)
	}
	return string(out)
}

// buildForLocal builds godwit, after checking for the programs that local.sh needs.
func buildForLocal(t *testing.T) (program string) {
	for _, tool := range []string{"bash", "ps", "seq", "nohup"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not installed: apt-get install bash procps coreutils", tool)
		}
	}
	program = filepath.Join(t.TempDir(), "godwit")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-w", "-o", program, "../cmd/godwit").CombinedOutput(); err != nil {
		t.Fatalf("building godwit: %v\n%s", err, out)
	}
	return program
}

// startOrigin serves the same random content under every path.
func startOrigin(t *testing.T, size int) (url string, content []byte) {
	content = make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Unix(1e9, 0), bytes.NewReader(content))
	}))
	t.Cleanup(origin.Close)
	return origin.URL, content
}

func TestUpAddsNodes_Long(t *testing.T) {
	speedtest.Long(t)
	l := newLocal(t, buildForLocal(t))
	l.run(t, "up", "--tls", "--nodes", "1")
	l.run(t, "up", "--nodes", "2")
	l.run(t, "up")
	if nodes := l.call(t, "node ls"); strings.Count(nodes, "ALIVE") != 2 {
		t.Errorf("want two nodes, got:\n%s", nodes)
	}
}

// TestReadmeCluster_Long runs the commands of the README's section about a cluster.
func TestReadmeCluster_Long(t *testing.T) {
	speedtest.Long(t)
	readme, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	script, err := filepath.Abs("local.sh")
	if err != nil {
		t.Fatal(err)
	}
	origin, content := startOrigin(t, 4<<20)
	_, commands, _ := strings.Cut(string(readme), "## Run a cluster\n\n```sh\n")
	commands, _, _ = strings.Cut(commands, "```")
	checksum := fmt.Sprintf("sha256:%x", sha256.Sum256(content))
	commands = strings.NewReplacer(
		"https://go.dev", origin,
		"deploy/local.sh", "'"+script+"'",
		"--detach", "--detach --checksum "+checksum,
	).Replace(commands)
	if strings.Count(commands, "://") != strings.Count(commands, origin) {
		t.Fatalf("the commands would leave this machine:\n%s", commands)
	}

	l := newLocal(t, buildForLocal(t))
	cmd := exec.CommandContext(t.Context(), "bash", "-e", "-c", commands)
	cmd.Dir = filepath.Dir(l.home)
	cmd.Env = append(l.environ(), "PATH="+filepath.Dir(l.program)+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	want := checksum + "  completed"
	if err != nil || !bytes.Contains(out, []byte(want)) {
		t.Errorf("the commands exited with %v, want nil and the output %q:\n%s", err, want, out)
	}
}

func TestLocal_Long(t *testing.T) {
	speedtest.Long(t)
	program := buildForLocal(t)
	origin, content := startOrigin(t, 1<<20)
	for _, flags := range [][]string{nil, {"--tls"}} {
		t.Run(strings.Join(append([]string{"up"}, flags...), " "), func(t *testing.T) {
			try(t, newLocal(t, program), flags, origin, content)
		})
	}
}

func try(t *testing.T, l local, flags []string, origin string, content []byte) {
	l.run(t, append([]string{"up"}, flags...)...)
	scheme := "http://"
	if len(flags) > 0 {
		scheme = "https://"
	}
	env, err := os.ReadFile(filepath.Join(l.home, "env"))
	if err != nil || strings.Count(string(env), scheme) != 3 {
		t.Errorf("the file env reads %q, %v; want three %s addresses, nil", env, err, scheme)
	}
	l.run(t, "kill", "n2")
	if out := l.run(t, "status"); !strings.Contains(out, "n2 is not running") || !strings.Contains(out, "n3 is running") {
		t.Errorf("after the kill:\n%s", out)
	}
	l.call(t, fmt.Sprintf("get %s/a file://%s/files/a -q", origin, l.home))
	got, err := os.ReadFile(filepath.Join(l.home, "files", "a"))
	if err != nil || !bytes.Equal(got, content) {
		t.Errorf("the result has %d bytes, %v", len(got), err)
	}
	// The second "up" starts the missing nodes with their previous state.
	if out := l.run(t, "up"); strings.Count(out, "ALIVE") != 3 {
		t.Errorf("started again:\n%s", out)
	}
	l.run(t, "stop", "n1")
	l.run(t, "clean")
	if _, err := os.Stat(l.home); !os.IsNotExist(err) {
		t.Errorf("something was left: %v", err)
	}
}
