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

// Node is a connection to the node of a background worker. If that process exits, the next request
// starts a new one. It is safe for concurrent use.
type Node struct {
	// Client sends its calls through [Node.Intercept] and [Node.Do].
	Client *client.Client

	// commands maps the command names available to completion groups to shell command lines.
	commands map[string]string
	// workingDir is the commands' working directory, so that they resolve relative paths like this process.
	workingDir string
	config     node.EmbedConfig
	launcher   background.Launcher
	handover   *background.Handover
	// open is a context that is canceled when Close is called.
	open     context.Context
	endCalls context.CancelFunc
	// interrupted is set if a call was canceled. Such a call may have started jobs without handing them to the
	// background worker.
	interrupted atomic.Bool
	closed      sync.Once
}

// Join starts the background worker if necessary, and resumes the data folder's background jobs. commands maps the
// names used by completion groups to programs and their arguments.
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
	// Use absolute paths, because the worker runs in /.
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
	if err = n.handover.Connect(ctx); err != nil {
		n.handover.Close()
		return nil, err
	}
	n.handover.Restarted = func(ctx context.Context) {
		n.resumeTickets(ctx, func(t *background.Ticket) bool { return t.Resumable(ctx, false) })
	}
	n.open, n.endCalls = context.WithCancel(context.WithoutCancel(ctx))
	n.warn(ctx, n.updateCommands(ctx))
	n.resumeTickets(ctx, func(t *background.Ticket) bool { return t.Resumable(ctx, true) })
	n.settleGroups(ctx)
	n.warn(ctx, n.adopt(ctx))
	// Wait for the workers to resume interrupted transfers, so that new transfers added to a queue do not overtake
	// them. The callback always returns false, so ResumeQueues only waits and resumes nothing itself.
	ResumeQueues(ctx, n.Client, n.folder(), func(*background.Ticket) bool { return false })
	return n, nil
}

func workerVariables() background.Variables {
	variables := background.OwnVariables()
	variables["NETRC"] = os.DevNull // unlike the CLI, an engine does not read .netrc
	// Remove the variables that are set for a completion group's command. They differ for each run, so a program
	// launched by a group would otherwise start a new worker every time instead of sharing one.
	for _, name := range []string{"GODWIT_GROUP", "GODWIT_STATUS", "GODWIT_ATTENTION", "GODWIT_TASK_ID"} {
		delete(variables, name)
	}
	return variables
}

func (n *Node) folder() background.Folder { return background.Folder{DataDir: n.config.DataDir} }

// resumeTickets assigns the selected idle tickets to a worker.
func (n *Node) resumeTickets(ctx context.Context, selects func(*background.Ticket) bool) {
	_, err := n.folder().Resume(ctx, n.launcher, selects)
	n.warn(ctx, err)
}

// warn logs a failure to resume jobs, unless err is nil.
func (n *Node) warn(ctx context.Context, err error) {
	if err != nil && n.config.Logger != nil {
		n.config.Logger.WarnContext(ctx, "failed to resume some background jobs", slog.Any("error", err))
	}
}

// Do sends a request to the node.
func (n *Node) Do(r *http.Request) (*http.Response, error) {
	if n.open.Err() != nil {
		return nil, http.ErrServerClosed
	}
	// The node outlives this connection, so Close must cancel pending requests itself.
	ctx, cancel := context.WithCancelCause(r.Context())
	stop := context.AfterFunc(n.open, func() { cancel(http.ErrServerClosed) })
	context.AfterFunc(ctx, func() { stop() }) // the client cancels each request when it has the response
	return n.handover.Do(r.WithContext(ctx))
}

// Close detaches from the node, and allows the worker to exit when its jobs finish.
func (n *Node) Close() error {
	if n.interrupted.Swap(false) {
		n.warn(n.open, n.adopt(n.open))
	}
	n.endCalls()
	n.closed.Do(n.handover.Close)
	return nil
}
