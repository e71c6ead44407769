package node

import (
	"log/slog"
	"os"
	"path/filepath"

	"godwit/node/config"
	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/transfer/namespace"
)

// openStores opens the object and file stores for results.
func (n *Node) openStores() (err error) {
	if n.state, err = config.ParseStateStore(n.cfg.StateStore); err != nil {
		return err
	}
	for _, warning := range n.state.Warnings() {
		n.cfg.Logger.Warn("ignoring state store parameter", slog.String("reason", warning))
	}
	n.state.S3.Dial = n.cfg.Dialer()
	if budget := n.cfg.Buffers(); budget < n.cfg.MemoryBudget {
		n.cfg.Logger.Info("memory budget reduced to fit the memory limit", slog.String("from", n.cfg.MemoryBudget.String()),
			slog.String("to", budget.String()), slog.String("limit", n.cfg.Memory.Available().String()))
	}
	n.buffers = backend.NewBufferPool(int64(n.cfg.Buffers()))
	n.buffers.SetLargest(int64(n.cfg.LargestPart()))
	n.metrics.Use(n.cfg.Slots, n.buffers, append([]string{n.cfg.DataDir}, n.cfg.FileRoots...))
	observed := n.state // only object connections are observed; the lease covers records
	observed.S3.Observer = n.servers.Observer(namespace.Default)
	open := observed.OpenObjects
	if n.role.foreground {
		open = openWaitingS3 // for jobs on other servers; see identity
	}
	if n.objects, err = open(n.buffers); err != nil {
		return err
	}
	return n.openFiles()
}

// openFiles opens the file store. For a user's command it covers all paths; otherwise it covers the
// roots and the spool.
func (n *Node) openFiles() error {
	var roots []string
	if spool := n.state.SpoolDir(); spool != "" {
		if err := os.MkdirAll(spool, 0o700); err != nil {
			return &config.Error{Key: "state-store", Message: "cannot create spool folder", Err: err}
		}
		roots = append(roots, spool)
	}
	for _, root := range n.cfg.FileRoots {
		roots = append(roots, filepath.Clean(root))
	}
	cfg := file.Config{Buffers: n.buffers, DataDir: n.cfg.DataDir}
	if !n.role.foreground {
		cfg.Roots = roots
		cfg.Mounts = n.roots
	}
	files, err := file.New(cfg)
	if err != nil {
		return &config.Error{Key: "file-root", Message: "cannot open folder", Err: err}
	}
	if !n.role.foreground && len(roots) == 0 {
		files = files.Within(nil, nil) // allows no files, but lets jobs wait for roots that other nodes have
	}
	n.fileStore = files
	return nil
}
