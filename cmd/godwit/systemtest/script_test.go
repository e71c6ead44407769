package systemtest

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"golang.org/x/crypto/ssh"

	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/webtest"
)

// journeys are the scripts that run without the tag integration: one for each main command, and two for operators.
var journeys = []string{"get", "put", "sync", "mv", "teams", "transfers"}

// TestScript runs the journeys, with the command as a process. $API is a server with a few nodes and a few transfers
// in all states. $DEAD is an address without a server. $ORIGIN is a web server that has the same
// content (12 MiB, three parts) under every path, and $SHA256 is the digest of that content.
func TestScript(t *testing.T) {
	t.Parallel()
	runScripts(t, testscript.Params{Files: scriptFiles(t, true)}, 12<<20, nil)
}

// TestScriptSuite is like TestScript, for all other scripts.
func TestScriptSuite(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	runScripts(t, testscript.Params{Files: scriptFiles(t, false)}, 12<<20, nil)
}

// scriptFiles returns the paths of the journeys, or of all other scripts.
func scriptFiles(t *testing.T, wantJourneys bool) (paths []string) {
	const dir = "testdata/script"
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		name, isScript := strings.CutSuffix(entry.Name(), ".txtar")
		if isScript && slices.Contains(journeys, name) == wantJourneys {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths
}

// TestScriptS3 adds two real S3 stores. The buckets of the first are folders in $BUCKETS. The
// second is at $OTHER_ENDPOINT, with its buckets in $OTHER_BUCKETS.
func TestScriptS3(t *testing.T) {
	t.Parallel()
	store := s3test.StartVersity(t)
	other := s3test.StartVersity(t)
	store.Bucket(t, "results")
	other.Bucket(t, "results")
	runScripts(t, testscript.Params{Dir: "testdata/s3"}, 32<<20, map[string]string{
		"AWS_ENDPOINT_URL_S3": store.Endpoint, "AWS_REGION": "us-east-1", "BUCKETS": store.Dir,
		"OTHER_ENDPOINT": other.Endpoint, "OTHER_BUCKETS": other.Dir,
		"AWS_ACCESS_KEY_ID": s3test.AccessKey, "AWS_SECRET_ACCESS_KEY": s3test.SecretKey,
	})
}

func runScripts(t *testing.T, scripts testscript.Params, size int64, variables map[string]string) {
	testscript.RunT(adviceChecker{t}, testscript.Params{
		Dir:                 scripts.Dir,
		Files:               scripts.Files,
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Condition:           scriptCondition,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exit": exitStatus, "origin": commandOrigin, "same": sameContent, "serve": serveInBackground, "sink": commandSink, "halt": stopServer, "draining": waitForDrain, "free": freeAddresses, "until": untilPrinted, "mode": fileMode, "age": ageFiles, "manual": runManual,
		},
		Setup: func(env *testscript.Env) error {
			for name, value := range variables {
				env.Setenv(name, value)
			}
			return setUp(env, size)
		},
	})
}

// scriptCondition defines the condition [dbusmock].
func scriptCondition(name string) (bool, error) {
	if name != "dbusmock" {
		return false, fmt.Errorf("unknown condition %q", name)
	}
	return exec.Command("/usr/bin/python3", "-c", "import dbusmock").Run() == nil, nil
}

func setUp(env *testscript.Env, size int64) error {
	env.Vars = cloudtest.Environ(nil, env.Vars...)
	env.Setenv("HOME", filepath.Join(env.WorkDir, "home"))
	env.Setenv("XDG_DATA_HOME", "")
	if err := os.Mkdir(filepath.Join(env.WorkDir, "home"), 0o700); err != nil {
		return err
	}
	// The default, a folder in $WORK, may have too long a path for a socket.
	temporary, err := os.MkdirTemp("", "")
	if err != nil {
		return err
	}
	env.Defer(func() { _ = os.RemoveAll(temporary) })
	env.Setenv("TMPDIR", temporary)
	// No script may ask the NetworkManager of this machine.
	env.Setenv("DBUS_SYSTEM_BUS_ADDRESS", "unix:path="+filepath.Join(temporary, "bus"))
	nodes := newScriptNodes()
	api, stop := scriptAPI(nodes)
	env.Defer(stop)
	env.Values[nodesKey{}] = nodes
	origin, err := webtest.Start(webtest.Options{Seed: 1, Size: size})
	if err != nil {
		return err
	}
	env.Defer(origin.Close)
	env.Values[originKey{}] = origin
	env.Values[heldKey{}] = new(chan struct{})
	env.Values[serversKey{}] = map[string]*background{}
	startSink(env)
	files, err := sftptest.Start(env.WorkDir, nil)
	if err != nil {
		return err
	}
	env.Defer(files.Close)
	env.Setenv("SFTP", files.Addr)
	env.Setenv("SFTP_HOST_KEY", ssh.FingerprintSHA256(files.HostKey))
	env.Setenv("ORIGIN", origin.URL(""))
	env.Setenv("SHA256", origin.SHA256())
	env.Setenv("API", api)
	env.Setenv("DEAD", "http://127.0.0.1:1")
	return nil
}

// scriptTimeout bounds each wait of a script.
const scriptTimeout = time.Minute

type (
	nodesKey   struct{}
	originKey  struct{}
	heldKey    struct{}
	serversKey struct{}
)

// exitStatus runs a program and compares its exit code: exit CODE PROGRAM ARG...
func exitStatus(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exit CODE PROGRAM [ARG...]")
	}
	code := "0"
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		exited, ok := err.(interface{ ExitCode() int })
		if !ok {
			ts.Fatalf("running %s: %v, want an exit code", args[1], err)
		}
		code = strconv.Itoa(exited.ExitCode())
	}
	if code != args[0] {
		ts.Fatalf("exit %s, want %s", code, args[0])
	}
}

// background is a server that was started by serve.
type background struct {
	cmd  *exec.Cmd
	log  *bytes.Buffer
	once sync.Once
	err  error
}

// stop ends the server and returns its error.
func (b *background) stop() error {
	b.once.Do(func() {
		b.err = b.cmd.Process.Signal(syscall.SIGTERM)
		if b.err == nil {
			b.err = b.cmd.Wait()
		}
	})
	return b.err
}

// stopServer stops a server that was started by serve, which must exit without an error: halt
// VARIABLE.
func stopServer(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: halt VARIABLE")
	}
	ts.Check(ts.Value(serversKey{}).(map[string]*background)[args[0]].stop())
}

// runManual runs the first shell script below a heading of the manual, in which distribute sends SIGHUP to a
// server: manual PAGE HEADING VARIABLE.
func runManual(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: manual PAGE HEADING VARIABLE")
	}
	page, err := os.ReadFile(filepath.Join("../../../docs", args[0]))
	ts.Check(err)
	_, section, _ := strings.Cut(string(page), "# "+args[1]+"\n")
	_, script, found := strings.Cut(section, "```sh\n")
	if !found {
		ts.Fatalf("%s has no script below the heading %q", args[0], args[1])
	}
	script, _, _ = strings.Cut(script, "```")
	pid := ts.Value(serversKey{}).(map[string]*background)[args[2]].cmd.Process.Pid
	ts.Check(ts.Exec("sh", "-ec", fmt.Sprintf("distribute() { kill -HUP %d; }\n%s", pid, script)))
}

// commandOrigin sets the behavior of the origin, or waits for the origin:
//
//	origin rate SIZE        bytes per second for each connection
//	origin stall OFFSET     serve all but the part that holds this byte
//	origin release          continue the responses that stall, and stall no more
//	origin reset            forget what was served
//	origin well             no faults from now on
//	origin status N         respond with status N
//	origin served SIZE      wait until SIZE bytes were served
func commandOrigin(ts *testscript.TestScript, neg bool, args []string) {
	origin := ts.Value(originKey{}).(*webtest.Origin)
	held := ts.Value(heldKey{}).(*chan struct{})
	size := func() int64 {
		n, err := config.ParseByteSize(args[1])
		ts.Check(err)
		return int64(n)
	}
	switch {
	case neg || len(args) == 0:
		ts.Fatalf("usage: origin WORD [ARG...]")
	case args[0] == "well":
		origin.Set(func(b *webtest.Behavior) { *b = webtest.Behavior{} })
	case args[0] == "rate":
		origin.Set(func(b *webtest.Behavior) { *b = webtest.Behavior{Rate: size()} })
	case args[0] == "stall":
		*held = make(chan struct{})
		origin.Set(func(b *webtest.Behavior) {
			*b = webtest.Behavior{StallAt: size(), StallTimes: webtest.Always, StallUntil: *held}
		})
	case args[0] == "release":
		close(*held)
	case args[0] == "reset":
		origin.ResetLedger()
	case args[0] == "status":
		origin.Set(func(b *webtest.Behavior) {
			*b = webtest.Behavior{Status: int(size()), StatusTimes: webtest.Always}
		})
	case args[0] == "served":
		ctx, cancel := context.WithTimeout(context.Background(), scriptTimeout)
		defer cancel()
		ts.Check(origin.WaitServed(ctx, size()))
	default:
		ts.Fatalf("origin: %q?", args[0])
	}
}

// sameContent compares files with the origin's content: same FILE...
func sameContent(ts *testscript.TestScript, neg bool, files []string) {
	want := ts.Value(originKey{}).(*webtest.Origin).SHA256()
	for _, file := range files {
		content, err := os.ReadFile(ts.MkAbs(file))
		ts.Check(err)
		if got := fmt.Sprintf("%x", sha256.Sum256(content)); (got == want) == neg {
			ts.Fatalf("%s has %d bytes with SHA-256 %s", file, len(content), got)
		}
	}
}

// serveInBackground runs godwit serve until the script ends, and sets a variable
// to the address it prints: serve VARIABLE ARG...
func serveInBackground(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: serve VARIABLE [ARG...]")
	}
	program, err := exec.LookPath("godwit")
	ts.Check(err)
	cmd := exec.Command(program, append([]string{"serve", "--api-addr", "127.0.0.1:0", "--remote-addr", "127.0.0.1:0", "--gossip-addr", "127.0.0.1:0"}, args[1:]...)...)
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = cloudtest.Environ(os.Environ(), "HOME="+ts.Getenv("HOME"), "XDG_STATE_HOME=")
	var log bytes.Buffer
	cmd.Stderr = &log
	out, err := cmd.StdoutPipe()
	ts.Check(err)
	ts.Check(cmd.Start())
	server := &background{cmd: cmd, log: &log}
	running := ts.Value(serversKey{}).(map[string]*background)
	running[args[0]] = server
	ts.Defer(func() { ts.Logf("serve: %v\n%s", server.stop(), log.String()) })
	address, err := bufio.NewReader(out).ReadString('\n')
	ts.Check(err)
	ts.Setenv(args[0], strings.TrimSpace(address))
}
