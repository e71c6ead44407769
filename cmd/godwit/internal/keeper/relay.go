package keeper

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

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	"godwit/node/background"
	"godwit/node/background/handover"
)

const (
	// relayProtocol is the version of the exchange with package godwit. Programs that are never rebuilt depend on it, so
	// the options and the greeting change only by additions.
	relayProtocol = 1
	// relayGrace is how long a relay waits for the calls that its program has left behind, and for their tickets.
	relayGrace = 30 * time.Second
	// maxTempDir is the longest name of a temporary folder that leaves room for the name of a socket.
	maxTempDir = 60
)

// relayOptions is the line that a relay reads from its standard input.
type relayOptions struct {
	Protocol int                 `json:"protocol"`
	Commands map[string][]string `json:"commands"`
}

// greeting is the line that a relay prints. It has a socket or an error.
type greeting struct {
	Protocol int    `json:"protocol"`
	Version  string `json:"version"`
	Socket   string `json:"socket,omitempty"`
	Error    string `json:"error,omitempty"`
}

// relay serves the API to the program that has started this process, until standard input ends.
func relay(ctx context.Context, a *cli.App, dataDir string) error {
	var opts relayOptions
	if err := json.NewDecoder(a.Stdin).Decode(&opts); err != nil || opts.Protocol != relayProtocol {
		return cli.Usagef("only package godwit may use --relay, with the protocol %d", relayProtocol)
	}
	background.LeaveTerminal() // a program that handles Ctrl-C still needs its relay
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		_, _ = io.Copy(io.Discard, a.Stdin) // an error ends the input too
		cancel(io.EOF)
	}()
	greet := func(g greeting) error {
		g.Protocol = relayProtocol
		g.Version = a.Version
		return json.NewEncoder(a.Stdout).Encode(g)
	}
	n, err := joinForParent(ctx, node.EmbedConfig{DataDir: dataDir, Version: a.Version, SSH: node.UserSSH(os.LookupEnv)}, opts)
	if err == nil {
		err = errors.Join(serveRelay(ctx, n, greet), n.Close())
	}
	if err != nil {
		return errors.Join(err, greet(greeting{Error: err.Error()}))
	}
	return nil
}

func joinForParent(ctx context.Context, cfg node.EmbedConfig, opts relayOptions) (*handover.Node, error) {
	if os.Getppid() == 1 {
		return nil, fmt.Errorf("%w; start the container with an init process", background.ErrInit)
	}
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return handover.Join(ctx, program, cfg, opts.Commands)
}

// serveRelay serves on a socket that only this user can reach, until ctx ends.
func serveRelay(ctx context.Context, n *handover.Node, greet func(greeting) error) error {
	temp := os.TempDir()
	if len(temp) > maxTempDir || !filepath.IsAbs(temp) {
		temp = "/tmp"
	}
	private, err := os.MkdirTemp(temp, "godwit-relay-")
	if err != nil {
		return err
	}
	defer func() {
		// After a signal the program still connects to this path, where another user could otherwise put a socket.
		if errors.Is(context.Cause(ctx), io.EOF) {
			_ = os.RemoveAll(private) // an empty folder does no harm
		}
	}()
	socket := filepath.Join(private, "api.sock")
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", socket)
	if err != nil {
		return err
	}
	server := &http.Server{
		Handler:           newProxy(n),
		BaseContext:       func(net.Listener) context.Context { return ctx }, // its end ends the streams
		ReadHeaderTimeout: relayGrace,
	}
	go func() { _ = server.Serve(listener) }() // if it fails, the program cannot connect, and starts another relay
	if err = greet(greeting{Socket: socket}); err == nil {
		<-ctx.Done()
	}
	graceCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), relayGrace)
	defer cancel()
	return errors.Join(err, server.Shutdown(graceCtx))
}
