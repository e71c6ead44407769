package chaos

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/encoding/protojson"

	"godwit/chaos/nodes"
	"godwit/internal/cloudtest"
	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
)

// laptop is the machine of one person without a service: a home folder, and a web server that it downloads from.
type laptop struct {
	t *testing.T
	*heldOrigin
	// home is also the current folder of all commands. data is the default data folder.
	home, data string
	// env is the environment of a new login.
	env []string
}

// newLaptop also marks the test as parallel.
func newLaptop(t *testing.T) *laptop {
	t.Helper()
	program := binary(t)
	t.Parallel()
	l := &laptop{t: t, home: t.TempDir(), heldOrigin: startHeldOrigin(t)}
	l.data = l.path(".local/share/godwit")
	l.env = cloudtest.Environ(nil, "HOME="+l.home, "TMPDIR="+speedtest.MemoryDir(t), "URL="+l.URL,
		"XDG_DATA_HOME=", "XDG_SESSION_ID=", "DISPLAY=", "WAYLAND_DISPLAY=", "SSH_AUTH_SOCK=",
		"PATH="+l.path("bin")+":"+filepath.Dir(program)+":"+os.Getenv("PATH"))
	t.Cleanup(func() {
		l.crash()
		if t.Failed() {
			log, _ := os.ReadFile(filepath.Join(l.data, "background/log"))
			t.Logf("the log of the background work:\n%s", log)
		}
	})
	return l
}

func (l *laptop) path(name string) string { return filepath.Join(l.home, name) }

// start begins a shell command in the home folder. A script that begins with exec gets the signals of the process.
func (l *laptop) start(script string) *nodes.Process {
	l.t.Helper()
	p, err := nodes.Start("/bin/sh", []string{"-ec", "cd; " + script}, l.env)
	if err != nil {
		l.t.Fatal(err)
	}
	l.t.Cleanup(p.Kill)
	return p
}

// exits runs a shell command, checks its exit code, and returns all that it has printed.
func (l *laptop) exits(code int, script string) string {
	l.t.Helper()
	r := wait(l.t, l.start(script))
	if r.code != code {
		l.t.Fatalf("%s\nhas exited with %d, want %d:\n%s%s", script, r.code, code, r.stdout, r.stderr)
	}
	return r.stdout + r.stderr
}

func (l *laptop) run(script string) string {
	l.t.Helper()
	return l.exits(0, script)
}

// says checks that the output of a command has some texts.
func (l *laptop) says(output string, texts ...string) {
	l.t.Helper()
	for _, text := range texts {
		if !strings.Contains(output, text) {
			l.t.Errorf("the output lacks %q:\n%s", text, output)
		}
	}
}

// runOnTerminal runs a shell command on a terminal of its own, and then closes that terminal, as a user closes a window.
func (l *laptop) runOnTerminal(script string) {
	l.t.Helper()
	window, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		speedtest.Missing(l.t, err)
	}
	defer window.Close()
	number, err := unix.IoctlGetInt(int(window.Fd()), unix.TIOCGPTN)
	l.check(errors.Join(err, unix.IoctlSetPointerInt(int(window.Fd()), unix.TIOCSPTLCK, 0)))
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	l.check(err)
	shell := exec.CommandContext(l.t.Context(), "/bin/sh", "-ec", "cd; "+script+"; echo PROMPT; read -r line")
	shell.Env = l.env
	shell.Stdin = terminal
	shell.Stdout = terminal
	shell.Stderr = terminal
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	l.check(errors.Join(shell.Start(), terminal.Close()))
	var shown bytes.Buffer
	for !strings.Contains(shown.String(), "PROMPT") {
		if _, err := io.CopyN(&shown, window, 1); err != nil {
			l.t.Fatalf("%s\nhas failed:\n%s", script, &shown)
		}
	}
	window.Close()
	shell.Wait() // it dies of SIGHUP
}

// needNamespaces skips a test if the user may not create namespaces, as in many containers.
func (l *laptop) needNamespaces() {
	l.t.Helper()
	if r := wait(l.t, l.start("unshare --map-root-user --net --pid --fork --mount mount -t tmpfs none ~")); r.code != 0 {
		l.t.Skip("namespaces are not allowed: " + r.stderr)
	}
}

func (l *laptop) check(err error) {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
}

// until waits for a condition that another process brings about.
func (l *laptop) until(what string, met func() bool) {
	l.t.Helper()
	ctx, cancel := context.WithTimeout(l.t.Context(), waitTimeout)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for !met() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			l.t.Fatalf("waited in vain until %s; the status is:\n%s", what, l.run("godwit status"))
		}
	}
}

// keepers returns the background processes of this laptop's data folder.
func (l *laptop) keepers() (pids []int) {
	processes, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range processes {
		if words, _ := os.ReadFile(path); bytes.HasSuffix(words, []byte("\x00--keeper\x00--data-dir\x00"+l.data+"\x00")) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			pids = append(pids, pid)
		}
	}
	return pids
}

func (l *laptop) wantKeepers(want int) {
	l.t.Helper()
	if got := l.keepers(); len(got) != want {
		l.t.Fatalf("%d background processes run, want %d", len(got), want)
	}
}

func (l *laptop) signalKeepers(sig syscall.Signal) {
	for _, pid := range l.keepers() {
		syscall.Kill(pid, sig)
	}
}

// crash kills the background processes, as a loss of power does, and waits until they have released their locks.
func (l *laptop) crash() {
	for _, pid := range l.keepers() {
		if process, err := unix.PidfdOpen(pid, 0); err == nil {
			syscall.Kill(pid, syscall.SIGKILL)
			for exited := 0; exited < 1; { // a signal interrupts the call
				exited, _ = unix.Poll([]unix.PollFd{{Fd: int32(process), Events: unix.POLLIN}}, -1)
			}
			unix.Close(process)
		}
	}
}

// awaitQuiet waits until no background process is left.
func (l *laptop) awaitQuiet() {
	l.t.Helper()
	l.until("the background processes have exited", func() bool { return len(l.keepers()) == 0 })
}

func (l *laptop) transfer(id string) *pb.Transfer {
	l.t.Helper()
	state := &pb.Transfer{}
	l.check(protojson.Unmarshal([]byte(l.run("godwit transfer show -o json "+id)), state))
	return state
}

func (l *laptop) wantStatus(id string, want pb.Transfer_Status) {
	l.t.Helper()
	if got := l.transfer(id); got.GetStatus() != want {
		l.t.Fatalf("%s is %s, want %s: %v", id, got.GetStatus(), want, got)
	}
}

// awaitHeld waits until a download has reached the point at which the origin holds it.
func (l *laptop) awaitHeld(name string) {
	l.t.Helper()
	l.until(name+" is under way", func() bool { return l.file(name).holding.Load() > 0 })
}

// has checks that files have the content that the origin serves under their names.
func (l *laptop) has(names ...string) {
	l.t.Helper()
	for _, name := range names {
		if got, err := os.ReadFile(l.path(name)); sha256.Sum256(got) != sha256.Sum256(heldContent(filepath.Base(name))) {
			l.t.Errorf("%s has %d bytes with the wrong SHA-256 (%v)", name, len(got), err)
		}
	}
}

func (l *laptop) lacks(names ...string) {
	l.t.Helper()
	for _, name := range names {
		if l.exists(name) {
			l.t.Errorf("%s exists, but should not", name)
		}
	}
}

func (l *laptop) exists(name string) bool {
	_, err := os.Stat(l.path(name))
	return err == nil
}

func (l *laptop) reads(name, want string) {
	l.t.Helper()
	if got, err := os.ReadFile(l.path(name)); string(got) != want {
		l.t.Errorf("%s has %q (%v), want %q", name, got, err, want)
	}
}

// write creates files with the content that [laptop.has] expects.
func (l *laptop) write(names ...string) {
	l.t.Helper()
	for _, name := range names {
		l.writeText(name, string(heldContent(filepath.Base(name))))
	}
}

func (l *laptop) writeText(name, text string) {
	l.t.Helper()
	l.check(os.MkdirAll(filepath.Dir(l.path(name)), 0o700))
	l.check(os.WriteFile(l.path(name), []byte(text), 0o700))
}

// heldOrigin serves a file under every name, and accepts uploads. It holds back the second half of each file, and the
// response to an upload, until it is released. Words in a name change that:
//
//	free      is never held
//	big       has several parts
//	stream    is served without ranges
//	missing   is not found
type heldOrigin struct {
	*httptest.Server
	released chan struct{}
	release  func()
	files    sync.Map
}

// heldFile counts what has happened to one file.
type heldFile struct {
	once    sync.Once
	content []byte
	// checks counts the HEAD requests among requests. beginnings counts how often the first byte was sent.
	requests, checks, holding, beginnings atomic.Int64
	uploaded                              atomic.Pointer[[]byte]
}

func startHeldOrigin(t *testing.T) *heldOrigin {
	o := &heldOrigin{released: make(chan struct{})}
	o.release = sync.OnceFunc(func() { close(o.released) })
	o.Server = httptest.NewServer(o)
	t.Cleanup(func() {
		o.release()
		o.Close()
	})
	return o
}

func (o *heldOrigin) file(name string) *heldFile {
	f, _ := o.files.LoadOrStore(name, &heldFile{})
	return f.(*heldFile)
}

func heldContent(name string) []byte {
	content := make([]byte, 64<<10)
	if strings.Contains(name, "big") {
		content = make([]byte, 24<<20)
	}
	rand.NewChaCha8(sha256.Sum256([]byte(name))).Read(content)
	return content
}

func (o *heldOrigin) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := filepath.Base(r.URL.Path)
	f := o.file(name)
	f.requests.Add(1)
	if r.Method == http.MethodHead {
		f.checks.Add(1)
	}
	hold := func() error {
		if strings.Contains(name, "free") {
			return nil
		}
		f.holding.Add(1)
		defer f.holding.Add(-1)
		select {
		case <-o.released:
		case <-r.Context().Done():
		}
		return r.Context().Err()
	}
	switch {
	case r.Method == http.MethodPut:
		if body, err := io.ReadAll(r.Body); err == nil && hold() == nil {
			f.uploaded.Store(&body)
		}
		return
	case strings.Contains(name, "missing"):
		http.NotFound(w, r)
		return
	case strings.Contains(name, "stream"):
		r.Header.Del("Range")
	default:
		w.Header().Set("ETag", `"1"`)
	}
	f.once.Do(func() { f.content = heldContent(name) })
	content := f.content
	read := func(p []byte, offset int64) (int, error) {
		if offset >= int64(len(content)/2) {
			http.NewResponseController(w).Flush()
			if err := hold(); err != nil {
				return 0, err
			}
		}
		if offset == 0 {
			f.beginnings.Add(1)
		}
		return copy(p, content[offset:]), nil
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", time.Time{}, io.NewSectionReader(readAtFunc(read), 0, int64(len(content))))
}

type readAtFunc func(p []byte, offset int64) (int, error)

func (f readAtFunc) ReadAt(p []byte, offset int64) (int, error) { return f(p, offset) }

// numbered returns names such as prefix0 and prefix1.
func numbered(prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint(prefix, i))
	}
	return names
}
