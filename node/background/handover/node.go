// Package handover connects a Go program to a data folder's background worker and hands off the jobs that each API
// call starts. Package embedded uses it directly; package godwit uses it through package relay.
package handover

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"

	"godwit/client"
	"godwit/node"
	"godwit/node/background"
)

// Node is the connection to the node of a data folder, which runs in another process. If that process ends, the next
// request starts another. It is safe for concurrent use.
type Node struct {
	// Client sends its calls through [Node.Intercept] and [Node.Do].
	Client *client.Client

	// commands has the shell command for each name that a completion group may have as its exec.
	commands map[string]string
	// workingDir is where the commands run, so that a relative name means the same to them as to this process.
	workingDir string
	config     node.EmbedConfig
	launcher   background.Launcher
	handover   *background.Handover
	// open ends with Close.
	open     context.Context
	endCalls context.CancelFunc
	// interrupted reports that a context has ended during a call, whose work may have started without a ticket.
	interrupted atomic.Bool

	mu sync.Mutex // guards at; held while attaching
	// at is nil after Close.
	at *node.Attachment
}

// Join starts the background process unless it runs, and resumes the background work of the data folder. The commands
// are programs with their arguments, by the names that completion groups use.
func Join(ctx context.Context, program string, cfg node.EmbedConfig, commands map[string][]string) (_ *Node, err error) {
	if program, err = exec.LookPath(program); err != nil {
		return nil, fmt.Errorf("Options.Background must be a godwit executable: %w", err)
	}
	workingDir, _ := os.Getwd() // the folder may have been removed
	n := &Node{config: cfg, workingDir: cmp.Or(workingDir, "/")}
	if n.commands, err = shellCommands(commands); err != nil {
		return nil, err
	}
	if n.Client, err = client.New(client.Config{Servers: []string{node.AttachedURL}, HTTPClient: n, Intercept: n.Intercept}); err != nil {
		return nil, err
	}
	// The worker runs in the folder /.
	if n.launcher.Program, err = filepath.Abs(program); err != nil {
		return nil, err
	}
	if n.config.DataDir, err = filepath.Abs(cfg.DataDir); err != nil {
		return nil, err
	}
	request := background.Request{Launcher: n.launcher, Config: n.config, Variables: workerVariables(), RunsShell: len(commands) > 0}
	if n.handover, err = background.OpenHandover(ctx, request); err != nil {
		return nil, err
	}
	if n.at, err = n.handover.Attach(ctx, n.config); err != nil {
		n.handover.Close()
		return nil, err
	}
	n.open, n.endCalls = context.WithCancel(context.WithoutCancel(ctx))
	n.warn(ctx, n.updateCommands(ctx))
	n.resumeTickets(ctx, func(t *background.Ticket) bool { return t.Resumable(ctx, true) })
	n.settleGroups(ctx)
	n.warn(ctx, n.adopt(ctx))
	// This only waits for the workers. A transfer that the program adds to a queue would otherwise overtake the others.
	ResumeQueues(ctx, n.Client, n.folder(), func(*background.Ticket) bool { return false })
	return n, nil
}

func workerVariables() background.Variables {
	variables := background.OwnVariables()
	variables["NETRC"] = os.DevNull // an engine reads no .netrc file, but a command would
	// A program that a group has started would otherwise get a worker of its own each time.
	for _, name := range []string{"GODWIT_GROUP", "GODWIT_STATUS", "GODWIT_ATTENTION", "GODWIT_TASK_ID"} {
		delete(variables, name)
	}
	return variables
}

func (n *Node) folder() background.Folder { return background.Folder{DataDir: n.config.DataDir} }

// resumeTickets gives a worker to the selected tickets among those that have none.
func (n *Node) resumeTickets(ctx context.Context, selects func(*background.Ticket) bool) {
	_, err := n.folder().Resume(ctx, n.launcher, selects)
	n.warn(ctx, err)
}

// warn logs an error of resuming work, unless it is nil.
func (n *Node) warn(ctx context.Context, err error) {
	if err != nil && n.config.Logger != nil {
		n.config.Logger.WarnContext(ctx, "failed to resume some background jobs", slog.Any("error", err))
	}
}

// current returns a live attachment.
func (n *Node) current(ctx context.Context) (*node.Attachment, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.at == nil {
		return nil, http.ErrServerClosed
	}
	select {
	case <-n.at.Closed():
	default:
		return n.at, nil
	}
	at, err := n.handover.Attach(ctx, n.config)
	if err != nil {
		return nil, err
	}
	n.at.HTTPClient().CloseIdleConnections()
	n.at = at
	n.resumeTickets(ctx, func(t *background.Ticket) bool { return t.Resumable(ctx, false) })
	return at, nil
}

// Do sends a request to the node.
func (n *Node) Do(r *http.Request) (*http.Response, error) {
	// The node outlasts this connection, so nothing else would end a wait after Close.
	ctx, cancel := context.WithCancelCause(r.Context())
	stop := context.AfterFunc(n.open, func() { cancel(http.ErrServerClosed) })
	context.AfterFunc(ctx, func() { stop() }) // the client cancels each request when it has the response
	at, err := n.current(ctx)
	if err != nil {
		return nil, err
	}
	return at.HTTPClient().Do(r.WithContext(ctx))
}

// Close leaves the node, and lets the worker exit when its work has ended.
func (n *Node) Close() error {
	if n.interrupted.Swap(false) {
		n.warn(n.open, n.adopt(n.open))
	}
	n.endCalls()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.at == nil {
		return nil
	}
	err := n.at.Close(context.Background())
	n.at = nil
	n.handover.Close()
	return err
}
