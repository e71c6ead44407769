//go:build integration

package chaos

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

// TestRandomCommands runs 20 commands at once, on two data folders and shared destinations, while some are killed or
// suspended and sources change. No file may be wrong or left over, no POST may be repeated, and a command that is
// left alone must succeed.
func TestRandomCommands(t *testing.T) { runRandomCommands(t, 3, 2*time.Second) }

// TestRandomCommands_Long also suspends commands for longer than a lease lasts.
func TestRandomCommands_Long(t *testing.T) {
	speedtest.Long(t)
	runRandomCommands(t, speedtest.Sample(30), 10*time.Second)
}

const (
	commandsAtOnce = 20
	// sharedSize is large enough for a download to be resumed from another data folder.
	sharedSize = 2 * mib
	// commandTime is about how long a command runs on an idle machine.
	commandTime = 2 * time.Second
)

// commandWorld has the servers and folders that random commands share.
type commandWorld struct {
	*testing.T
	env             []string
	dataFolders     []string
	shared, upload  string
	fixed, changing *webtest.Origin
	kills, stops    atomic.Int32

	mu sync.Mutex
	// posts counts the complete requests for each path.
	posts map[string]int
	// killed lists the commands to repeat at the end.
	killed []randomCommand
}

// randomCommand is a command line and the fault that it meets.
type randomCommand struct {
	args []string
	// check verifies the result after exit code 0. oldest is the version that the changing source had at the start.
	check func(got result, oldest uint64) error
	// signal, if not 0, is sent after delay. SIGSTOP is followed by SIGCONT after pause.
	signal       syscall.Signal
	delay, pause time.Duration
	// changesSource is set if the source changes after delay.
	changesSource bool
}

func runRandomCommands(t *testing.T, rounds int, longestPause time.Duration) {
	binary(t)
	w := newCommandWorld(t)
	random := rand.New(rand.NewPCG(seedtest.Seed(), 0))
	for round := range rounds {
		var running sync.WaitGroup
		for i := range commandsAtOnce {
			c := w.newCommand(random, round, i)
			c.delay = time.Duration(random.Int64N(int64(commandTime)))
			c.pause = time.Duration(random.Int64N(int64(longestPause)))
			c.signal = []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP, 0, 0}[random.IntN(4)]
			c.changesSource = i == 0
			running.Go(func() { w.run(c) })
		}
		running.Wait()
		w.checkSharedFiles()
	}
	for _, c := range w.killed {
		w.repeat(c)
	}
	w.checkSharedFiles()
	w.checkLeftovers()
	for path, n := range w.posts {
		if n > 1 {
			t.Errorf("POST %s was sent %d times", path, n)
		}
	}
	t.Logf("%d kills, %d stops, %d POSTs", w.kills.Load(), w.stops.Load(), len(w.posts))
	if w.kills.Load() == 0 || w.stops.Load() == 0 {
		t.Error("want both kills and stops of running commands")
	}
}

func newCommandWorld(t *testing.T) *commandWorld {
	slow := webtest.Behavior{Rate: sharedSize}
	w := &commandWorld{
		T:           t,
		env:         environment(t),
		dataFolders: []string{t.TempDir(), t.TempDir()},
		shared:      t.TempDir(),
		upload:      filepath.Join(t.TempDir(), "upload"),
		fixed:       webtest.New(t, webtest.Options{Seed: 1, Size: sharedSize, Behavior: slow}),
		changing:    webtest.New(t, webtest.Options{Seed: 2, Size: sharedSize, Behavior: slow}),
		posts:       map[string]int{},
	}
	if err := os.WriteFile(w.upload, bytes.Repeat([]byte("order\n"), 1000), 0o600); err != nil {
		t.Fatal(err)
	}
	return w
}

// newCommand draws a command. Files with a checksum have new names in each round, so that they are downloaded again.
func (w *commandWorld) newCommand(random *rand.Rand, round, i int) (c randomCommand) {
	name := fmt.Sprint(random.IntN(2))
	switch random.IntN(8) {
	case 0, 1:
		file := filepath.Join(w.shared, "changing-"+name)
		c.args = []string{"get", "-q", w.changing.URL("/" + name), "-O", file, "--if-exists", "overwrite"}
		c.check = func(_ result, oldest uint64) error { return verifyVersion(file, w.changing, oldest) }
	case 2, 3:
		name = fmt.Sprintf("fixed-%d-%s", round, name)
		file := filepath.Join(w.shared, name)
		c.args = []string{"get", "-q", w.fixed.URL("/" + name), "-O", file, "--checksum", "sha256:" + w.fixed.SHA256()}
		c.check = func(result, uint64) error { return verifyVersion(file, w.fixed, 1) }
	case 4:
		c.args = []string{"get", "-q", w.fixed.URL("/pipe-" + name), "-O", "-"}
		c.check = func(got result, _ uint64) error { return w.fixed.Content().Verify(strings.NewReader(got.stdout)) }
	case 5, 6:
		path := fmt.Sprintf("/orders/%d-%d", round, i)
		w.fixed.Handle(path, http.HandlerFunc(w.servePost))
		c.args = []string{"put", "-q", w.upload, w.fixed.URL(path), "--method", "POST"}
		c.check = func(result, uint64) error { return w.verifyPosted(path) }
	default:
		c.args = [][]string{{"status"}, {"transfer", "ls"}}[random.IntN(2)]
		c.check = func(result, uint64) error { return nil }
	}
	c.args = append(c.args, "--data-dir", w.dataFolders[random.IntN(2)])
	return c
}

// servePost answers late, so that faults also hit commands whose request has already taken effect.
func (w *commandWorld) servePost(response http.ResponseWriter, r *http.Request) {
	if _, err := io.Copy(io.Discard, r.Body); err != nil || r.Method != http.MethodPost {
		http.NotFound(response, r)
		return
	}
	w.mu.Lock()
	w.posts[r.URL.Path]++
	w.mu.Unlock()
	select {
	case <-time.After(commandTime / 2):
	case <-r.Context().Done():
	}
	response.WriteHeader(http.StatusCreated)
}

func (w *commandWorld) verifyPosted(path string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.posts[path] == 0 {
		return fmt.Errorf("%s received no POST", path)
	}
	return nil
}

// verifyVersion checks that a file is one whole version of the origin's content, and not older than oldest.
func verifyVersion(file string, origin *webtest.Origin, oldest uint64) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	want := origin.Content()
	want.Generation = webtest.GenerationIn(data)
	if want.Generation < oldest {
		return fmt.Errorf("%s has version %d, want at least %d", file, want.Generation, oldest)
	}
	return want.Verify(bytes.NewReader(data))
}

func (w *commandWorld) run(c randomCommand) {
	oldest := w.changing.Content().Generation
	p, err := nodes.Start(binary(w), c.args, w.env)
	if err != nil {
		w.Error(err)
		return
	}
	defer p.Kill()
	select {
	case <-p.Done():
	case <-time.After(c.delay):
	}
	if c.changesSource {
		w.changing.Change()
	}
	hit := c.signal != 0 && p.Signal(c.signal) == nil
	switch {
	case hit && c.signal == syscall.SIGKILL:
		w.kills.Add(1)
		w.mu.Lock()
		defer w.mu.Unlock()
		w.killed = append(w.killed, c)
		return
	case hit:
		w.stops.Add(1)
		<-time.After(c.pause)
		_ = p.Signal(syscall.SIGCONT)
	}
	ctx, cancel := context.WithTimeout(w.Context(), waitTimeout)
	defer cancel()
	code, err := p.Wait(ctx)
	if err != nil {
		w.Errorf("%q did not end: %s", c.args, p.Stderr())
		return
	}
	if hit && code == 1 && strings.Contains(p.Stderr(), "[dest.changed]") {
		return // a job that was suspended yields to the newer file that another one wrote meanwhile
	}
	w.judge(c, result{code: code, stdout: p.Stdout(), stderr: p.Stderr()}, oldest)
}

// repeat runs a killed command again, as a scheduler would. An upload may refuse, because its outcome is unknown.
func (w *commandWorld) repeat(c randomCommand) {
	c.signal = 0
	got := godwit(w, w.env, c.args...)
	if got.code == 0 || !strings.Contains(got.stderr, "upload.maybe_duplicate") {
		w.judge(c, got, w.changing.Content().Generation)
	}
}

func (w *commandWorld) judge(c randomCommand, got result, oldest uint64) {
	if got.code != 0 {
		w.Errorf("%q (signal %d) exited with %d: %s", c.args, c.signal, got.code, got.stderr)
	} else if err := c.check(got, oldest); err != nil {
		w.Errorf("%q (signal %d) exited with 0, but: %v", c.args, c.signal, err)
	}
}

// checkSharedFiles verifies the visible files, including those of killed commands.
func (w *commandWorld) checkSharedFiles() {
	for pattern, origin := range map[string]*webtest.Origin{"fixed-*": w.fixed, "changing-*": w.changing} {
		found, _ := filepath.Glob(filepath.Join(w.shared, pattern))
		for _, file := range found {
			if err := verifyVersion(file, origin, 1); err != nil {
				w.Errorf("%s: %v", file, err)
			}
		}
	}
}

func (w *commandWorld) checkLeftovers() {
	left, _ := filepath.Glob(filepath.Join(w.shared, ".*"))
	for _, data := range w.dataFolders {
		godwit(w, w.env, "status", "--data-dir", data)
		buffers, _ := filepath.Glob(filepath.Join(data, "stdout", "*"))
		left = append(left, buffers...)
	}
	if len(left) > 0 {
		w.Errorf("files were left: %q", left)
	}
}
