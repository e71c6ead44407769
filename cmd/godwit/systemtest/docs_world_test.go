//go:build integration || race

package systemtest

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/net/webdav"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/hf/hftest"
	"godwit/storage/backend/placetest"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/disk"
)

// exampleTimeout ends the processes of a page whose examples hang.
const exampleTimeout = 5 * time.Minute

// namedHost matches the host of a server's URL, or of USER@HOST:PATH.
var namedHost = regexp.MustCompile(`\b(?:https?|s?ftp|ftpe?s|webdavs?)://(?:[^@/\s]*@)?([^:/\s]+)|@([\w.-]+):`)

// exampleWorld is the machine and the servers that the examples of the manual assume. Their files are
// made by testdata/manual.sh.
type exampleWorld struct {
	*testing.T
	ctx        context.Context
	root, home string
	env        []string
	// locals has pairs of a text in the manual and its replacement here. shown has the reverse pairs.
	locals, shown []string
	// prelude and exitCode are the state of the shell between commands. prelude has the earlier commands
	// that set a variable or change the folder.
	prelude  string
	exitCode int
}

func newExampleWorld(t *testing.T) *exampleWorld {
	ctx, cancel := context.WithTimeout(context.Background(), exampleTimeout)
	t.Cleanup(cancel)
	w := &exampleWorld{T: t, ctx: ctx}
	w.createFiles()
	t.Cleanup(w.awaitBackground)
	w.env = cloudtest.Environ(nil,
		"PATH="+os.Getenv("PATH"), "HOME="+w.home, "TZ=UTC", "GODWIT_NO_PROGRESS=true",
		"all_proxy=http://127.0.0.1:1", // for any host but this machine
	)
	w.startWeb("example.com")
	w.startWeb("go.dev")
	w.startSFTP()
	w.startS3()
	w.startHub()
	w.replace("--stable-for 1m", "--stable-for 1s")
	// No schedule may become due during the test.
	hour := (time.Now().UTC().Hour() + 12) % 24
	for _, schedule := range []string{"0 3 * * *", "* * * * *"} {
		w.replace(schedule, fmt.Sprintf("0 %d * * *", hour))
	}
	return w
}

// awaitBackground waits until no background process is left, which would write to a folder that is being removed.
func (w *exampleWorld) awaitBackground() {
	locks, _ := filepath.Glob(filepath.Join(w.home, ".local/share/godwit/background/*.lock"))
	for _, path := range locks {
		if lock, err := os.Open(path); err == nil {
			w.must(errors.Join(disk.Lock(lock), lock.Close()))
		}
	}
}

func (w *exampleWorld) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// replace makes commands use local in place of shown, and output have shown in place of local.
func (w *exampleWorld) replace(shown, local string) {
	w.locals = append(w.locals, shown, local)
	w.shown = append(w.shown, local, shown)
}

// toLocal returns text with the addresses and paths of the test. It refuses any other host.
func (w *exampleWorld) toLocal(text string) string {
	text = strings.NewReplacer(w.locals...).Replace(text)
	for _, m := range namedHost.FindAllStringSubmatch(text, -1) {
		if host := m[1] + m[2]; host != "127.0.0.1" {
			w.Fatalf("no server of the test stands for %s in: %s", host, text)
		}
	}
	if strings.Contains(text, defaultService) {
		w.Fatalf("the page has not started a service before: %s", text)
	}
	return text
}

func (w *exampleWorld) toShown(text string) string {
	return strings.NewReplacer(w.shown...).Replace(text)
}

func (w *exampleWorld) createFiles() {
	root, err := filepath.EvalSymlinks(w.TempDir())
	w.must(err)
	if out, err := exec.CommandContext(w.ctx, "sh", "testdata/manual.sh", root).CombinedOutput(); err != nil {
		w.Fatalf("%v: %s", err, out)
	}
	w.root = root
	w.home = root + "/home/you"
	for _, folder := range []string{"/home/you", "/srv/", "/usr/local/bin/"} {
		w.replace(folder, root+folder)
	}
}

// write creates a file in the home folder.
func (w *exampleWorld) write(name, content string) {
	w.must(os.WriteFile(filepath.Join(w.home, name), []byte(content), 0o600))
}

// filesIn returns the content of the files in a folder below the root, by their relative paths.
func (w *exampleWorld) filesIn(folder string) map[string][]byte {
	files := map[string][]byte{}
	tree := os.DirFS(filepath.Join(w.root, folder))
	w.must(fs.WalkDir(tree, ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path], err = fs.ReadFile(tree, path)
		}
		return err
	}))
	return files
}

func (w *exampleWorld) startWeb(host string) {
	server := httptest.NewServer(&webdav.Handler{FileSystem: webdav.Dir(filepath.Join(w.root, host)), LockSystem: webdav.NewMemLS()})
	w.Cleanup(server.Close)
	w.replace("https://"+host, server.URL)
}

func (w *exampleWorld) startSFTP() {
	key, _, err := sftptest.WriteKey(filepath.Join(w.home, ".ssh/id_ed25519"))
	w.must(err)
	server := sftptest.New(w.T, w.root, key)
	w.write(".ssh/known_hosts", server.KnownHost())
	w.replace("SHA256:FINGERPRINT", ssh.FingerprintSHA256(server.HostKey))
	for _, host := range []string{"files.example.com", "gpu1", "gpu2", "gpu3"} {
		w.replace(host, server.Addr+filepath.Join(w.root, host))
	}
}

func (w *exampleWorld) startS3() {
	server := s3test.NewFake(w.T)
	for name, content := range w.filesIn("s3") {
		placetest.PutObject(w.T, server, name, content)
	}
	w.env = append(w.env, "AWS_ENDPOINT_URL="+server.Endpoint, "AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey)
}

func (w *exampleWorld) startHub() {
	hub := hftest.New(w.T)
	w.replace("COMMIT", hub.Commit(w.filesIn("hub")))
	w.replace("org/model", hftest.Model)
	w.env = append(w.env, "HF_ENDPOINT="+hub.URL)
}

// run runs a command of the manual, and returns its standard output and standard error.
func (w *exampleWorld) run(command string) string {
	command = w.toLocal(command)
	if strings.HasPrefix(command, "godwit serve ") {
		return w.serve(command)
	}
	if command == "godwit status" {
		return w.runOnTerminal(command)
	}
	cmd := w.shell(fmt.Sprintf("(exit %d)\n%s", w.exitCode, command))
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		w.Fatal(err)
	}
	w.exitCode = cmd.ProcessState.ExitCode()
	if strings.HasPrefix(command, "export ") || strings.HasPrefix(command, "cd ") {
		w.prelude += command + "\n"
	}
	return w.toShown(string(output))
}

// runOnTerminal is like [exampleWorld.run] for a command whose output on a terminal differs from that in a pipe.
func (w *exampleWorld) runOnTerminal(command string) string {
	speedtest.Linux(w.T, "the options of script")
	script := speedtest.Program(w.T, "script")
	output := w.run(fmt.Sprintf("NO_COLOR=1 COLUMNS=80 %s -qec '%s' /dev/null", script, command))
	return strings.ReplaceAll(output, "\r\n", "\n")
}

func (w *exampleWorld) shell(script string) *exec.Cmd {
	cmd := exec.CommandContext(w.ctx, "sh", "-c", w.prelude+script)
	cmd.Dir = w.home
	cmd.Env = w.env
	cmd.WaitDelay = scriptTimeout
	return cmd
}

const defaultService = "http://127.0.0.1:7480"

// serve runs a service on free ports until the test ends. It returns the line with the service's
// address; the manual omits the log.
func (w *exampleWorld) serve(command string) string {
	const flags = " --name n1 --api-addr 127.0.0.1:0 --remote-addr 127.0.0.1:0 --gossip-addr 127.0.0.1:0 --egress-allow 127.0.0.1"
	server := &background{cmd: w.shell("exec " + command + flags), log: &bytes.Buffer{}}
	server.cmd.Stderr = server.log
	output, err := server.cmd.StdoutPipe()
	w.must(err)
	w.must(server.cmd.Start())
	w.Cleanup(func() {
		if err := server.stop(); err != nil {
			w.Errorf("%s: %v\n%s", command, err, server.log)
		}
	})
	address, err := bufio.NewReader(output).ReadString('\n')
	w.must(err)
	w.replace(defaultService, strings.TrimSpace(address))
	return w.toShown(address)
}
