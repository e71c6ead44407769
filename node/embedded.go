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
	"slices"
	"strings"

	"godwit/node/config"
)

// BackgroundFolder is the subfolder of a data folder that package background uses. It holds shell commands, so
// transfers must not write there.
const BackgroundFolder = "background"

// EmbedConfig specifies the data folder and the settings of a node that runs in this process.
type EmbedConfig struct {
	// DataDir is the folder that holds the node's state, secrets key, lock file and socket. It is required.
	DataDir string
	// Version is the version string shown to users. Logger is optional.
	Version string
	Logger  *slog.Logger
	// Slots and MemoryBudget are as in [config.Config].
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
	// Group is the Unix group for the files that transfers create. If it is 0, or this process may not use it, the
	// primary group is used.
	Group int
	// Library is set for a program other than godwit. Such a program fails with [ErrInUse]
	// if another process is using the data folder. Its node resumes unfinished jobs and runs schedules like a service, but leaves crash
	// reports and service manager notifications to the program.
	Library bool
	// Worker is this process's key if it is a background worker; see [DialWorker].
	Worker string
	// BackgroundTransfers, if not nil, returns the IDs of the transfers that background jobs wait for.
	BackgroundTransfers func() map[string]bool
	// Waiting, if not nil, is called once with a message for the user if a request waits for another process.
	Waiting func(why string)
}

// ErrInUse is returned if a library cannot get exclusive use of a data folder.
var ErrInUse = errors.New("data folder is in use")

// AttachedURL is the base URL for API requests made with the HTTP client of an [Attachment].
const AttachedURL = "http://localhost"

// Attachment is a node that runs in this process on a data folder.
type Attachment struct {
	name, socket string
	engine       *engine
	client       *http.Client
	closed       chan struct{}
	stop         context.CancelFunc
	// err is the exit error of the node. It is set before closed is closed.
	err error
}

// NodeConfig returns the validated configuration of the node.
func (cfg EmbedConfig) NodeConfig() (config.Config, error) {
	return config.Config{
		Name:         EmbeddedName,
		DataDir:      cfg.DataDir,
		Version:      cfg.Version,
		Logger:       cfg.Logger,
		Slots:        cfg.Slots,
		MemoryBudget: cfg.MemoryBudget,
	}.Validate()
}

// Attach starts a node in this process. It shows the jobs of all processes on the data folder, but runs only those that
// it is asked to. The context applies only to the start.
func Attach(ctx context.Context, cfg EmbedConfig) (*Attachment, error) {
	full, err := cfg.NodeConfig()
	if err != nil {
		return nil, err
	}
	full.Memory = config.OwnMemory()
	if cfg.MemoryBudget != 0 { // an explicit budget overrides the memory limit check
		full.Memory = config.Memory{Machine: full.Memory.Available()}
	}
	if err := createDataDir(filepath.Join(full.DataDir, nodesFolder)); err != nil {
		return nil, err
	}
	if !cfg.Library {
		full.Slots = max(full.Slots, config.DefaultSlots) // a lower limit becomes actors.Config.MaxFiles
	}
	own, err := lockNodeFolder(full.DataDir, &cfg)
	if _, isConfig := errors.AsType[*config.Error](err); isConfig || errors.Is(err, ErrInUse) {
		return nil, err
	} else if err != nil {
		return nil, &config.Error{Key: "data-dir", Message: "cannot lock folder", Err: err}
	}
	full.Name = own.name
	listener, err := listenPrivate(own.holder.Socket)
	if err != nil {
		return nil, errors.Join(&config.Error{Key: "data-dir", Message: "cannot create socket; choose a folder with a shorter path or on another file system", Err: err}, own.Close())
	}
	n, err := newNode(full, role{foreground: true, library: cfg.Library, embed: cfg, own: own, lock: own, listener: listener})
	if err != nil {
		return nil, errors.Join(err, listener.Close(), own.Close())
	}
	if err := clearSpool(n.state.SpoolDir(), full.DataDir); err != nil {
		n.cfg.Logger.WarnContext(ctx, "failed to remove incomplete spool files", slog.Any("error", err))
	}
	return runEmbedded(ctx, n)
}

// runEmbedded runs a node until the result is closed, and returns once it is ready.
func runEmbedded(ctx context.Context, n *Node) (*Attachment, error) {
	// Ignore the cancellation of ctx, because the node must keep running after this call returns, until Close stops it.
	runCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	a := &Attachment{engine: n.engine, name: n.cfg.Name, socket: n.role.own.holder.Socket, closed: make(chan struct{}), stop: stop}
	transport := SocketTransport(func(ctx context.Context) (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "unix", a.socket) })
	a.client = &http.Client{Transport: &inProcess{Transport: transport, handler: n.server.Handler, ended: a.closed}}
	go func() {
		defer close(a.closed)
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

// spoolTagPrefix precedes the incarnation of an embedded node in the names of its partial spool files.
const spoolTagPrefix = "-by-"

// clearSpool removes partial spool files left by a killed process. Which processes are alive is checked after the
// listing. A file without a tag may belong to any of them.
func clearSpool(folder, dataDir string) error {
	entries, err := os.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		// Partial spool files start with a dot; complete ones do not.
		if strings.HasPrefix(entry.Name(), ".") && !mayBeInUse(entry.Name(), lockedFolders(dataDir)) {
			err = errors.Join(err, os.Remove(filepath.Join(folder, entry.Name())))
		}
	}
	return err
}

// mayBeInUse reports whether a node in one of the folders, which include this node's, may be writing a partial spool file.
func mayBeInUse(name string, folders []string) bool {
	_, tag, isTagged := strings.Cut(name, spoolTagPrefix)
	if !isTagged {
		return len(folders) > 1
	}
	return slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(tag, readHolder(folder).Incarnation) })
}

// HTTPClient returns a client that sends requests for [AttachedURL] to the node.
func (a *Attachment) HTTPClient() *http.Client { return a.client }

// Closed returns a channel that is closed when the node stops, cleanly or not.
func (a *Attachment) Closed() <-chan struct{} { return a.closed }

// AddPipe lets a transfer read the rest of an input whose start is spooled; see [actors.System.AddPipe].
func (a *Attachment) AddPipe(start string, rest io.Reader, interrupt func()) (remove func(), err error) {
	return a.engine.AddPipe(start, rest, interrupt)
}

// Name returns the name of the node.
func (a *Attachment) Name() string { return a.name }

// Close stops the node, which halts and records its transfers. It returns the node's error, or ctx's error if the node
// did not stop in time.
func (a *Attachment) Close(ctx context.Context) error {
	a.client.CloseIdleConnections() // the node would wait for them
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

// SocketTransport sends requests through the sockets that dial opens. It uses HTTP/1.1, for which a stopping server
// closes idle connections immediately. With HTTP/2 the server waits a second for streams that might
// be in flight, which would delay every command.
func SocketTransport(dial func(context.Context) (net.Conn, error)) *http.Transport {
	return &http.Transport{
		DialContext:         func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
		MaxIdleConnsPerHost: socketConnections,
		DisableCompression:  true,
	}
}
