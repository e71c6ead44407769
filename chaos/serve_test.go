//go:build integration

package chaos

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"godwit/chaos/nodes"
	"godwit/client"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// TestStopAndGoOn_Long stops a server in the middle of a transfer. The server exits cleanly, and its
// successor resumes from the safely stored data.
func TestStopAndGoOn_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	o := webtest.New(t, webtest.Options{Size: size, Seed: 8, Behavior: webtest.Behavior{Rate: rate}})
	s := serve(t, nil)
	big := download("big", o.URL("/big"), s.file("big"))
	big.Connections = 2
	s.create(big)
	if err := o.WaitServed(t.Context(), size*3/4); err != nil {
		t.Fatal(err)
	}
	if err := s.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if got := wait(t, s.Process); got.code != 0 {
		t.Fatalf("exit %d\n%s", got.code, got.stderr)
	}
	s.run(client.Config{})
	if last := s.ended("big"); last.GetStatus() != pb.Transfer_COMPLETED {
		t.Fatalf("after the restart the transfer ended as %v, want COMPLETED\n%s", last, s.Stderr())
	}
	matches(t, s.file("big"), o.Content())
	if again := o.BytesServed() - size; again > inFlight {
		t.Errorf("%d bytes were fetched twice, %d are allowed", again, inFlight)
	}
	s.healthy()
}

// TestKillUnderLoad_Long kills a server under fifty transfers, twice. All complete,
// each with its own content.
func TestKillUnderLoad_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	const transfers, each = 50, 4 << 20
	o := webtest.New(t, webtest.Options{Size: each, Seed: 9, Behavior: webtest.Behavior{Rate: 16 << 20}})
	s := serve(t, nil)
	for i := range transfers {
		id := fmt.Sprintf("t%d", i)
		s.create(download(id, o.URL("/"+id), s.file(id)))
	}
	for _, share := range []int64{3, 2} {
		if err := o.WaitServed(t.Context(), transfers*each/share); err != nil {
			t.Fatal(err)
		}
		s.Kill()
		s.run(client.Config{})
	}
	for i := range transfers {
		id := fmt.Sprintf("t%d", i)
		if last := s.ended(id); last.GetStatus() != pb.Transfer_COMPLETED {
			t.Errorf("after two kills %s ended as %v, want COMPLETED", id, last)
		}
		matches(t, s.file(id), o.Content())
	}
	if found := files(t, s.files); len(found) != transfers {
		t.Errorf("left behind: %v", found)
	}
	s.healthy()
}

// TestServeRefuses starts servers that must not run.
func TestServeRefuses(t *testing.T) {
	t.Parallel()
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	running := serve(t, nil)
	folder := t.TempDir()
	write := func(name, text string, mode os.FileMode) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
		return path
	}
	token := write("token", canary+canary+canary, 0o600)
	for _, c := range []struct {
		name string
		args []string
		want string
	}{
		{"reachable without anything", []string{"--api-addr", "0.0.0.0:0"}, "api-addr"},
		{"reachable with a token only", []string{"--api-addr", "0.0.0.0:0", "--api-token-file", token}, "tls"},
		{"token that others can read", []string{"--api-token-file", write("open", canary, 0o644)}, "api-token-file"},
		{"short token", []string{"--api-token-file", write("short", "x", 0o600)}, "api-token-file"},
		{"port that is taken", []string{"--api-addr", taken.Addr().String()}, "api-addr"},
		{"data folder in use", []string{"--data-dir", running.data}, "another process"},
		{"root that is missing", []string{"--file-root", filepath.Join(folder, "none")}, "file-root"},
		{"empty root", []string{"--file-root", ""}, "file-root"},
		{"root that is a file", []string{"--file-root", token}, "file-root"},
		{"egress that is no network", []string{"--egress-allow", "everywhere"}, "egress-allow"},
		{"short secrets key", []string{"--secrets-key-file", write("key", canary, 0o600)}, "secrets-key-file"},
		{"unknown flag", []string{"--force"}, "--force"},
		{"unknown key", []string{"--config", write("c.yaml", "force: "+canary+"\n", 0o600)}, "force"},
		{"wrong type", []string{"--config", write("d.yaml", "slots: "+canary+"\n", 0o600)}, "slots"},
		{"state that is no URL", []string{"--state-store", "/tmp/" + canary}, "state-store"},
	} {
		t.Run(c.name, func(t *testing.T) {
			args := append([]string{"serve", "--api-addr", "127.0.0.1:0", "--remote-addr", "127.0.0.1:0", "--gossip-addr", "127.0.0.1:0", "--data-dir", t.TempDir()}, c.args...)
			got := godwit(t, environment(t), args...)
			if got.code == 0 || !strings.Contains(got.stderr, c.want) {
				t.Errorf("exit %d: %s", got.code, got.stderr)
			}
			quiet(t, got.stderr+got.stdout)
		})
	}
	running.healthy()
}

// TestDeadStore_Long submits to an S3 endpoint without a listener.
func TestDeadStore_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	endpoint := "http://" + gone.Addr().String()
	if err := gone.Close(); err != nil {
		t.Fatal(err)
	}
	env := []string{"AWS_ACCESS_KEY_ID=" + canary, "AWS_SECRET_ACCESS_KEY=" + canary, "AWS_ENDPOINT_URL=" + endpoint}
	o := webtest.New(t, webtest.Options{Size: 1000})
	s := serve(t, env)
	_, err = s.Create(t.Context(), &pb.Transfer{
		Id: "dead", Source: &pb.Endpoint{Url: o.URL("/f")},
		Destination: &pb.Endpoint{Url: "s3://bucket/f"},
	}, true)
	if refused, ok := errors.AsType[*client.Error](err); !ok || refused.Code != "store.unavailable" || !refused.Retryable {
		t.Errorf("Create with a dead store: %v, want a retryable store.unavailable", err)
	}
	if left := records(t, s.data); len(left) > 0 {
		t.Errorf("recorded: %v", left)
	}
	waiting := start(t, environment(t, env...), "serve", "--data-dir", t.TempDir(), "--api-addr", "127.0.0.1:0", "--remote-addr", "127.0.0.1:0", "--gossip-addr", "127.0.0.1:0",
		"--state-store", "s3://bucket/state?endpoint="+endpoint)
	if err := errors.Join(waiting.AwaitStderr(t.Context(), "waiting for the state store"), waiting.Signal(os.Interrupt)); err != nil {
		t.Fatal(err)
	}
	got := wait(t, waiting)
	if got.code != 0 {
		t.Errorf("exit %d: %s", got.code, got.stderr)
	}
	quiet(t, got.stderr+s.Stderr())
	s.healthy()
}

// TestCarelessUmask runs a server and a command with umask 0. Other users must be able neither to
// read their private files nor to write their results.
func TestCarelessUmask(t *testing.T) {
	t.Parallel()
	o := webtest.New(t, webtest.Options{Size: contentSize, Seed: 17, Behavior: webtest.Behavior{Rate: 16 << 20}})
	home := t.TempDir()
	careless := func(args ...string) *nodes.Process {
		p, err := nodes.Start("/bin/sh", append([]string{"-c", `umask 000; exec "$@"`, "sh", binary(t)}, args...), environment(t))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Kill)
		return p
	}
	roots := map[string]string{"server": filepath.Join(home, "server"), "own": filepath.Join(home, "own")}
	results := filepath.Join(home, "results")
	if err := os.Mkdir(results, 0o700); err != nil {
		t.Fatal(err)
	}
	p := careless("serve", "--data-dir", roots["server"], "--file-root", results, "--api-addr", "127.0.0.1:0",
		"--remote-addr", "127.0.0.1:0", "--gossip-addr", "127.0.0.1:0", "--egress-allow", "127.0.0.0/8")
	if err := p.AwaitStderr(t.Context(), `"node is ready"`); err != nil {
		t.Fatal(err)
	}
	for way, args := range map[string][]string{"server": {"--server", strings.TrimSpace(p.Stdout())}, "own": {"--data-dir", roots["own"]}} {
		o.ResetLedger()
		get := careless(append([]string{"get", o.URL("/" + way), filepath.Join(results, way, "f"), "--no-progress"}, args...)...)
		if err := o.WaitServed(t.Context(), contentSize/2); err != nil {
			t.Fatal(err)
		}
		// The socket and the partial file exist only while the process runs.
		closedToOthers(t, roots[way], 0o077)
		closedToOthers(t, filepath.Join(results, way), 0o002)
		if got := wait(t, get); got.code != 0 {
			t.Fatalf("exit %d: %s", got.code, got.stderr)
		}
		closedToOthers(t, roots[way], 0o077)
		closedToOthers(t, filepath.Join(results, way), 0o002)
	}
}

// closedToOthers fails for each file below a folder that has one of the bits.
func closedToOthers(t *testing.T, root string, bits os.FileMode) {
	t.Helper()
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if os.IsNotExist(err) {
			return nil // published or removed meanwhile
		}
		info, err := os.Lstat(path)
		if os.IsNotExist(err) {
			return nil
		}
		if err == nil && info.Mode().Perm()&bits != 0 {
			t.Errorf("%s has mode %v", path, info.Mode())
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
