package peers

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/webtest"
)

// processAddr, if set, makes the test binary run as a node at that address until its standard input
// ends. processIncarnation sets the node's incarnation.
const (
	processAddr        = "GODWIT_TEST_PEER_ADDR"
	processIncarnation = "GODWIT_TEST_PEER_INCARNATION"
)

// serveProcess responds to each request with the number of requests so far. It prints its address, and then a line
// for each request of the kind "wait", which it holds.
func serveProcess() {
	listener, err := net.Listen("tcp", os.Getenv(processAddr))
	if err != nil {
		fmt.Println(err)
		return
	}
	var served atomic.Int64
	Serve(listener, nil, nil, os.Getenv(processIncarnation), func(ctx context.Context, _, kind string, _ []byte) ([]byte, error) {
		n := served.Add(1)
		if kind == "wait" {
			fmt.Println("waiting")
			<-ctx.Done()
		}
		return strconv.AppendInt(nil, n, 10), nil
	}, slog.New(slog.DiscardHandler))
	fmt.Println(listener.Addr())
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// process is a node in a process of its own.
type process struct {
	node
	cmd    *exec.Cmd
	output *bufio.Reader
}

func startProcess(t *testing.T, addr, incarnation string) *process {
	t.Helper()
	speedtest.Slow(t)
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), processAddr+"="+addr, processIncarnation+"="+incarnation)
	cmd.Stderr = os.Stderr
	if _, err := cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := &process{node: node{incarnation: incarnation}, cmd: cmd, output: bufio.NewReader(out)}
	t.Cleanup(p.kill)
	p.addr = p.readLine(t)
	return p
}

func (p *process) readLine(t *testing.T) string {
	t.Helper()
	line, err := p.output.ReadString('\n')
	if err != nil {
		t.Fatalf("the child process has printed %q, %v; want a whole line", line, err)
	}
	return strings.TrimSpace(line)
}

func (p *process) kill() {
	_ = p.cmd.Process.Kill()
	_ = p.cmd.Wait()
}

// pause returns when the process has stopped running.
func (p *process) pause(t *testing.T) {
	t.Helper()
	if err := p.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	var status syscall.WaitStatus
	if _, err := syscall.Wait4(p.cmd.Process.Pid, &status, syscall.WUNTRACED, nil); err != nil || !status.Stopped() {
		t.Fatalf("Wait4 after SIGSTOP = status %v, %v; want a stopped process, nil", status, err)
	}
}

func (p *process) resume(t *testing.T) {
	t.Helper()
	if err := p.cmd.Process.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
}

func TestKilledAndStartedAgain(t *testing.T) {
	a := start(t, "a", echo)
	first := startProcess(t, webtest.FreeAddress(), "1")
	done := make(chan error)
	go func() {
		_, err := a.ask(t.Context(), &first.node, "wait", "")
		done <- err
	}()
	// The process says when the request has begun. A second request that asked for that could overtake the first. It
	// could also leave an unused connection, which net/http keeps after the kill, and on which a later call fails.
	first.readLine(t)
	first.kill()
	if err := <-done; err == nil || errors.Is(err, ErrNotCarriedOut) {
		t.Errorf("the request that the kill has cut off returned %v, want an error that leaves its outcome open", err)
	}
	refused(t, a, &first.node, "connection refused")

	second := startProcess(t, first.addr, "2")
	answers(t, a, &second.node, "", "1")
	refused(t, a, &first.node, "different node instance")
}

// TestPaused calls a paused process. The callers learn that nothing was executed, and after the
// process resumes it executes none of those requests.
func TestPaused(t *testing.T) {
	a := start(t, "a", echo)
	b := startProcess(t, "127.0.0.1:0", "1")
	answers(t, a, &b.node, "", "1")
	b.pause(t)
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	all(t, 100, func(int) error {
		if _, err := a.ask(ctx, &b.node, "kind", "body"); !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, ErrNotCarriedOut) {
			return fmt.Errorf("error is %w", err)
		}
		return nil
	})
	b.resume(t)
	answers(t, a, &b.node, "", "2")
}
