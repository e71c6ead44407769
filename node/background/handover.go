package background

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/disk"
)

// ErrInit is returned if this process is PID 1 in a container, where its exit kills all other processes.
var ErrInit = errors.New("cannot start a background process when running as PID 1")

// spareRoom is the free space in bytes that the data folder must have.
const spareRoom = 64 << 10

// Handover transfers this process's jobs to a background worker with matching settings. The worker does not exit until
// the Handover is closed. A Handover is safe for concurrent use.
type Handover struct {
	folder    Folder
	launcher  Launcher
	setup     setup
	variables Variables
	users     *os.File
	client    *http.Client
	// waiting is [node.EmbedConfig.Waiting].
	waiting func(why string)
	// Restarted, if not nil, is called when the worker had to be started again.
	Restarted func(context.Context)

	mu sync.Mutex // guards started
	// started is the last worker that this process started, or nil.
	started *Process
}

// Request describes a process that hands its jobs to a worker.
type Request struct {
	Launcher
	// Config is the process's configuration for a node.
	Config node.EmbedConfig
	// Variables is the worker's environment.
	Variables Variables
	// RunsShell is set if a ticket will have a shell command.
	RunsShell bool
}

// OpenHandover prepares a handover. If the jobs could not continue in the background, it fails before anything is
// recorded.
func OpenHandover(ctx context.Context, r Request) (*Handover, error) {
	if os.Getpid() == 1 {
		return nil, ErrInit
	}
	h := &Handover{folder: Folder{r.Config.DataDir}, launcher: r.Launcher, variables: r.Variables, waiting: r.Config.Waiting}
	h.setup = r.setup()
	h.client = &http.Client{Transport: node.SocketTransport(h.dial)}
	var err error
	if h.setup.Key, err = r.key(); err != nil {
		return nil, err
	}
	if err := h.folder.checkSpace(); err != nil {
		return nil, err
	}
	start, err := h.folder.lockStart(ctx)
	if err != nil {
		return nil, err
	}
	defer release(start)
	if h.users, err = openLock(h.folder.path(h.setup.Key + usersSuffix)); err != nil {
		return nil, err
	}
	if _, err := disk.TryRLock(h.users); err != nil { // cannot conflict: the exclusive lock is taken only under the start lock
		return nil, errors.Join(err, h.users.Close())
	}
	return h, nil
}

// setup returns the worker's settings, without its key.
func (r Request) setup() setup {
	s := setup{Environment: environmentOf(r.Variables), Cookies: r.Config.Cookies}
	s.Environment.Slots = r.Config.Slots
	s.Environment.MemoryBudget = int64(r.Config.MemoryBudget)
	return s
}

// key returns a hash that is the same for all processes that can share a worker. A worker reads its settings only once,
// so a command with a new profile, a changed .netrc file or a new godwit version needs a different worker.
func (r Request) key() (string, error) {
	settings, err := json.Marshal(r.Config.Settings())
	if err != nil {
		return "", err
	}
	variables := r.Variables.only(func(name string) bool {
		if r.RunsShell { // a shell command may read any variable, so all must match
			return !slices.Contains([]string{"PWD", "OLDPWD", "SHLVL", "_"}, name)
		}
		return isSetting(name) || classOf(name) == ofLogin
	})
	limits := fmt.Sprint(r.Config.Slots, r.Config.MemoryBudget)
	return digest(machineID(), versionOf(r.Program), versionOf(r.Config.Netrc), settings, variables.list(), limits), nil
}

// versionOf returns a string that changes whenever the file changes.
func versionOf(path string) string {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return path
	}
	return fmt.Sprint(path, info.Size(), info.ModTime().UnixNano())
}

// checkSpace creates the folder, and fails if its disk is full or read-only.
func (f Folder) checkSpace() error {
	if err := f.create(); err != nil {
		return err
	}
	probe, err := f.unnamedFile(make([]byte, spareRoom))
	if err != nil {
		return err
	}
	return probe.Close()
}

// silentConnect is how long Connect waits before it tells the user why.
const silentConnect = 5 * time.Second

// Connect starts the background worker if necessary, and waits until its node is ready.
func (h *Handover) Connect(ctx context.Context) error {
	if h.waiting != nil {
		tell := func() { h.waiting("waiting for the background process, which does not respond; it may be suspended") }
		defer time.AfterFunc(silentConnect, panics.Guard(ctx, tell)).Stop()
	}
	for {
		conn, _, err := h.await(ctx)
		if err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = conn.Close() }))
		_, _ = io.WriteString(conn, "HEAD /readyz HTTP/1.0\r\n\r\n") // the read reports an error
		answer, _ := io.ReadAll(conn)
		stop()
		_ = conn.Close()
		if len(answer) > 0 {
			return nil
		}
		// The worker has failed to start, which the next round reports.
		if retry.Sleep(ctx, lockPoll) != nil {
			return context.Cause(ctx)
		}
	}
}

// Do sends an API request to the worker's node. If the worker has exited, Do starts a new one.
func (h *Handover) Do(r *http.Request) (*http.Response, error) { return h.client.Do(r) }

func (h *Handover) dial(ctx context.Context) (net.Conn, error) {
	conn, waited, err := h.await(ctx)
	if waited && err == nil && h.Restarted != nil {
		h.Restarted(ctx)
	}
	return conn, err
}

// await connects to the worker, and reports whether it was not listening at first.
func (h *Handover) await(ctx context.Context) (_ net.Conn, waited bool, _ error) {
	for pause := lockPoll; ; pause = min(pause*5/4, 25*lockPoll) {
		if conn, err := node.DialWorker(ctx, h.folder.DataDir, h.setup.Key); err == nil {
			return conn, waited, nil
		}
		if err := h.ensureWorker(ctx); err != nil {
			return nil, false, err
		}
		waited = true
		if retry.Sleep(ctx, pause) != nil {
			return nil, false, context.Cause(ctx)
		}
	}
}

// ensureWorker starts the background worker if it is not running. If the previously started worker failed, ensureWorker
// returns that error once instead, so that a damaged data folder does not cause an endless restart loop.
func (h *Handover) ensureWorker(ctx context.Context) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.folder.workerRunning(h.setup.Key) {
		return nil
	}
	if last := h.started; last != nil {
		<-last.exited // it already released its lock
		h.started = nil
		if err := last.Err(); err != nil {
			return err
		}
	}
	start, err := h.folder.lockStart(ctx)
	if err != nil {
		return err
	}
	defer release(start)
	if !h.folder.workerRunning(h.setup.Key) {
		h.started, err = h.folder.start(ctx, h.launcher, h.setup, h.variables)
	}
	return err
}

// Work accumulates the transfers and sync runs to be recorded in a single Ticket.
type Work struct {
	Ticket
	// HasSecret reports whether a remote has its own credentials. It is required.
	HasSecret func(remote string) bool

	demand demand
}

// AddTransfer adds the transfer with the given id. Only the endpoints of t are used.
func (w *Work) AddTransfer(id string, t *pb.Transfer) {
	w.Transfers = append(w.Transfers, id)
	w.addPlaces(t)
}

// AddSync adds the sync run that m describes.
func (w *Work) AddSync(m *pb.Sync, kind RunKind) {
	w.Syncs = append(w.Syncs, SyncRun{Name: m.GetName(), Run: m.GetRun(), RunKind: kind})
	w.addPlaces(m.GetTemplate())
}

func (w *Work) addPlaces(t *pb.Transfer) {
	for _, end := range append([]*pb.Endpoint{t.GetSource(), t.GetDestination()}, t.GetMirrors()...) {
		w.demand.add(end, w.HasSecret)
	}
}

// Empty reports whether no transfers or syncs were added.
func (w *Work) Empty() bool { return len(w.Transfers)+len(w.Syncs) == 0 }

// Commit hands the jobs in w to the background worker by writing a ticket file for them. The jobs then continue even if
// this process exits.
func (h *Handover) Commit(ctx context.Context, w *Work) error {
	if err := h.writeTicket(ctx, w); err != nil {
		return err
	}
	// Restart the worker if it has been killed since we last heard from it.
	if err := h.ensureWorker(ctx); err != nil {
		return errors.Join(err, h.folder.Remove(w.Name))
	}
	h.folder.removeEarlier(w.Name)
	return nil
}

func (h *Handover) writeTicket(ctx context.Context, w *Work) error {
	t := &w.Ticket
	t.Name = Name{ID: t.newID(), Owner: h.setup.Key}
	t.Environment = h.setup.Environment
	t.Needs = w.demand.needs(ctx, t.Environment, h.variables)
	if err := h.folder.sealCookies(t, h.setup.Cookies); err != nil {
		return err
	}
	return h.folder.write(t)
}

// removeEarlier removes the ticket files left by earlier invocations of the same command, so that its follow-up shell
// command runs only once. Each invocation needs a file of its own, because a worker that is finishing the old ticket
// would delete a new one with the same name.
func (f Folder) removeEarlier(latest Name) {
	start, err := f.lockStart(context.Background())
	if err != nil {
		return // the shell command may run twice
	}
	defer release(start)
	names, _ := f.names()
	// If a concurrent identical command has already replaced our ticket, leave its ticket in place.
	if !slices.ContainsFunc(names, func(name Name) bool { return name.ID == latest.ID }) {
		return
	}
	for _, name := range names {
		if name.request() == latest.request() && name.ID != latest.ID {
			_ = f.Remove(name)
		}
	}
}

// Close allows the worker to exit when its jobs finish.
func (h *Handover) Close() {
	h.client.CloseIdleConnections()
	release(h.users)
}
