// Package relay implements the helper process started by package godwit. It serves a data folder's API to its parent
// over a private socket and routes each call through package handover. See docs/adr/go-package.md for the rationale.
package relay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"godwit/internal/apirevision"
	"godwit/node"
	"godwit/node/background"
	"godwit/node/background/handover"
)

const (
	// protocol is the version of the protocol spoken with package godwit. Programs that are never rebuilt depend on it,
	// so options and greeting may only gain fields.
	protocol = 1
	// grace is how long a relay waits at shutdown for pending calls and their tickets.
	grace = 30 * time.Second
	// maxTempDir is the longest temporary folder path that leaves enough space for the socket's name.
	maxTempDir = 60
)

// ErrProtocol is returned if a relay's input does not start with valid options for its protocol version.
var ErrProtocol = fmt.Errorf("--relay is for internal use by package godwit and requires protocol version %d", protocol)

// options is the JSON line that a relay reads from standard input.
type options struct {
	Protocol int                 `json:"protocol"`
	Commands map[string][]string `json:"commands"`
}

// greeting is the JSON line that a relay prints at startup. It contains either a socket path or an error.
type greeting struct {
	Protocol int    `json:"protocol"`
	Version  string `json:"version"`
	Revision int    `json:"revision"`
	Socket   string `json:"socket,omitempty"`
	Error    string `json:"error,omitempty"`
}

// Serve serves the API to the parent process until stdin is closed. version is the godwit version. Startup errors other
// than [ErrProtocol] are also reported to the parent through stdout.
func Serve(ctx context.Context, stdin io.Reader, stdout io.Writer, dataDir, version string) error {
	var opts options
	if err := json.NewDecoder(stdin).Decode(&opts); err != nil || opts.Protocol != protocol {
		return ErrProtocol
	}
	background.LeaveTerminal() // a program that handles Ctrl-C still needs its relay
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		_, _ = io.Copy(io.Discard, stdin) // treat an error like EOF
		cancel(io.EOF)
	}()
	greet := func(g greeting) error {
		g.Protocol = protocol
		g.Version = version
		g.Revision = apirevision.Current
		return json.NewEncoder(stdout).Encode(g)
	}
	n, err := joinForParent(ctx, node.EmbedConfig{DataDir: dataDir, Version: version, SSH: node.UserSSH(os.LookupEnv)}, opts)
	if err == nil {
		err = errors.Join(serveSocket(ctx, n, greet), n.Close())
	}
	if err != nil {
		return errors.Join(err, greet(greeting{Error: err.Error()}))
	}
	return nil
}

func joinForParent(ctx context.Context, cfg node.EmbedConfig, opts options) (*handover.Node, error) {
	if os.Getppid() == 1 {
		return nil, fmt.Errorf("%w; start the container with an init process", background.ErrInit)
	}
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return handover.Join(ctx, program, cfg, opts.Commands)
}

// serveSocket serves on a socket that only this user can access, until ctx is done.
func serveSocket(ctx context.Context, n *handover.Node, greet func(greeting) error) error {
	temp := os.TempDir()
	if len(temp) > maxTempDir || !filepath.IsAbs(temp) {
		temp = "/tmp"
	}
	private, err := os.MkdirTemp(temp, "godwit-relay-")
	if err != nil {
		return err
	}
	defer func() {
		// Remove the folder only if the parent program has closed stdin. If this process was stopped by a signal
		// instead, the program may still connect to this path, and another user could put a socket there once the
		// folder is gone.
		if errors.Is(context.Cause(ctx), io.EOF) {
			_ = os.RemoveAll(private) // a leftover empty folder is harmless
		}
	}()
	socket := filepath.Join(private, "api.sock")
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", socket)
	if err != nil {
		return err
	}
	server := &http.Server{
		Handler:           newProxy(n),
		BaseContext:       func(net.Listener) context.Context { return ctx }, // canceling it closes the streams
		ReadHeaderTimeout: grace,
	}
	go func() { _ = server.Serve(listener) }() // on failure, the program cannot connect and starts another relay
	if err = greet(greeting{Socket: socket}); err == nil {
		<-ctx.Done()
	}
	graceCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), grace)
	defer cancel()
	return errors.Join(err, server.Shutdown(graceCtx))
}
