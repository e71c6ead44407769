//go:build integration

// Package uitest tests the web page in a real browser, against nodes in separate processes.
//
// The tests compare the page with API responses, so they do not depend on the wording of server messages.
package uitest

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/node/config"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

const (
	// configEnv makes this program run as the node that a file describes.
	configEnv = "GODWIT_UITEST_CONFIG"
	// waitTimeout bounds each wait.
	waitTimeout = time.Minute
	testToken   = "0123456789abcdef-token"
	// nowhere is a server that refuses connections.
	nowhere = "http://127.0.0.1:1/"
)

func TestMain(m *testing.M) {
	if file := os.Getenv(configEnv); file != "" {
		if err := serve(file); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	speedtest.Parallel(4)
	code := m.Run()
	browser.close()
	if shared.server != nil {
		shared.server.kill()
		_ = os.RemoveAll(shared.dir)
	}
	os.Exit(code)
}

func serve(file string) error {
	cfg, err := config.Load(file)
	if err != nil {
		return err
	}
	n, err := node.New(cfg)
	if err != nil {
		return err
	}
	fmt.Println(n.Addr())
	go func() { // the input ends when the tests have crashed
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(1)
	}()
	return n.Run(context.Background())
}

// server is a node in a separate process.
type server struct {
	*client.Client
	url, files  string
	config, log string
	process     *exec.Cmd
}

// shared is the node for all tests that look only at their own records; see [unique].
var shared struct {
	once   sync.Once
	dir    string
	server *server
}

func sharedServer(t *testing.T) *server {
	t.Helper()
	browser.start(t) // skips the test before a node is started in vain
	shared.once.Do(func() {
		dir, err := os.MkdirTemp("", "godwit-uitest-") //nolint:usetesting // the folder outlives the first test
		check(t, err)
		s := configure(t, dir, "n1")
		s.start(t)
		shared.dir = dir
		shared.server = s
	})
	if shared.server == nil {
		t.Fatal("the shared node has not started")
	}
	return shared.server
}

var lastName atomic.Int32

// unique returns a name that no other test uses. No such name is a prefix of another.
func unique(prefix string) string { return fmt.Sprintf("%s-%04d", prefix, lastName.Add(1)) }

// newServer starts a node for one test. The settings are lines of its configuration.
func newServer(t *testing.T, name string, settings ...string) *server {
	t.Helper()
	browser.start(t)
	s := configure(t, t.TempDir(), name, settings...)
	t.Cleanup(s.kill)
	s.start(t)
	return s
}

func configure(t *testing.T, dir, name string, settings ...string) *server {
	t.Helper()
	s := &server{files: filepath.Join(dir, "files"), config: filepath.Join(dir, "config.yaml"), log: filepath.Join(dir, "log")}
	check(t, os.Mkdir(s.files, 0o700))
	lines := append([]string{
		"name: " + name, "data-dir: " + filepath.Join(dir, "data"), "egress-allow: [127.0.0.1/32]",
		"api-addr: " + webtest.FreeAddress(), "remote-addr: 127.0.0.1:0", "gossip-addr: 127.0.0.1:0",
	}, settings...)
	if !strings.Contains(strings.Join(settings, " "), "file-root") {
		lines = append(lines, "file-root: "+s.files)
	}
	check(t, os.WriteFile(s.config, []byte(strings.Join(lines, "\n")), 0o600))
	return s
}

func (s *server) start(t *testing.T) {
	t.Helper()
	logged, err := os.OpenFile(s.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	check(t, err)
	defer func() { _ = logged.Close() }() // the process has its own
	process := exec.Command(os.Args[0])   //nolint:noctx // it ends by kill
	process.Env = cloudtest.Environ(os.Environ(), configEnv+"="+s.config)
	process.Stderr = logged
	out, err := process.StdoutPipe()
	check(t, err)
	_, err = process.StdinPipe() // stays open until Wait
	check(t, err)
	check(t, process.Start())
	s.process = process
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		said, _ := os.ReadFile(s.log)
		t.Fatalf("the node does not start: %v\n%s", err, said)
	}
	s.url = "http://" + strings.TrimSpace(address)
	s.Client, err = client.New(client.Config{Servers: []string{s.url}, Token: testToken, RepeatFor: waitTimeout})
	check(t, err)
}

// kill is kill -9.
func (s *server) kill() {
	if s.process != nil {
		_ = s.process.Process.Kill()
		_ = s.process.Wait()
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// place returns the endpoint for a file below the node's root, or a folder if the name ends in a slash.
func (s *server) place(name string) *pb.Endpoint {
	place := url.URL{Scheme: "file", Path: s.files + "/" + name}
	return &pb.Endpoint{Url: place.String()}
}

// transfer describes a download.
func (s *server) transfer(id, source, name string) *pb.Transfer {
	return &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: source}, Destination: s.place(name), PartSize: 1 << 20, Connections: 1}
}

// download creates and starts a download.
func (s *server) download(t *testing.T, id, source, name string) *pb.Transfer {
	t.Helper()
	created, err := s.Create(t.Context(), s.transfer(id, source, name), true)
	check(t, err)
	return created
}

// idle creates a download without starting it.
func (s *server) idle(t *testing.T, id, name string) {
	t.Helper()
	_, err := s.Create(t.Context(), s.transfer(id, nowhere+id, name), false)
	check(t, err)
}

func (s *server) get(t *testing.T, id string) *pb.Transfer {
	t.Helper()
	got, err := s.Get(t.Context(), id)
	check(t, err)
	return got
}

// write creates files below the node's root. The content of each is its name.
func (s *server) write(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		file := filepath.Join(s.files, name)
		check(t, os.MkdirAll(filepath.Dir(file), 0o700))
		check(t, os.WriteFile(file, []byte(name), 0o600))
	}
}

func (s *server) has(name string) bool {
	_, err := os.Stat(filepath.Join(s.files, name))
	return err == nil
}
