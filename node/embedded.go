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

	"godwit/node/api"
	"godwit/node/callers"
	"godwit/node/config"
	"godwit/node/statestore"
	"godwit/panics"
	"godwit/storage"
	"godwit/storage/recordlog"
)

// lockFile and socketFile lie in the data dir of an embedded node.
const (
	lockFile   = "node.lock"
	socketFile = "node.sock"
)

// attachPause is how long Attach waits before it looks again, while another
// process is about to serve or about to end.
const attachPause = 50 * time.Millisecond

// embeddedName is the node name of all processes that share a data dir: each
// continues what the one before left.
const embeddedName = "local"

// EmbedConfig says which data dir to share, and how the node in it works if this process is the one
// to run it. Login, Netrc, SSH and the environment of this process apply to the transfers of this
// attachment, whichever process runs the node.
type EmbedConfig struct {
	// DataDir holds state, key, lock and socket. Required.
	DataDir string
	// Version is shown to users; Logger may be nil.
	Version string
	Logger  *slog.Logger
	// Slots and MemoryBudget are as in [config.Config].
	Slots        int
	MemoryBudget config.ByteSize
	// Login tells the user's login at a host that a mirror or redirect leads to; nil
	// for none.
	Login func(host string) (name, password string, ok bool)
	// Netrc is the path of the file that Login reads.
	Netrc string
	// Cookies apply to the downloads from http:// and https:// URLs.
	Cookies Cookies
	// SSH is what the user has set up for ssh.
	SSH SSH
}

// AttachedURL is the URL of the API for the client of an [Attachment].
const AttachedURL = "http://localhost"

// Attachment is the way to the node of a data dir, in this process or another.
type Attachment struct {
	client *http.Client
	closed chan struct{}
	// stop ends the node, or only our interest in it.
	stop    context.CancelFunc
	hosting bool
	// err is why the node in this process ended; set before closed is.
	err error
}

// Attach returns the way to the one node that all processes on a data dir
// share. The first runs it; the others use it through a socket. When the process
// that runs it ends, Closed tells, and whoever calls Attach first is next.
//
// It waits, within ctx, for a node that is starting or ending.
func Attach(ctx context.Context, cfg EmbedConfig) (*Attachment, error) {
	settings, secrets := cfg.ownSettings()
	return attachWith(ctx, cfg, settings, secrets)
}

func attachWith(ctx context.Context, cfg EmbedConfig, settings callers.Settings, secrets callers.Secrets) (*Attachment, error) {
	full, err := config.Config{
		Name: embeddedName, DataDir: cfg.DataDir, Version: cfg.Version, Logger: cfg.Logger,
		Slots: cfg.Slots, MemoryBudget: cfg.MemoryBudget,
	}.Validate()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(full.DataDir, 0o700); err != nil {
		return nil, &config.Error{Key: "data-dir", Message: "cannot be created; choose another folder with --data-dir", Err: err}
	}
	socket, err := socketPath(full.DataDir)
	if err != nil {
		return nil, err
	}
	timer := time.NewTicker(attachPause)
	defer timer.Stop()
	for {
		lock, err := tryLock(filepath.Join(full.DataDir, lockFile))
		if err == nil {
			return host(ctx, full, settings, secrets, socket, lock)
		}
		if !errors.Is(err, errLocked) {
			return nil, &config.Error{Key: "data-dir", Message: "cannot be locked", Err: err}
		}
		if a, err := join(ctx, socket, settings, secrets); err == nil {
			return a, nil
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-timer.C:
		}
	}
}

// host runs the node in this process. It takes over lock.
func host(ctx context.Context, cfg config.Config, settings callers.Settings, secrets callers.Secrets, socket string, lock io.Closer) (*Attachment, error) {
	listener, err := listenPrivate(socket)
	if err != nil {
		return nil, errors.Join(&config.Error{Key: "data-dir", Message: "cannot hold a socket; choose a folder on another file system, or with a shorter path", Err: err}, lock.Close())
	}
	n, err := newNode(cfg, role{foreground: true, listener: listener})
	if err != nil {
		return nil, errors.Join(err, listener.Close(), lock.Close())
	}
	id, detach, err := n.callers.Attach(settings, secrets)
	if err != nil {
		return nil, errors.Join(err, listener.Close(), lock.Close())
	}
	if err := clearSpool(n.state.SpoolDir()); err != nil {
		n.cfg.Logger.WarnContext(ctx, "partly spooled sources are left behind", slog.Any("error", err))
	}
	// The node outlives the call, and ends by Close.
	runCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	a := &Attachment{closed: make(chan struct{}), stop: stop, hosting: true}
	a.client = &http.Client{Transport: asCaller{&inProcess{Transport: socketTransport(socket), handler: n.server.Handler, ended: a.closed}, id}}
	go func() {
		defer close(a.closed)
		defer detach()
		// The lock goes last: who gets it finds all records released.
		a.err = errors.Join(n.Run(runCtx), lock.Close())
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

// openRecords opens the state store. A node that works for a command notes what has ended.
func (n *Node) openRecords() (storage.RecordStore, error) {
	if n.role.foreground && n.state.Dir != "" {
		return recordlog.OpenAndVisit(n.state.Dir, n.ended.Update)
	}
	records, err := n.state.OpenRecords()
	if err != nil || n.state.Dir != "" {
		return records, err
	}
	return statestore.NewClient(records), nil
}

// clearSpool removes what a process that was killed had spooled in part. Whoever has
// the lock is the only one who spools there.
func clearSpool(folder string) error {
	entries, err := os.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		// Whole sources have names without a dot.
		if strings.HasPrefix(entry.Name(), ".") {
			err = errors.Join(err, os.Remove(filepath.Join(folder, entry.Name())))
		}
	}
	return err
}

// join uses the node of another process, if it is ready.
func join(ctx context.Context, socket string, settings callers.Settings, secrets callers.Secrets) (*Attachment, error) {
	runCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, stop)() // until it has joined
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

// introduce opens the connection that lasts as long as ctx and the node, and sends the settings of
// this process. The function that it returns serves the connection until it ends.
func (a *Attachment) introduce(ctx context.Context, plain transport, settings callers.Settings, secrets callers.Secrets) (func(context.Context), error) {
	stream, err := a.call(ctx, api.AttachPath, http.Header{"Connection": {"Upgrade"}, "Upgrade": {callers.Protocol}})
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, panics.Guard(ctx, func() { _ = stream.Close() }))
	conn, upgraded := stream.(io.ReadWriter)
	if !upgraded {
		a.client.Transport = toEarlierVersion{plain}
		return func(context.Context) { _, _ = io.Copy(io.Discard, stream) }, nil
	}
	id, serve, err := callers.Introduce(conn, settings, secrets)
	a.client.Transport = asCaller{plain, id}
	return serve, err
}

// ready fails unless the node serves.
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

// HTTPClient sends requests for [AttachedURL] to the node.
func (a *Attachment) HTTPClient() *http.Client { return a.client }

// Hosting tells that the node runs in this process: what it does ends with it.
func (a *Attachment) Hosting() bool { return a.hosting }

// Closed is closed when the node has ended, in good order or not.
func (a *Attachment) Closed() <-chan struct{} { return a.closed }

// Close ends the node when it runs in this process, halting and recording its
// transfers; others take over. Otherwise it only lets go. It returns why the
// node failed, or ctx's error when the node did not end in time.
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

// socketTransport sends requests through a socket, with HTTP/1.1: a server ends its
// idle connections at once when it stops, whereas HTTP/2 waits a second for
// streams that might be on their way, which every command would wait for.
func socketTransport(socket string) *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
		MaxIdleConnsPerHost: socketConnections,
		DisableCompression:  true,
	}
}
