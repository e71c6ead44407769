//go:build integration

package chaos

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"godwit/chaos/nodes"
	"godwit/internal/faulttest"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/sftp/sftptest"
)

// The tests of this file kill, stop and replace the processes that do background work.

// startBig sends a download to the background, and waits until its first parts are on disk.
func (l *laptop) startBig() {
	l.t.Helper()
	l.run("godwit get --detach --id big $URL/big")
	l.until("the first half has arrived", func() bool { return l.transfer("big").GetProgress().GetBytesDone() >= 8<<20 })
	l.run("godwit transfer pause big; godwit transfer resume --detach big") // a pause records the progress
	l.awaitHeld("big")
}

// hasResumedBig checks that the download of startBig has completed without starting over.
func (l *laptop) hasResumedBig() {
	l.t.Helper()
	l.has("big")
	if n := l.file("big").beginnings.Load(); n != 1 {
		l.t.Errorf("the beginning of the file was fetched %d times, want once", n)
	}
}

func TestNextCommandRevivesAfterACrash(t *testing.T) {
	l := newLaptop(t)
	l.startBig()
	l.crash()
	l.says(l.run("godwit status"), "interrupted while running in the background", "godwit background --detach")
	l.run("godwit transfer ls")
	l.wantKeepers(0)
	l.release()
	l.says(l.run("godwit get $URL/free"), "Resuming interrupted jobs")
	l.awaitQuiet()
	l.hasResumedBig()
}

func TestLoginResumesOnlyBackgroundWork(t *testing.T) {
	l := newLaptop(t)
	l.write("tree/big")
	l.run("godwit get --detach $URL/paused; godwit sync create p tree/ paused-tree/ --limit-rate 100K; godwit sync run p --detach")
	l.run("godwit transfer pause paused; godwit sync pause p")
	l.awaitQuiet()

	l.run("godwit get --detach $URL/detached; godwit get --detach $URL/paused-later")
	foreground := l.start("exec godwit get $URL/foreground")
	l.awaitHeld("foreground")
	l.check(foreground.Signal(syscall.SIGSTOP)) // so that it does not take over
	l.crash()
	foreground.Kill()
	l.run("godwit transfer pause paused-later")
	l.release()
	l.run("godwit background")
	l.wantKeepers(0)
	l.has("detached")
	l.lacks("paused", "paused-later", "foreground", "paused-tree/big")

	l.run("godwit transfer resume --detach paused")
	l.awaitQuiet()
	l.has("paused")
}

func TestTerminatedKeeperStaysStopped(t *testing.T) {
	l := newLaptop(t)
	l.run("godwit get --detach $URL/a; godwit get --detach $URL/interrupted")
	l.awaitHeld("a")
	l.signalKeepers(syscall.SIGTERM)
	l.awaitQuiet()
	l.until("no request is left", func() bool { return l.file("interrupted").holding.Load() == 0 })
	resumed := l.start("exec godwit get $URL/interrupted")
	l.awaitHeld("interrupted")
	l.check(resumed.Signal(syscall.SIGINT))
	wait(t, resumed)
	l.release()
	l.run("godwit get $URL/free")
	l.wantKeepers(0)
	l.says(l.run("godwit status"), "godwit background")
	l.run("godwit background")
	l.has("a")
	l.lacks("interrupted")
}

func TestBackgroundWithDetachReturns(t *testing.T) {
	l := newLaptop(t)
	l.run("godwit get --detach $URL/a")
	l.awaitHeld("a")
	l.signalKeepers(syscall.SIGTERM)
	l.awaitQuiet()
	l.runOnTerminal("godwit background --detach")
	l.wantKeepers(1)
	l.release()
	l.awaitQuiet()
	l.has("a")
}

// heldStore returns a store with the object bucket/NAME, whose downloads wait until the laptop's origin is released.
// They fail unless they are signed with the key NAME.
func (l *laptop) heldStore(names ...string) *s3test.Fake {
	store := s3test.NewFake(l.t)
	for _, name := range names {
		putObject(l.t, store, "bucket/"+name, heldContent(name))
	}
	store.SetFaults(func(c s3test.Call) s3test.Fault {
		switch name := strings.TrimPrefix(c.Name, "bucket/"); {
		case !strings.Contains(c.Header.Get("Authorization"), "Credential="+name):
			return s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
		case c.Op == "GetObject" && l.file(name).requests.Add(1) > 1: // the first request is that of the command
			l.file(name).holding.Add(1)
			return s3test.Fault{Wait: l.released}
		}
		return s3test.Fault{}
	})
	l.env = append(l.env, "AWS_ENDPOINT_URL="+store.Endpoint, "AWS_REGION=us-east-1", "AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=")
	return store
}

func TestProfilesAndUmasksStayApart(t *testing.T) {
	l := newLaptop(t)
	l.heldStore("work", "private")
	l.writeText(".aws/credentials", "[w]\naws_access_key_id=work\naws_secret_access_key=s\n[p]\naws_access_key_id=private\naws_secret_access_key=s\n")
	l.run("umask 022; AWS_PROFILE=w godwit get --detach s3://bucket/work")
	l.run("umask 077; AWS_PROFILE=p godwit get --detach s3://bucket/private")
	l.awaitHeld("work")
	l.awaitHeld("private")
	l.crash()
	l.release()
	l.run("umask 002; AWS_PROFILE=other godwit background")
	l.has("work", "private")
	if modes := l.run("stat -c %a work private"); modes != "644\n600\n" {
		t.Errorf("the modes of the files are %q, want 644 and 600", modes)
	}
}

func TestWorkWaitsForItsKeys(t *testing.T) {
	l := newLaptop(t)
	l.heldStore("object")
	const keys = "AWS_ACCESS_KEY_ID=object AWS_SECRET_ACCESS_KEY=" + canary
	l.says(l.run(keys+" godwit get --detach --then 'echo $GODWIT_STATUS >>ended' s3://bucket/object"), "does not store AWS_ACCESS_KEY_ID")
	l.awaitHeld("object")
	l.crash()
	l.release()
	l.says(l.run("godwit background"), "waiting for credentials")
	l.run("AWS_ACCESS_KEY_ID=other AWS_SECRET_ACCESS_KEY=other godwit get $URL/free")
	l.wantKeepers(0)
	l.wantStatus("object", pb.Transfer_PAUSED)
	l.says(l.run("godwit status"), "waiting for credentials", "AWS_SECRET_ACCESS_KEY", "godwit transfer resume", "--detach")
	for _, name := range files(t, l.home) {
		if text, _ := os.ReadFile(name); bytes.Contains(text, []byte(canary)) {
			t.Errorf("%s contains the secret key", name)
		}
	}
	l.run(keys + "-renewed godwit transfer resume --detach object")
	l.awaitQuiet()
	l.has("object")
	l.reads("ended", "COMPLETED\n")
}

func TestCookiesSurviveACrash(t *testing.T) {
	l := newLaptop(t)
	// The portal redirects to its other name, which serves each file only with a cookie of its own.
	portal := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, port, _ := net.SplitHostPort(r.Host)
		switch {
		case host != "localhost":
			http.Redirect(w, r, "http://localhost:"+port+r.URL.Path, http.StatusFound)
		case r.Header.Get("Cookie") != "session="+canary+filepath.Base(r.URL.Path):
			w.WriteHeader(http.StatusForbidden)
		default:
			l.ServeHTTP(w, r)
		}
	}))
	defer portal.Close()
	defer l.release()
	for _, name := range []string{"a", "b"} {
		l.writeText("jar", "localhost\tFALSE\t/\tFALSE\t0\tsession\t"+canary+name+"\n")
		l.run("godwit get --detach --load-cookies jar " + portal.URL + "/" + name + "; rm jar")
		l.awaitHeld(name)
	}
	l.crash()
	for _, name := range files(t, l.home) {
		if text, _ := os.ReadFile(name); bytes.Contains(text, []byte(canary)) {
			t.Errorf("%s contains a cookie", name)
		}
	}
	l.release()
	l.run("godwit background")
	l.has("a", "b")
}

// startAgent runs an ssh agent with one key, and returns its socket.
func startAgent(t *testing.T, key ed25519.PrivateKey) string {
	t.Helper()
	keyring := agent.NewKeyring()
	socket := filepath.Join(speedtest.MemoryDir(t), "agent")
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", socket)
	if err := errors.Join(err, keyring.Add(agent.AddedKey{PrivateKey: key})); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go agent.ServeAgent(keyring, conn)
		}
	}()
	return socket
}

func TestWorkWaitsForItsAgent(t *testing.T) {
	l := newLaptop(t)
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public, err := ssh.NewPublicKey(key.Public())
	l.check(err)
	l.write("served/a", "served/b")
	server := sftptest.New(t, l.path("served"), public)
	server.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "read" {
			faulttest.Hit(t)
			l.file("a").holding.Add(1)
			<-l.released
		}
		serve()
		return sftptest.OK
	})
	defer l.release()
	l.writeText(".ssh/known_hosts", server.KnownHost())
	source := "sftp://" + sftptest.User + "@" + server.Addr + l.path("served") + "/"
	forwarded := startAgent(t, key)
	l.run(fmt.Sprintf("SSH_AUTH_SOCK=%s godwit sync --detach %s mirror/ --then 'echo $GODWIT_STATUS >>ended'", forwarded, source))
	l.awaitHeld("a")
	l.check(os.Remove(forwarded)) // the user logs out
	server.Cut()
	l.release()
	l.awaitQuiet()
	l.says(l.run("godwit background"), "ssh agent")
	l.says(l.run("godwit status"), "waiting for credentials", "--detach")
	l.lacks("mirror/a")
	l.run("SSH_AUTH_SOCK=" + startAgent(t, key) + " godwit background")
	l.has("mirror/a", "mirror/b")
	l.reads("ended", "COMPLETED\n")
}

func TestDetachReportsASuspendedWorker(t *testing.T) {
	l := newLaptop(t)
	l.run("godwit get --detach $URL/a")
	l.awaitHeld("a")
	l.signalKeepers(syscall.SIGSTOP)
	second := l.start("exec godwit get --detach $URL/free")
	err := second.AwaitStderr(afterBuild(t, waitTimeout), "waiting for the background process")
	l.signalKeepers(syscall.SIGCONT)
	l.check(err)
	l.release()
	if got := wait(t, second); got.code != 0 {
		t.Errorf("got exit code %d: %s", got.code, got.stderr)
	}
	l.awaitQuiet()
}

func TestSleepAndAnotherNetwork(t *testing.T) {
	l := newLaptop(t)
	l.startBig()
	l.signalKeepers(syscall.SIGSTOP)
	<-time.After(time.Duration(speedtest.Cases(t, 1, 1, 120)) * time.Second) // the long form outlasts all leases and timeouts
	l.CloseClientConnections()
	l.release()
	l.signalKeepers(syscall.SIGCONT)
	l.awaitQuiet()
	l.hasResumedBig()
}

// TestSyncWaitsForANetwork begins in a namespace without a route. The server appears there later.
func TestSyncWaitsForANetwork(t *testing.T) {
	speedtest.Program(t, "unshare")
	speedtest.Program(t, "ip")
	speedtest.Program(t, "busybox")
	l := newLaptop(t)
	l.needNamespaces()
	l.write("served/a")
	l.writeText("served/index.html", `<html><title>Index of /</title><h1>Index of /</h1><a href="a">a</a></html>`)
	l.writeText("offline", `
		godwit sync http://192.0.2.1/ mirror/ --retries 0 --detach --then 'echo $GODWIT_STATUS >>ended' >name
		godwit sync watch $(cat name) && exit 1
		ip link set lo up
		ip address add 192.0.2.1/32 dev lo
		busybox httpd -f -p 192.0.2.1:80 -h served &
		trap "kill $!" EXIT
		godwit background`)
	l.says(l.run("unshare --map-root-user --net sh -e offline"), "net.offline")
	l.awaitQuiet()
	l.has("mirror/a")
	l.reads("ended", "COMPLETED\n")
}

// TestOnlyAMachineWithoutANetworkWaits runs in a namespace whose links lead nowhere.
func TestOnlyAMachineWithoutANetworkWaits(t *testing.T) {
	speedtest.Program(t, "unshare")
	speedtest.Program(t, "ip")
	const (
		gateway4 = "ip route add default via 192.0.2.1;"
		gateway6 = "ip route add default via 2001:db8::1;"
	)
	for name, c := range map[string]struct{ setup, host, want string }{
		"only a bridge":      {"", "198.51.100.7", "net.offline"},
		"cable is unplugged": {gateway4 + "ip link set peer down;", "198.51.100.7", "net.offline"},
		"host is off":        {gateway4, "192.0.2.7", "net.connect"},
		"only IPv6":          {gateway6, "198.51.100.7", "no IPv4 route"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			l.needNamespaces()
			// Unlike get, a sync reports the error instead of waiting for a network.
			l.writeText("script", `
				ip link set lo up
				ip link add eth0 type veth peer name peer
				ip link set eth0 up
				ip link set peer up
				ip address add 192.0.2.2/24 dev eth0
				ip address add 2001:db8::2/64 dev eth0 nodad
				`+c.setup+`
				! godwit sync http://`+c.host+`/ mirror/ --retries 0 2>&1`)
			l.says(l.run("unshare --map-root-user --net sh -e script"), c.want)
		})
	}
}

func TestUpgradeDuringATransfer(t *testing.T) {
	l := newLaptop(t)
	install := "mkdir -p bin; cp " + binary(t) + " new; mv new bin/godwit; "
	l.run(install + "godwit get --detach $URL/stream-old ./stream-old")
	l.awaitHeld("stream-old")
	l.run(install + "godwit get --detach $URL/stream-new ./stream-new")
	l.awaitHeld("stream-new")
	l.wantKeepers(2)
	l.release()
	l.awaitQuiet()
	l.has("stream-old", "stream-new")
	if n := l.file("stream-old").requests.Load() + l.file("stream-new").requests.Load(); n != 2 {
		t.Errorf("the two files took %d requests, want 2", n)
	}
}

func TestBackgroundBesideTheLastRelease_Long(t *testing.T) {
	speedtest.Long(t)
	l := newLaptop(t)
	old, err := nodes.BuildCommit(t.Context(), t.TempDir(), nodes.LastRelease)
	if errors.Is(err, nodes.ErrNoHistory) {
		t.Skip(err)
	}
	l.check(err)
	host := l.start("exec " + old + " get $URL/old")
	l.awaitHeld("old")
	l.says(l.exits(5, "godwit get $URL/old"), "node.outdated")
	l.run("godwit get $URL/free")
	if n := l.file("old").holding.Load(); n != 1 {
		t.Errorf("the job of the last release runs %d times, want once", n)
	}
	l.says(l.run("godwit status"), "Running")
	host.Kill()
	wait(t, host)
	l.run("godwit get --detach $URL/new")
	l.awaitHeld("new")
	guest := l.start("exec " + old + " get $URL/old")
	l.release()
	if r := wait(t, guest); r.code != 0 {
		t.Errorf("the last release has exited with %d: %s", r.code, r.stderr)
	}
	l.awaitQuiet()
	l.has("old", "new")
}

func TestUpgradeAfterACrash_Long(t *testing.T) {
	speedtest.Long(t)
	l := newLaptop(t)
	old, err := nodes.BuildCommit(t.Context(), t.TempDir(), nodes.LastRelease)
	if errors.Is(err, nodes.ErrNoHistory) {
		t.Skip(err)
	}
	l.check(err)
	l.run(old + " get --detach --then 'echo $GODWIT_STATUS >>ended' $URL/old")
	l.awaitHeld("old")
	l.run("godwit get --detach $URL/new")
	l.awaitHeld("new")
	l.wantKeepers(2)
	l.crash()
	l.release()
	l.run("godwit background")
	l.has("old", "new")
	l.reads("ended", "COMPLETED\n")
}

func TestSuspendedCommandBlocksOnlyItsOwnJob(t *testing.T) {
	l := newLaptop(t)
	// With so long a path, the socket is in the temporary folder.
	l.env = append(l.env, "GODWIT_DATA_DIR="+l.path(strings.Repeat("long/", 25)))
	host := l.start("exec godwit get $URL/a")
	l.awaitHeld("a")
	l.says(l.run("TMPDIR="+speedtest.MemoryDir(t)+" godwit status"), "Running")

	l.check(host.Signal(syscall.SIGSTOP))
	l.says(l.run("godwit status"), "Running")
	l.run("godwit get $URL/free; godwit get --detach $URL/free2")
	same := l.start("exec godwit get $URL/a")
	l.check(same.AwaitStderr(afterBuild(t, waitTimeout), "kill -CONT"))
	l.check(host.Signal(syscall.SIGCONT))
	l.release()
	first := wait(t, host)
	second := wait(t, same)
	if first.code != 0 || second.code != 0 {
		t.Errorf("the commands exited with %d and %d: %s%s", first.code, second.code, first.stderr, second.stderr)
	}
	l.awaitQuiet()
	l.has("a", "free", "free2")
}

func TestResumeStaysBesideAnotherCommand(t *testing.T) {
	l := newLaptop(t)
	l.exits(10, "godwit get $URL/a --id a --timeout 1s")
	host := l.start("exec godwit get $URL/b")
	l.awaitHeld("b")
	resume := l.start("exec godwit transfer resume a")
	l.awaitHeld("a")
	l.check(host.Signal(syscall.SIGINT))
	wait(t, host)
	l.release()
	if r := wait(t, resume); r.code != 0 {
		t.Errorf("transfer resume has exited with %d: %s", r.code, r.stderr)
	}
	l.has("a")
}

// TestKillKeepers kills the background process again and again, while commands give it work.
func TestKillKeepers(t *testing.T) {
	l := newLaptop(t)
	kills := speedtest.Cases(t, 5, 5, 20)
	names := numbered("free", 10*kills)
	tree := numbered("tree/f", 10*kills)
	l.write(tree...)
	l.run("mkdir ended; godwit sync --detach tree/ mirror/ --limit-rate 500K --then 'echo $GODWIT_STATUS >>ended/sync'")
	submitter := l.start("for name in " + strings.Join(names, " ") + `; do
		godwit get --detach --limit-rate 40K --then "echo \$GODWIT_STATUS >>ended/$name" $URL/$name; touch submitted-$name; done`)
	random := rand.New(rand.NewPCG(seedtest.Seed(), 0))
	for i := range kills {
		last := "submitted-" + names[10*i+random.IntN(9)]
		l.until(last+" exists", func() bool { return l.exists(last) })
		l.crash()
	}
	if r := wait(t, submitter); r.code != 0 {
		t.Fatalf("the submissions have ended with %d:\n%s", r.code, r.stderr)
	}
	l.run("godwit background")
	l.awaitQuiet()
	l.has(names...)
	for _, name := range tree {
		l.has("mirror/" + filepath.Base(name))
	}
	for _, name := range append(names, "sync") {
		l.reads("ended/"+name, "COMPLETED\n")
	}
}
