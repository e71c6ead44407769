// Package embedded runs godwit inside a Go program, without a service.
//
// It uses the same engine as the godwit command. The engine can access every file and address that the
// program can, using credentials from the environment, so validate URLs from untrusted users. It does not
// listen on a TCP port or handle signals.
//
// Some TLS-inspecting gateways issue certificates with negative serial numbers. Go can only accept these
// process-wide, so [Open] adds x509negativeserial=1 to GODEBUG unless that setting is already present.
package embedded

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"

	"godwit/client"
	"godwit/node"
	"godwit/node/background/handover"
	"godwit/node/config"
)

// ErrInUse is wrapped by the error that [Open] returns if another engine, command or service is using the data folder.
var ErrInUse = node.ErrInUse

// Options are the optional settings of an engine. Zero values select the defaults.
type Options struct {
	// Logger receives log output. By default, logs are discarded.
	Logger *slog.Logger
	// Slots is the maximum number of transfers that run concurrently.
	Slots int
	// MemoryBudget limits the total size of transfer buffers, in bytes.
	MemoryBudget int64
	// Background is the path of a godwit binary, or its name in $PATH. If it is set, jobs run in a separate godwit
	// process, and continue after the engine is closed and after this program exits. That process exits when no engine
	// is open and all jobs are finished. Several engines and commands may then share a data folder.
	Background string
	// Commands maps the names used in a completion group's Exec field to programs and their arguments. It requires
	// Background, which also shows a group's notifications for the "desktop" channel.
	Commands map[string][]string
}

// Engine runs transfers and syncs until it is closed. It is safe for concurrent use.
type Engine struct {
	// Client provides the same API for the engine as for a service.
	*client.Client
	// backgroundWorker is set if Options.Background is used, and node otherwise.
	node             *node.Attachment
	backgroundWorker *handover.Node
}

// Open starts an engine that keeps its state in dataDir, and creates that folder if necessary. Jobs that were
// unfinished when the last engine was closed or killed are resumed; jobs from an interrupted godwit command stay
// paused. The context applies only to startup, and opts may be nil.
func Open(ctx context.Context, dataDir string, opts *Options) (*Engine, error) {
	if dataDir == "" {
		return nil, errors.New("open engine: data folder is required")
	}
	if opts == nil {
		opts = &Options{}
	}
	if len(opts.Commands) > 0 && opts.Background == "" {
		return nil, errors.New("open engine: Options.Commands requires Options.Background")
	}
	if err := acceptNegativeSerials(); err != nil {
		return nil, fmt.Errorf("open engine: %w", err)
	}
	e := &Engine{}
	calls := client.Config{Servers: []string{node.AttachedURL}}
	cfg := node.EmbedConfig{
		DataDir:      dataDir,
		Version:      "embedded",
		Logger:       opts.Logger,
		Slots:        opts.Slots,
		MemoryBudget: config.ByteSize(opts.MemoryBudget),
		SSH:          node.UserSSH(os.LookupEnv),
		Library:      opts.Background == "",
	}
	var err error
	if cfg.Library {
		e.node, err = node.Attach(ctx, cfg)
		calls.HTTPClient = untilClosed{e.node}
	} else {
		e.backgroundWorker, err = handover.Join(ctx, opts.Background, cfg, opts.Commands)
		calls.HTTPClient = e.backgroundWorker
		calls.Intercept = e.backgroundWorker.Intercept
	}
	if err != nil {
		return nil, fmt.Errorf("open engine in %s: %w", dataDir, err)
	}
	if e.Client, err = client.New(calls); err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

// acceptNegativeSerials enables x509negativeserial for this process. The godwit command uses a godebug directive in
// go.mod instead, but Go ignores that directive in dependencies.
func acceptNegativeSerials() error {
	settings := os.Getenv("GODEBUG")
	if strings.Contains(settings, "x509negativeserial=") {
		return nil
	}
	return os.Setenv("GODEBUG", strings.TrimPrefix(settings+",x509negativeserial=1", ","))
}

// Close stops running transfers, records their progress and releases the data folder. With [Options.Background] the
// transfers continue instead. Pending waits and later calls fail with [client.CodeUnreachable]. If the engine failed,
// Close returns the cause. It may be called more than once.
func (e *Engine) Close() error {
	if e.backgroundWorker != nil {
		return e.backgroundWorker.Close()
	}
	return e.node.Close(context.Background()) // the node has its own shutdown timeout
}

// untilClosed sends HTTP requests to an embedded node. Once the node has stopped, it fails them in a way that the
// client does not retry.
type untilClosed struct{ node *node.Attachment }

func (u untilClosed) Do(r *http.Request) (*http.Response, error) {
	select {
	case <-u.node.Closed():
		return nil, errors.Join(http.ErrServerClosed, u.node.Close(r.Context()))
	default:
		return u.node.HTTPClient().Do(r)
	}
}
