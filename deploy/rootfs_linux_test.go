//go:build integration

package deploy_test

import (
	"bufio"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/cloudtest"
)

// rootFS is the result of local.Dockerfile: a folder, and the settings for processes in it.
type rootFS struct {
	root, workdir           string
	user                    syscall.Credential
	env, entrypoint, health []string
}

// buildRootFS executes the instructions of local.Dockerfile on a build context.
func buildRootFS(t *testing.T, buildContext string) rootFS {
	t.Helper()
	fs := rootFS{root: filepath.Join(t.TempDir(), "root")}
	for line := range strings.Lines(string(read(t, "local.Dockerfile"))) {
		var err error
		instruction, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch instruction {
		case "COPY":
			err = fs.copyFrom(buildContext, strings.Fields(rest))
		case "ENV":
			fs.env = append(fs.env, strings.Fields(rest)...)
		case "USER":
			_, err = fmt.Sscanf(rest, "%d:%d", &fs.user.Uid, &fs.user.Gid)
		case "WORKDIR":
			fs.workdir = rest
		case "ENTRYPOINT":
			err = json.Unmarshal([]byte(rest), &fs.entrypoint)
		case "HEALTHCHECK":
			_, command, _ := strings.Cut(rest, "CMD ")
			err = json.Unmarshal([]byte(command), &fs.health)
		}
		if err != nil {
			t.Fatalf("applying the instruction %s %s: %v", instruction, rest, err)
		}
	}
	return fs
}

func (fs rootFS) copyFrom(buildContext string, args []string) error {
	owner := "0:0"
	if given, ok := strings.CutPrefix(args[0], "--chown="); ok {
		owner = given
		args = args[1:]
	}
	// Like COPY, this copies the content of the folder, but not its mode.
	const script = `mkdir -p -m 755 "$2" && cd "$1" && cp -a -- * "$2" && for name in *; do chown -R "$3" "$2/$name"; done`
	return exec.Command("sh", "-ec", script, "copy", filepath.Join(buildContext, args[0]), filepath.Join(fs.root, args[1]), owner).Run()
}

func (fs rootFS) command(t *testing.T, program []string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "/usr/local/bin/"+program[0], slices.Concat(program[1:], args)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: fs.root, Credential: &fs.user}
	cmd.Dir = fs.workdir
	cmd.Env = cloudtest.Environ(nil, fs.env...)
	return cmd
}

// TestRootFileSystem runs the program of the image in the image's files, as the image's user.
func TestRootFileSystem(t *testing.T) {
	buildContext := os.Getenv("GODWIT_IMAGE_CONTEXT")
	if buildContext == "" {
		t.Skip("only with .ci/run image")
	}
	fs := buildRootFS(t, buildContext)
	t.Run("certificates", fs.checkCertificates)
	t.Run("downloads", fs.checkDownloads)
	t.Run("service", fs.checkService)
	// OpenShift chooses a user in group 0, and docker run --user often names both.
	for _, user := range []syscall.Credential{{Uid: 1000680000}, {Uid: 1000, Gid: 1000}} {
		t.Run(fmt.Sprintf("user %d:%d", user.Uid, user.Gid), func(t *testing.T) {
			fs := buildRootFS(t, buildContext)
			fs.user = user
			fs.checkCertificates(t)
			fs.checkService(t)
		})
	}
}

func (fs rootFS) checkCertificates(t *testing.T) {
	if out, err := fs.command(t, fs.entrypoint, "cp", "/etc/ssl/certs/ca-certificates.crt", "/tmp/bundle").CombinedOutput(); err != nil {
		t.Fatalf("the user cannot read the CA bundle: %v\n%s", err, out)
	}
	if !x509.NewCertPool().AppendCertsFromPEM(read(t, fs.root+"/tmp/bundle")) {
		t.Error("the CA bundle has no certificate")
	}
}

func (fs rootFS) checkDownloads(t *testing.T) {
	const content = "content"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, content) }))
	defer server.Close()
	for path, writable := range map[string]bool{
		"/data/file":          true,
		"/shared/files/file":  true,
		"/keys/file":          true,
		"/file":               false,
		"/usr/local/bin/file": false,
	} {
		out, err := fs.command(t, fs.entrypoint, "get", server.URL+"/file", path).CombinedOutput()
		stored, _ := os.ReadFile(fs.root + path)
		if (err == nil) != writable || (string(stored) == content) != writable {
			t.Errorf("get to %s (writable: %t) stored %q: %v\n%s", path, writable, stored, err, out)
		}
	}
}

func (fs rootFS) checkService(t *testing.T) {
	const anyPort = "127.0.0.1:0"
	serve := fs.command(t, fs.entrypoint, "serve", "--api-addr", anyPort, "--remote-addr", anyPort, "--gossip-addr", anyPort)
	serve.Stderr = os.Stderr
	stdout, err := serve.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := serve.Start(); err != nil {
		t.Fatal(err)
	}
	address, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		t.Fatalf("serve printed no address: %v", serve.Wait())
	}
	await(t, "the health check", func() bool { return fs.command(t, fs.health, "--server", strings.TrimSpace(address)).Run() == nil })
	if err := serve.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := serve.Wait(); err != nil {
		t.Errorf("serve after SIGTERM: %v", err)
	}
}
