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
	"godwit/internal/apirevision"
)

// relayProtocol is the version of the relay handshake. relayOptions and greeting may only gain new fields.
const relayProtocol = 1

// exitUsage is godwit's exit code for an unknown flag.
const exitUsage = 2

// relayOptions is the JSON line that a relay reads from standard input.
type relayOptions struct {
	Protocol int                 `json:"protocol"`
	Commands map[string][]string `json:"commands"`
}

// greeting is the JSON line that a relay prints when it is ready or fails to start.
type greeting struct {
	Revision int    `json:"revision"`
	Socket   string `json:"socket"`
	Error    string `json:"error"`
}

// relay is a godwit subprocess that serves the API on a private socket and hands jobs over to the background worker. It
// exits when its standard input is closed. If it is killed, the next connection starts a new one.
type relay struct {
	program, dataDir string
	options          []byte
	transport        *http.Transport

	mu     sync.Mutex // guards the fields below; held while a process starts or stops
	socket string
	// stop tells the process to exit and waits for it. It may be called more than once.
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

// start launches the relay process and waits for its greeting.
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
		_ = cmd.Wait() // the relay's exit status does not affect the jobs
	})
	spare := context.AfterFunc(ctx, func() { _ = cmd.Process.Kill() })
	_, _ = fmt.Fprintf(input, "%s\n", r.options) // a failed write shows up as a missing greeting
	var hello greeting
	err = json.NewDecoder(output).Decode(&hello)
	spared := spare()
	ready := err == nil && hello.Socket != ""
	if spared && ready && hello.Revision >= apirevision.Current {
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
	case ready || cmd.ProcessState.ExitCode() == exitUsage:
		return fmt.Errorf("%w: %s", ErrOutdated, apirevision.Advice(r.program))
	default:
		return fmt.Errorf("%s exited with %s: %s", r.program, cmd.ProcessState, said)
	}
}

// dial connects to the relay process, restarting it if it exited.
func (r *relay) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, http.ErrServerClosed // package client does not retry after this error
	}
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "unix", r.socket)
	// A temporary error, such as a full listen backlog, means that the process is busy but alive.
	if failed, ok := errors.AsType[*net.OpError](err); !ok || failed.Temporary() || ctx.Err() != nil {
		return conn, err
	}
	r.stop()
	if err := r.start(ctx); err != nil {
		return nil, err
	}
	return dialer.DialContext(ctx, "unix", r.socket)
}

// close waits for the relay process to hand over all submitted jobs and exit.
func (r *relay) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	r.transport.CloseIdleConnections()
	r.stop()
}
