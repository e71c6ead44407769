package nodes

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"godwit/chaos/history"
	"godwit/client"
	"godwit/node/config"
)

// Glance is the interval at which the harness polls a node.
const Glance = 20 * time.Millisecond

// tailLines is the number of log lines to show after a failure.
const tailLines = 60

// Node is a cluster member, whether or not it is running. Its name and addresses stay the same across restarts; each of
// its processes is called a life. Its methods are safe for concurrent use.
type Node struct {
	Name string
	// Number is the node's index, starting at 1.
	Number int
	// API, Remote and Gossip are the node's host:port addresses.
	API, Remote, Gossip string
	// Log is the file that receives the node's output across restarts.
	Log string
	*client.Client

	driver Driver
	state  string
	scheme string
	http   *http.Client
	token  string
	config config.Config
	env    []string
	folder string
	rec    *history.Recorder
	// shunned is set once the harness stops sending requests to the node.
	shunned atomic.Bool

	mu     sync.Mutex    // guards the fields below
	proc   Running       // latest process, nil before the first start
	data   string        // current data folder
	binary string        // binary for the next start
	ahead  time.Duration // clock offset for the next start
	lives  int
	paused bool
	// wanted is set if the harness stopped the current process on purpose. excused is set if the node is allowed to
	// exit during startup.
	wanted, excused bool
}

// URL returns the URL of the node's API.
func (n *Node) URL() string { return n.scheme + "://" + n.API }

func (n *Node) ip() string { return n.API[:strings.LastIndexByte(n.API, ':')] }

// NewClient returns an additional client for the node, for example with a different token or namespace.
func (n *Node) NewClient(cfg client.Config) (*client.Client, error) {
	cfg.Servers = []string{n.URL()}
	cfg.HTTPClient = anyRevision{n.http}
	cfg.Token = cmp.Or(cfg.Token, n.token)
	cfg.CallTimeout = 10 * time.Second
	return client.New(cfg)
}

// anyRevision omits the API revision from requests, like a client that is upgraded after the nodes.
type anyRevision struct{ next *http.Client }

func (a anyRevision) Do(r *http.Request) (*http.Response, error) {
	if media, _, found := strings.Cut(r.Header.Get("Content-Type"), ";"); found {
		r.Header.Set("Content-Type", media)
	}
	return a.next.Do(r)
}

// Shun permanently excludes the node from [Cluster.Live], like a load balancer removing a broken server.
func (n *Node) Shun() { n.shunned.Store(true) }

// Start starts the node and waits until it is ready.
func (n *Node) Start(ctx context.Context) error {
	if err := n.launch(); err != nil {
		return err
	}
	return n.AwaitReady(ctx)
}

// Restart is like Start. If fresh is set, the node gets a new data folder, as on a different
// machine.
func (n *Node) Restart(ctx context.Context, fresh bool) error {
	if fresh {
		n.mu.Lock()
		n.data = ""
		n.mu.Unlock()
	}
	return n.Start(ctx)
}

// Revive is like Restart, but tolerates the node exiting during startup because of an active fault.
func (n *Node) Revive(ctx context.Context, fresh bool) error {
	n.excuse(true)
	defer n.excuse(false)
	return n.Restart(ctx, fresh)
}

func (n *Node) excuse(yes bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.excused = yes
}

func (n *Node) launch() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.proc != nil && !n.proc.Ended() {
		return fmt.Errorf("%s runs already", n.Name)
	}
	n.lives++
	if n.data == "" {
		n.data = filepath.Join(n.folder, fmt.Sprintf("data-%s-%d", n.Name, n.lives))
	}
	log, err := os.OpenFile(n.Log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	defer log.Close() // the child has its own descriptor
	fmt.Fprintf(log, "life %d of %s begins\n", n.lives, n.Name)
	setup := Setup{Binary: n.binary, Config: n.config, Env: n.env, Ahead: n.ahead}
	setup.Config.DataDir = n.data
	if err := setup.writeCommands(filepath.Join(n.folder, n.Name+".yaml")); err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	proc, err := n.driver.Launch(n.Number, log, setup)
	if err != nil {
		return fmt.Errorf("start %s: %w", n.Name, err)
	}
	n.proc = proc
	n.paused = false
	n.wanted = false
	n.rec.Add(history.Event{Node: n.Name, Life: n.lives, Process: &history.Process{Step: history.StepStart}})
	go n.recordEnd(proc, n.lives)
	return nil
}

// recordEnd waits for a process to exit and records the exit.
func (n *Node) recordEnd(proc Running, life int) {
	code, err := proc.Wait(context.Background())
	if err != nil {
		return // unreachable: the context is never canceled
	}
	n.mu.Lock()
	wanted := n.proc != proc || n.wanted || n.excused
	n.mu.Unlock()
	n.rec.Add(history.Event{
		Node:    n.Name,
		Life:    life,
		Process: &history.Process{Step: history.StepEnd, Code: code, Wanted: wanted},
	})
}

// Binary returns the program that the node will run on its next start.
func (n *Node) Binary() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.binary
}

// SetBinary replaces the program for the next start.
func (n *Node) SetBinary(path string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.binary = path
}

// SetClock sets the node's clock offset, [Setup.Ahead], for its next start.
func (n *Node) SetClock(ahead time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ahead = ahead
}

// Life returns the sequence number of the node's current or last process, starting at 1.
func (n *Node) Life() int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.lives
}

// want marks the current process's exit as expected.
func (n *Node) want() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.wanted = true
}

// AwaitReady waits until the node reports that it is ready. It fails if the process exits or ctx is done first.
func (n *Node) AwaitReady(ctx context.Context) error {
	for {
		if n.ready(ctx) {
			n.rec.Add(history.Event{Node: n.Name, Life: n.Life(), Process: &history.Process{Step: history.StepReady}})
			return nil
		}
		if p := n.Process(); p == nil || p.Ended() {
			return fmt.Errorf("%s ended before it was ready:\n%s", n.Name, n.Tail())
		}
		if err := Idle(ctx, 10*Glance); err != nil {
			return fmt.Errorf("%s does not become ready: %w\n%s", n.Name, err, n.Tail())
		}
	}
}

// glimpse is the timeout for requests that a node should respond to immediately.
const glimpse = 5 * time.Second

func (n *Node) ready(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, glimpse)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, n.URL()+"/readyz", nil)
	if err != nil {
		return false
	}
	resp, err := n.http.Do(r)
	if err != nil {
		return false
	}
	resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// Process returns the node's current or last process, or nil before the first start.
func (n *Node) Process() Running {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.proc
}

// Live reports whether the node's process is running and not paused.
func (n *Node) Live() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.proc != nil && !n.proc.Ended() && !n.paused
}

// Kill stops the node abruptly, like a power failure, and waits until it exits.
func (n *Node) Kill() {
	n.want()
	if p := n.Process(); p != nil {
		p.Kill()
	}
}

// Pause freezes the node's process until Continue, simulating a hung machine.
func (n *Node) Pause() error { return n.stop(syscall.SIGSTOP, true) }

// Continue resumes a paused node.
func (n *Node) Continue() error { return n.stop(syscall.SIGCONT, false) }

func (n *Node) stop(sig syscall.Signal, paused bool) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.proc == nil {
		return fmt.Errorf("%s never ran", n.Name)
	}
	n.paused = paused
	if err := n.proc.Signal(sig); err != nil && !n.proc.Ended() {
		return fmt.Errorf("signal %s: %w", n.Name, err)
	}
	return nil
}

// Terminate asks the node to drain and exit, and returns its exit code.
func (n *Node) Terminate(ctx context.Context) (int, error) {
	p := n.Process()
	if p == nil {
		return 0, fmt.Errorf("%s never ran", n.Name)
	}
	n.want()
	if err := p.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return 0, fmt.Errorf("terminate %s: %w", n.Name, err)
	}
	code, err := p.Wait(ctx)
	if err != nil {
		return 0, fmt.Errorf("%s does not end: %w\n%s", n.Name, err, n.Tail())
	}
	return code, nil
}

// Tail returns the last lines of the node's log.
func (n *Node) Tail() string {
	text, err := os.ReadFile(n.Log)
	if err != nil {
		return err.Error()
	}
	lines := bytes.SplitAfter(text, []byte("\n"))
	return fmt.Sprintf("the end of %s:\n%s", n.Log, bytes.Join(lines[max(len(lines)-tailLines, 0):], nil))
}

// LastWords returns the error message that the node printed when it exited, or "".
func (n *Node) LastWords() string {
	tail := n.Tail()
	life := tail[strings.LastIndex(tail, "\nlife ")+1:]
	_, words, _ := strings.Cut(life, "\ngodwit: ")
	return strings.TrimSpace(words)
}

// Memory returns the node's resident memory, in bytes. It works only on Linux.
func (n *Node) Memory() (int64, error) {
	p := n.Process()
	if p == nil {
		return 0, fmt.Errorf("%s never ran", n.Name)
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.Pid()))
	if err != nil {
		return 0, fmt.Errorf("memory of %s: %w", n.Name, err)
	}
	_, rest, _ := strings.Cut(string(text), "VmRSS:")
	var kib int64
	_, err = fmt.Sscanf(rest, "%d kB", &kib)
	return kib << 10, err
}

// Complaints returns the errors and panics in the node's log. It ignores errors that faults are expected to cause,
// namely the gossip library's messages about unresponsive nodes.
func (n *Node) Complaints() []string {
	text, err := os.ReadFile(n.Log)
	if err != nil {
		return []string{err.Error()}
	}
	var found []string
	for line := range strings.Lines(string(text)) {
		ours := strings.Contains(line, `"level":"ERROR"`) && !strings.Contains(line, `"msg":"gossip"`)
		if ours || strings.HasPrefix(line, "panic:") || strings.Contains(line, "fatal error:") {
			found = append(found, strings.TrimSpace(line))
		}
	}
	return found
}
