package node

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node/api"
	"godwit/node/config"
	"godwit/node/internal/attach"
)

// lockFile and socketFile are the names of the lock file and Unix socket in an embedded node's data folder.
const (
	lockFile   = "node.lock"
	socketFile = "node.sock"
)

// BackgroundFolder is the subfolder of a data folder that package background uses. It holds shell commands, so
// transfers must not write there.
const BackgroundFolder = "background"

// While another process's node is starting or stopping, Attach retries with a backoff from firstAttachPause to
// lastAttachPause. After silentAttach it tells the user what it is waiting for.
const (
	firstAttachPause = 2 * time.Millisecond
	lastAttachPause  = 50 * time.Millisecond
	silentAttach     = 3 * time.Second
)

// EmbeddedName is the node name used by all processes that share a data folder, so that each one resumes its
// predecessor's jobs.
const EmbeddedName = record.LocalNode

// EmbedConfig specifies the data dir to share, and the settings to use if this process runs its
// node. Login, Netrc, SSH and this process's environment apply to the transfers of this attachment,
// even if another process runs the node.
type EmbedConfig struct {
	// DataDir is the folder that holds the node's state, secrets key, lock file and socket. It is required.
	DataDir string
	// Version is the version string shown to users. Logger is optional.
	Version string
	Logger  *slog.Logger
	// Slots and MemoryBudget are as in [config.Config], but Slots limits only this attachment's transfers.
	Slots        int
	MemoryBudget config.ByteSize
	// Login, if not nil, returns the user's credentials for a host reached through a mirror or redirect.
	Login func(host string) (name, password string, ok bool)
	// Netrc is the path of the file that Login reads.
	Netrc string
	// Cookies apply to the downloads from http:// and https:// URLs.
	Cookies Cookies
	// SSH is the user's ssh setup.
	SSH SSH
	// Group is the Unix group for the files that transfers create. If it is 0, this process's primary group is used;
	// see [attach.View.WithGroup].
	Group int
	// Library is set for a program other than godwit. Such a program always runs the node itself, and fails with
	// [ErrInUse] if it cannot. Its node resumes unfinished jobs and runs schedules like a service, but leaves crash
	// reports and service manager notifications to the program.
	Library bool
	// Keeper is this process's name if it is a background worker. HandsOverTo names the background worker that takes
	// over this process's jobs, which then run with the worker's settings.
	Keeper, HandsOverTo string
	// LeaveToBackgroundWorker, if not nil, is called before each attempt to attach. While it returns true, this process
	// waits for the background worker to run the node instead of running it itself. Otherwise background jobs would be
	// stopped and restarted when this process exits.
	LeaveToBackgroundWorker func(context.Context) (bool, error)
	// BackgroundTransfers, if not nil, returns the IDs of the transfers that background jobs wait for.
	BackgroundTransfers func() map[string]bool
	// Waiting, if not nil, is called once with a message for the user if the node does not respond.
	Waiting func(why string)
}

// ErrInUse is returned if a library cannot get exclusive use of a data folder.
var ErrInUse = errors.New("data folder is in use")

// AttachedURL is the base URL for API requests made with the HTTP client of an [Attachment].
const AttachedURL = "http://localhost"

// Attachment is a connection to the node of a data dir, which runs in this process or in another.
type Attachment struct {
	client *http.Client
	closed chan struct{}
	// stop stops the node or, if another process runs the node, only detaches from it.
	stop context.CancelFunc
	// callers tracks the attached commands. It is nil if the node runs in another process.
	callers *attach.Registry
	// err is the exit error of the node in this process. It is set before closed is closed.
	err error
}

// Attach connects to the single node that all processes on a data folder share. The first process runs the node, and
// the others use it through a socket. When the hosting process exits, the Closed channel is closed, and the next
// process to call Attach runs the node.
//
// Attach waits for a node that is starting or stopping, until ctx is done.
func Attach(ctx context.Context, cfg EmbedConfig) (*Attachment, error) {
	settings, secrets := cfg.ownSettings()
	return attachWith(ctx, cfg, settings, secrets)
}

func attachWith(ctx context.Context, cfg EmbedConfig, settings attach.Settings, secrets attach.Secrets) (*Attachment, error) {
	full, err := config.Config{
		Name:         EmbeddedName,
		DataDir:      cfg.DataDir,
		Version:      cfg.Version,
		Logger:       cfg.Logger,
		Slots:        cfg.Slots,
		MemoryBudget: cfg.MemoryBudget,
	}.Validate()
	if err != nil {
		return nil, err
	}
	if cfg.MemoryBudget == 0 { // an explicit budget overrides the memory limit check
		full.Memory = config.OwnMemory()
	}
	if err := os.MkdirAll(full.DataDir, 0o700); err != nil {
		return nil, &config.Error{
			Key:     "data-dir",
			Message: "cannot create folder; choose another with --data-dir",
			Err:     err,
		}
	}
	socket, err := socketPath(full.DataDir)
	if err != nil {
		return nil, err
	}
	if cfg.Library {
		lock, err := lockAll(full.DataDir)
		if err != nil {
			return nil, err
		}
		return host(ctx, full, role{foreground: true, library: true, lock: lock}, settings, secrets, socket)
	}
	silence := time.AfterFunc(silentAttach, panics.Guard(ctx, func() {
		if cfg.Waiting != nil {
			cfg.Waiting(readHolder(full.DataDir).whyWaiting(full.DataDir))
		}
	}))
	defer silence.Stop()
	for pause := firstAttachPause; ; pause = min(pause*5/4, lastAttachPause) {
		lock, err := cfg.lockToHost(ctx, full.DataDir)
		if err != nil {
			return nil, err
		}
		if lock != nil {
			silence.Stop()
			full.Slots = max(full.Slots, config.DefaultSlots) // a lower limit applies only to this process's transfers
			r := role{foreground: true, backgroundWorker: cfg.Keeper != "", backgroundTransfers: cfg.BackgroundTransfers, lock: lock}
			return host(ctx, full, r, settings, secrets, socket)
		}
		a, err := joinHolder(ctx, full.DataDir, socket, settings, secrets)
		if err == nil || errors.Is(err, errors.New("node did not upgrade the connection")) {
			return a, err
		}
		if err := retry.Sleep(ctx, pause); err != nil {
			return nil, context.Cause(ctx)
		}
	}
}

// lockToHost acquires the data folder lock so that this process can run the node. It returns a nil lock if another
// process is running the node or is about to.
func (cfg *EmbedConfig) lockToHost(ctx context.Context, dataDir string) (io.Closer, error) {
	if cfg.LeaveToBackgroundWorker != nil {
		if leave, err := cfg.LeaveToBackgroundWorker(ctx); leave || err != nil {
			return nil, err
		}
	}
	lock, err := tryLock(filepath.Join(dataDir, lockFile))
	if err != nil && !errors.Is(err, errLocked) {
		return nil, &config.Error{Key: "data-dir", Message: "cannot lock folder", Err: err}
	}
	return lock, nil
}

// joinHolder connects to the node run by the process that holds the data folder lock. It tries the default socket
// first, and then the one named in the lock file.
func joinHolder(ctx context.Context, dataDir, socket string, settings attach.Settings, secrets attach.Secrets) (*Attachment, error) {
	a, err := join(ctx, socket, settings, secrets)
	if err == nil {
		return a, nil
	}
	named, untrusted := readHolder(dataDir).trustedSocket()
	if untrusted != nil || named == socket {
		return nil, err
	}
	return join(ctx, named, settings, secrets)
}

// host runs the node in this process. It takes ownership of r.lock.
func host(ctx context.Context, cfg config.Config, r role, settings attach.Settings, secrets attach.Secrets, socket string) (*Attachment, error) {
	r.lock = announceHolder(cfg.DataDir, socket, r.lock)
	listener, err := listenPrivate(socket)
	if err != nil {
		return nil, errors.Join(&config.Error{Key: "data-dir", Message: "cannot create socket; choose a folder with a shorter path or on another file system", Err: err}, r.lock.Close())
	}
	r.listener = listener
	n, err := newNode(cfg, r)
	if err != nil {
		return nil, errors.Join(err, listener.Close(), r.lock.Close())
	}
	id, detach, err := n.callers.Attach(settings, secrets)
	if err != nil {
		return nil, errors.Join(err, listener.Close(), r.lock.Close())
	}
	if r.library {
		n.callers.SetDefault(id)
	}
	if err := clearSpool(n.state.SpoolDir()); err != nil {
		n.cfg.Logger.WarnContext(ctx, "failed to remove incomplete spool files", slog.Any("error", err))
	}
	// Ignore the cancellation of ctx, because the node must keep running after this call returns, until Close stops it.
	runCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	a := &Attachment{closed: make(chan struct{}), stop: stop, callers: n.callers}
	a.client = &http.Client{Transport: asCaller{&inProcess{
		Transport: socketTransport(socket),
		handler:   n.server.Handler,
		ended:     a.closed,
	}, id}}
	go func() {
		defer close(a.closed)
		defer detach()
		a.err = n.Run(runCtx)
	}()
	select {
	case <-n.readiness.became:
		return a, nil
	case <-a.closed:
		stop()
		return nil, a.err
	case <-ctx.Done():
		stop()
		<-a.closed
		return nil, context.Cause(ctx)
	}
}

// clearSpool removes partial spool files left by a killed process. That is safe because only the lock holder writes to
// the spool.
func clearSpool(folder string) error {
	entries, err := os.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		// Partial spool files start with a dot; complete ones do not.
		if strings.HasPrefix(entry.Name(), ".") {
			err = errors.Join(err, os.Remove(filepath.Join(folder, entry.Name())))
		}
	}
	return err
}

// join connects to another process's node, if it is ready.
func join(ctx context.Context, socket string, settings attach.Settings, secrets attach.Secrets) (*Attachment, error) {
	runCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, stop)() // ctx applies only until join returns
	plain := socketTransport(socket)
	a := &Attachment{client: &http.Client{Transport: plain}, closed: make(chan struct{}), stop: stop}
	serve, err := a.introduce(runCtx, plain, settings, secrets)
	if err == nil {
		err = a.ready(ctx)
	}
	if err != nil {
		stop()
		plain.CloseIdleConnections()
		return nil, err
	}
	go func() {
		defer close(a.closed)
		serve(runCtx)
	}()
	return a, nil
}

// introduce connects to the node and sends this process's settings. It returns a function that answers the node's
// queries on that connection until ctx is done or the node stops.
func (a *Attachment) introduce(ctx context.Context, plain transport, settings attach.Settings, secrets attach.Secrets) (func(context.Context), error) {
	stream, err := a.call(ctx, api.AttachPath, http.Header{"Connection": {"Upgrade"}, "Upgrade": {attach.Protocol}})
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = stream.Close() }))
	conn, upgraded := stream.(io.ReadWriter)
	if !upgraded {
		return nil, errors.New("node did not upgrade the connection")
	}
	id, serve, err := attach.Introduce(conn, settings, secrets)
	a.client.Transport = asCaller{plain, id}
	return serve, err
}

// ready returns an error unless the node is serving.
func (a *Attachment) ready(ctx context.Context) error {
	body, err := a.call(ctx, "/readyz", http.Header{})
	if err != nil {
		return err
	}
	return body.Close()
}

func (a *Attachment) call(ctx context.Context, path string, header http.Header) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, AttachedURL+path, nil)
	if err != nil {
		return nil, err
	}
	req.Header = header
	resp, err := a.client.Do(req)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusSwitchingProtocols {
		return nil, errors.Join(errStarting, resp.Body.Close())
	}
	return resp.Body, nil
}

// HTTPClient returns a client that sends requests for [AttachedURL] to the node.
func (a *Attachment) HTTPClient() *http.Client { return a.client }

// Hosting reports whether the node runs in this process, in which case its jobs stop when the process exits.
func (a *Attachment) Hosting() bool { return a.callers != nil }

// Guests returns how many other processes use the node in this process.
func (a *Attachment) Guests() int {
	if !a.Hosting() {
		return 0
	}
	return a.callers.Guests()
}

// Closed returns a channel that is closed when the node stops, cleanly or not.
func (a *Attachment) Closed() <-chan struct{} { return a.closed }

// Close stops the node if it runs in this process. The node halts and records its transfers, and
// other processes take over. Otherwise Close only detaches. It returns the node's error, or ctx's
// error if the node did not stop in time.
func (a *Attachment) Close(ctx context.Context) error {
	a.stop()
	select {
	case <-a.closed:
		a.client.CloseIdleConnections()
		return a.err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// socketConnections is how many idle connections to the node a process keeps.
const socketConnections = 32

// socketTransport sends requests through a socket. It uses HTTP/1.1, for which a stopping server
// closes idle connections immediately. With HTTP/2 the server waits a second for streams that might
// be in flight, which would delay every command.
func socketTransport(socket string) *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
		MaxIdleConnsPerHost: socketConnections,
		DisableCompression:  true,
	}
}
