// Package session connects a command to the servers given by --server, or to a node on a data folder. That
// node runs in this process or, with --detach, in a background worker. The package
// also provides a constructor for commands that only need a session.
package session

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"connectrpc.com/connect/v2/connecthttp"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/node"
	"godwit/node/background"
	pb "godwit/protos/godwit/v1"
)

// leaveTimeout is how long an embedded node may take to save its state.
const leaveTimeout = 30 * time.Second

// PageSize is the number of transfers requested per list call.
const PageSize = 500

// repeatTimeout is how long to keep retrying a call if the background worker exits, or a job changes its owner.
const repeatTimeout = time.Minute

// Session is an API client connected to either servers or an embedded node.
type Session struct {
	*client.Client
	app *cli.App
	// local sends requests to the node on the data folder. It and background are nil for a session with servers. node
	// is nil unless that node runs in this process.
	local      connecthttp.HTTPClient
	node       *embeddedNode
	background *backgroundWork
	// stopBy is the exit deadline if the command was interrupted, and zero otherwise.
	stopBy time.Time
	// exactIDs disables loose matching of arguments to transfers. It is set when using a service without a terminal;
	// see [Session.matchTransfers].
	exactIDs bool
	// notFoundAdvice explains why a file name or prefix matched no transfer.
	notFoundAdvice string
}

// CommandLine formats a subcommand that uses the same server or data folder; see [cli.App.CommandLine].
func (s *Session) CommandLine(words ...string) string { return s.app.CommandLine(words...) }

// Embedded reports whether the session uses the node of the data folder instead of a server.
func (s *Session) Embedded() bool { return s.local != nil }

// leave stops the embedded node, leaving its transfers resumable. It does not use the command's context, which
// may already be canceled.
func (s *Session) leave() error {
	defer s.background.close()
	if s.node == nil {
		return nil
	}
	end := s.stopBy
	if end.IsZero() {
		end = time.Now().Add(leaveTimeout)
	}
	ctx, cancel := context.WithDeadline(context.Background(), end)
	defer cancel()
	return s.node.stop(ctx, true)
}

// open connects to the servers, or starts an embedded node.
func (t *Target) open(ctx context.Context, a *cli.App) (*Session, error) {
	if err := t.checkNamespace(a); err != nil {
		return nil, err
	}
	if len(t.Servers) == 0 {
		return t.openEmbedded(ctx, a)
	}
	if err := t.fillKeys(); err != nil {
		return nil, err
	}
	cfg := client.Config{Servers: t.Servers, Namespace: t.namespace}
	if a.HTTPClient != nil {
		cfg.HTTPClient = a.HTTPClient
	}
	var err error
	if cfg.TokenFunc, err = tokenSource(t.tokenFile); err != nil {
		return nil, err
	}
	if cfg.TLS, err = t.tlsConfig(); err != nil {
		return nil, err
	}
	c, err := client.New(cfg)
	if err != nil {
		return nil, err
	}
	onTerminal := cli.IsTerminal(a.Stdin) && cli.IsTerminal(a.Stderr)
	return &Session{Client: c, app: a, exactIDs: !onTerminal}, nil
}

func (t *Target) openEmbedded(ctx context.Context, a *cli.App) (*Session, error) {
	dir, err := t.UsableFolder(a)
	if err != nil {
		return nil, err
	}
	if err := t.makeRoom(dir); err != nil {
		return nil, err
	}
	cfg := t.embedConfig(a, dir)
	if _, err := cfg.NodeConfig(); err != nil { // a background worker could only log the error
		return nil, err
	}
	b := newBackgroundWork(a, t, dir)
	s := &Session{app: a, background: b}
	if t.Detach.On {
		// Start this command's worker before resuming other jobs, because it takes over those of the previous worker.
		if err = b.openHandover(ctx, &t.Detach, cfg); err == nil {
			err = b.handover.Connect(ctx)
		}
		s.local = b.handover
	} else {
		s.node = &embeddedNode{start: func(ctx context.Context) (runningNode, error) { return node.Attach(ctx, cfg) }}
		s.local = s.node
		_, err = s.node.current(ctx)
	}
	if err == nil {
		s.Client, err = client.New(client.Config{Servers: []string{node.AttachedURL}, HTTPClient: s.local, RepeatFor: repeatTimeout})
	}
	if err != nil {
		b.close()
		return nil, err
	}
	b.resume(ctx)
	if b.work != nil {
		b.work.HasSecret = background.RemotesWithSecret(ctx, s.Remote)
	}
	s.removeKilledPipes(ctx)
	return s, nil
}

// tokenSource returns a function that reads the token file for each call, because Kubernetes and CI
// systems replace short-lived tokens. The function returns the previous token while the file is
// missing or empty, and if the file is a pipe, which can be read only once.
func tokenSource(file string) (func(context.Context) (string, error), error) {
	if file == "" {
		return nil, nil
	}
	first, err := cli.ReadSecret("--api-token-file", file)
	var last atomic.Pointer[string]
	last.Store(&first)
	return func(context.Context) (string, error) {
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() {
			if token, err := cli.ReadSecret("--api-token-file", file); err == nil && token != "" {
				last.Store(&token)
			}
		}
		return *last.Load(), nil
	}, err
}

// copyBuffer is the buffer size in bytes for writing a transfer's content.
const copyBuffer = 256 << 10

// Cat streams a transfer's content to w, starting at offset.
func (s *Session) Cat(ctx context.Context, w io.Writer, id string, offset int64) error {
	r := s.Read(ctx, id, offset)
	defer r.Close()
	_, err := io.CopyBuffer(onlyWriter{w}, r, make([]byte, copyBuffer))
	return err
}

// onlyWriter hides other methods of a writer, so that io.CopyBuffer uses the buffer.
type onlyWriter struct{ io.Writer }

// embedConfig returns the settings for a node on a data folder.
func (t *Target) embedConfig(a *cli.App, dataDir string) node.EmbedConfig {
	cfg := node.EmbedConfig{
		DataDir:      dataDir,
		Version:      a.Version,
		Slots:        int(t.Slots),
		MemoryBudget: t.memoryBudget,
		Logger:       cli.NewLogger(a.Stderr, t.logLevel),
		SSH:          node.UserSSH(a.Lookup),
		Netrc:        login.NetrcPath(a),
		Cookies:      t.Cookies.ForNode(),
		Login: func(host string) (name, password string, ok bool) {
			// Ignore the netrc default entry, which should be used only for hosts that the user named explicitly.
			return strings.Cut(login.ReadNetrc(a).Login(host, false), ":")
		},
		BackgroundTransfers: background.Folder{DataDir: dataDir}.Transfers,
		Waiting:             func(why string) { fmt.Fprintln(a.Stderr, "godwit: "+cli.Printable(why)) },
	}
	if t.Configure != nil {
		t.Configure(&cfg)
	}
	return cfg
}

// InspectSource queries a download's server for information about the source.
func (s *Session) InspectSource(ctx context.Context, t *pb.Transfer, what *pb.InspectSourceRequest) (*pb.InspectSourceResponse, error) {
	what.Transfer = &pb.Transfer{
		Source:  t.GetSource(),
		Headers: t.GetHeaders(),
		Method:  t.GetMethod(),
		Body:    t.GetBody(),
		Network: t.GetNetwork(),
	}
	return s.Inspect(ctx, what)
}
