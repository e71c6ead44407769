package nodetest

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"godwit/internal/speedtest"
	"godwit/node/config"
)

// Node is a *node.Node.
type Node interface {
	Addr() string
	Ready() <-chan struct{}
	Run(context.Context) error
	Kill()
}

// Start starts a node with test defaults for any unset settings and waits until it is ready. The node is stopped when
// the test ends.
func Start[N Node](t *testing.T, create func(config.Config) (N, error), cfg config.Config) N {
	t.Helper()
	if cfg.DataDir == "" {
		cfg.DataDir = speedtest.MemoryDir(t)
	}
	if cfg.APIAddr == "" {
		cfg.APIAddr = "127.0.0.1:0"
	}
	if cfg.GossipAddr == "" {
		cfg.RemoteAddr = "127.0.0.1:0"
		cfg.GossipAddr = "127.0.0.1:0"
	}
	cfg.Name = cmp.Or(cfg.Name, "n1")
	cfg.Host = HostOf(t)
	if cfg.Logger == nil {
		cfg.Logger = Logger(t)
	}
	n, stop := Run(t.Context(), t, create, cfg)
	t.Cleanup(stop)
	return n
}

// Run starts a node with exactly the given settings and waits until it is ready. The node runs until ctx is done or
// stop is called. The test must call stop, which waits for the node to exit.
func Run[N Node](ctx context.Context, t *testing.T, create func(config.Config) (N, error), cfg config.Config) (n N, stop func()) {
	t.Helper()
	n, err := create(cfg)
	if err != nil {
		t.Fatal(err)
	}
	nodeHosts.Store(n, cfg.Host)
	t.Cleanup(func() { nodeHosts.Delete(n) })
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	select {
	case <-n.Ready():
	case err := <-ended:
		cancel()
		t.Fatalf("the node did not start: %v", err)
	}
	return n, sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("the node ended with %v", err)
		}
	})
}

// Logger logs to t. A logged error fails the test, because it indicates a bug in godwit.
func Logger(t *testing.T) *slog.Logger {
	t.Helper()
	return slog.New(slog.NewTextHandler(logWriter{t}, nil))
}

type logWriter struct{ t *testing.T }

func (w logWriter) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "level=ERROR") {
		w.t.Errorf("logged: %s", p)
	}
	return len(p), nil
}

// RootToken is the API token of a node configured by [WithRootToken].
const RootToken = "the-root-token-of-the-test"

// WithRootToken returns a copy of cfg that enables authentication and accepts RootToken.
func WithRootToken(t *testing.T, cfg config.Config) config.Config {
	t.Helper()
	cfg.APITokenFile = filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(cfg.APITokenFile, []byte(RootToken), 0o600); err != nil {
		t.Fatal(err)
	}
	return cfg
}
