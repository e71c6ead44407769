package embedded

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"

	"godwit/node"
	"godwit/node/background"
)

// keeperNode is the connection of an engine with [Options.Background] to the node of its data folder, which
// runs in another process. If that process ends, the next request starts another.
type keeperNode struct {
	config   node.EmbedConfig
	launcher background.Launcher
	handover *background.Handover
	// open ends when the engine is closed.
	open     context.Context
	endCalls context.CancelFunc

	mu sync.Mutex // guards at; held while attaching
	// at is nil once the engine is closed.
	at *node.Attachment
}

// joinKeeper starts the background process unless it runs, and resumes the background work of the data folder.
func joinKeeper(ctx context.Context, program string, cfg node.EmbedConfig) (_ *keeperNode, err error) {
	if program, err = exec.LookPath(program); err != nil {
		return nil, fmt.Errorf("the option Background must name a godwit program: %w", err)
	}
	k := &keeperNode{config: cfg}
	// The keeper runs in the folder /.
	if k.launcher.Program, err = filepath.Abs(program); err != nil {
		return nil, err
	}
	if k.config.DataDir, err = filepath.Abs(cfg.DataDir); err != nil {
		return nil, err
	}
	variables := background.OwnVariables()
	variables["NETRC"] = os.DevNull // an engine reads no .netrc file, but a command would
	k.handover, err = background.OpenHandover(ctx, background.Request{Launcher: k.launcher, Config: k.config, Variables: variables})
	if err != nil {
		return nil, err
	}
	if k.at, err = k.handover.Attach(ctx, k.config); err != nil {
		k.handover.Close()
		return nil, err
	}
	k.open, k.endCalls = context.WithCancel(context.WithoutCancel(ctx))
	k.revive(ctx, true)
	return k, nil
}

// revive resumes the work that has lost its keeper. With asked, that includes work that a signal has stopped.
func (k *keeperNode) revive(ctx context.Context, asked bool) {
	folder := background.Folder{DataDir: k.config.DataDir}
	_, err := folder.Revive(ctx, k.launcher, func(t *background.Ticket) bool { return t.Resumable(ctx, asked) })
	if err != nil && k.config.Logger != nil {
		k.config.Logger.WarnContext(ctx, "some background work was not resumed", slog.Any("error", err))
	}
}

// current returns a live attachment.
func (k *keeperNode) current(ctx context.Context) (*node.Attachment, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.at == nil {
		return nil, http.ErrServerClosed
	}
	select {
	case <-k.at.Closed():
	default:
		return k.at, nil
	}
	at, err := k.handover.Attach(ctx, k.config)
	if err != nil {
		return nil, err
	}
	k.at.HTTPClient().CloseIdleConnections()
	k.at = at
	k.revive(ctx, false)
	return at, nil
}

// Do sends a request to the node.
func (k *keeperNode) Do(r *http.Request) (*http.Response, error) {
	// The node outlasts the engine, so nothing else would end a wait when the engine is closed.
	ctx, cancel := context.WithCancelCause(r.Context())
	stop := context.AfterFunc(k.open, func() { cancel(http.ErrServerClosed) })
	context.AfterFunc(ctx, func() { stop() }) // the client cancels each request when it has the response
	at, err := k.current(ctx)
	if err != nil {
		return nil, err
	}
	return at.HTTPClient().Do(r.WithContext(ctx))
}

// Close leaves the node, and lets the keeper exit when its work has ended.
func (k *keeperNode) Close() error {
	k.endCalls()
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.at == nil {
		return nil
	}
	err := k.at.Close(context.Background())
	k.at = nil
	k.handover.Close()
	return err
}
