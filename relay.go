package godwit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"sync"

	"godwit/internal/abspath"
)

// relayProtocol is the version of the exchange with a relay. The options and the greeting change only by additions.
const relayProtocol = 1

// exitUsage is the exit code of a godwit program that does not know a flag.
const exitUsage = 2

// relayOptions is the line that a relay reads from its standard input.
type relayOptions struct {
	Protocol int                 `json:"protocol"`
	Commands map[string][]string `json:"commands"`
}

// greeting is the line that a relay prints when it serves, or has failed.
type greeting struct {
	Socket string `json:"socket"`
	Error  string `json:"error"`
}

// relay is a process of the godwit program that serves the API on a private socket, and hands the work over to the
// background. It exits when its standard input ends. If it is killed, the next connection starts another.
type relay struct {
	program, dataDir string
	options          []byte
	transport        *http.Transport

	mu     sync.Mutex // guards the fields below; held while a process starts or stops
	socket string
	// stop ends the process and waits for it. It may be called more than once.
	stop   func()
	closed bool
}

func newRelay(dir string, opts *Options) (_ *relay, err error) {
	if dir == "" {
		return nil, errors.New("state folder is required")
	}
	r := &relay{}
	r.transport = &http.Transport{DialContext: r.dial, MaxIdleConnsPerHost: 32, DisableCompression: true}
	if r.program, err = findProgram(opts.Program); err != nil {
		return nil, err
	}
	if r.dataDir, err = abspath.Of(dir); err != nil {
		return nil, err
	}
	r.options, err = json.Marshal(relayOptions{Protocol: relayProtocol, Commands: opts.Commands})
	return r, err
}

// start starts a process, and waits for its greeting.
func (r *relay) start(ctx context.Context) error {
	cmd := exec.Command(r.program, "background", "--relay", "--data-dir", r.dataDir)
	var complaint bytes.Buffer
	cmd.Stderr = &complaint
	input, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	r.stop = sync.OnceFunc(func() {
		_ = input.Close()
		_ = cmd.Wait() // the work does not depend on how the relay ends
	})
	spare := context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })
	_, _ = fmt.Fprintf(input, "%s\n", r.options) // a process that has not read this prints no greeting
	var hello greeting
	err = json.NewDecoder(output).Decode(&hello)
	spared := spare()
	if spared && err == nil && hello.Socket != "" {
		r.socket = hello.Socket
		return nil
	}
	r.stop()
	said := bytes.TrimSpace(complaint.Bytes())
	switch {
	case !spared:
		return context.Cause(ctx)
	case hello.Error != "":
		return errors.New(hello.Error)
	case cmd.ProcessState.ExitCode() == exitUsage:
		return fmt.Errorf("%w: %s must be version 0.7.0 or later (%s)", ErrOutdated, r.program, said)
	default:
		return fmt.Errorf("%s exited with %s: %s", r.program, cmd.ProcessState, said)
	}
}

// dial connects to the process, and replaces one that is gone.
func (r *relay) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, http.ErrServerClosed // package client does not retry after this error
	}
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "unix", r.socket)
	// A process that is only busy has a full backlog, which is a temporary error.
	if failed, ok := errors.AsType[*net.OpError](err); !ok || failed.Temporary() || ctx.Err() != nil {
		return conn, err
	}
	r.stop()
	if err := r.start(ctx); err != nil {
		return nil, err
	}
	return dialer.DialContext(ctx, "unix", r.socket)
}

// close waits until the process has handed over the work of all calls, and has exited.
func (r *relay) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	r.transport.CloseIdleConnections()
	r.stop()
}
