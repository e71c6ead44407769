package node

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/internal/retry"
	"godwit/node/config"
	"godwit/node/health/shortage"
)

// A warning identifies a problem that an operator should fix. Unlike an impairment, it does not move jobs. The node
// logs it, broadcasts its name to the other nodes, and includes its description in Hello responses.
const (
	warnCertificate = "certificate"
	warnReload      = "reload-failed"
	warnRestart     = "restart-needed"
	warnHosts       = "hosts-differ"
	warnTokens      = "tokens-differ"
	warnEgress      = "egress-differs"
	warnCommands    = "commands-differ"
	warnDrained     = "all-drained"
	warnNewCluster  = "new-cluster"
	warnRoots       = "roots-differ"
	warnDataDir     = "data-dir-full"
	warnHistory     = "history-large"
	warnRollback    = "store-rolled-back"
	warnStoreFull   = "store-full"
)

func allWarnings() []string {
	return []string{
		warnCertificate, warnReload, warnRestart, warnHosts, warnTokens, warnEgress, warnCommands,
		warnDrained, warnNewCluster, warnRoots, warnDataDir, warnHistory, warnRollback, warnStoreFull,
	}
}

const (
	// warningInterval is how often a node checks for warning conditions.
	warningInterval = 15 * time.Second
	// minDataSpace is the free space below which a data folder counts as full.
	minDataSpace config.ByteSize = 1 << 20
)

// warnings holds the descriptions of a node's active warnings by name. It is safe for concurrent use.
type warnings struct {
	mu     sync.Mutex
	byName map[string]string
}

// set stores a warning, or removes it if cause is nil. It reports whether anything changed.
func (w *warnings) set(name string, cause error) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.byName == nil {
		w.byName = map[string]string{}
	}
	before := w.byName[name]
	delete(w.byName, name)
	if cause != nil {
		w.byName[name] = strings.ToValidUTF8(cause.Error(), "")
	}
	return w.byName[name] != before
}

func (w *warnings) get() map[string]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.byName)
}

// names returns the names of the warnings, separated by spaces.
func (w *warnings) names() string { return strings.Join(slices.Sorted(maps.Keys(w.get())), " ") }

// warn raises a warning, or clears it if cause is nil.
func (n *Node) warn(name string, cause error) {
	if !n.warnings.set(name, cause) {
		return
	}
	n.tell()
	n.metrics.Warning(name, cause != nil)
	if cause == nil {
		n.cfg.Logger.Info("warning cleared", slog.String("warning", name))
		return
	}
	n.cfg.Logger.Warn("node needs attention", slog.String("warning", name), slog.Any("error", cause))
}

// watchWarnings periodically checks the warning conditions that can arise without a reload, until ctx is done.
func (n *Node) watchWarnings(ctx context.Context) error {
	for {
		n.warnOfCertificate()
		n.warn(warnDataDir, checkDataSpace(n.cfg))
		n.warnOfRollback()
		n.warnOfStore()
		if n.readiness.started() == nil {
			n.warnOfFormerCluster()
			n.warn(warnRoots, n.roots.Lacking())
			n.warnOfHistory(ctx, n.cfg.MaxHistory())
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(retry.Align(warningInterval)):
		}
	}
}

func (n *Node) warnOfCertificate() {
	if n.cert != nil {
		n.metrics.Certificate(n.cert.Overdue(), n.cert.Expiry())
		n.warn(warnCertificate, n.cert.Warning())
	}
}

// warnOfHistory warns if the finished transfers are close to exhausting the available memory. It shrinks the buffer
// pool to make room for any excess, because otherwise the next large transfers would get the node OOM-killed.
func (n *Node) warnOfHistory(ctx context.Context, most int) {
	ctx, cancel := context.WithTimeout(ctx, warningInterval)
	defer cancel()
	crowding, err := n.engine.FitRetention(ctx, most)
	if err != nil {
		return // try again at the next check
	}
	n.buffers.SetReserve(min(int64(crowding.Surplus)*int64(config.MemoryPerEnded), n.buffers.Budget()/2))
	if fitting := crowding.Fitting; fitting > 0 && fitting < n.cfg.Retention { // otherwise the node is deleting expired records
		err = fmt.Errorf("running low on memory (capacity: about %d finished transfers): set --retention %s, or give the node more memory", most, fitting)
	} else if fitting < 0 {
		err = fmt.Errorf("running low on memory (capacity: about %d finished transfers): acknowledge transfers labeled godwit/keep, or give the node more memory", most)
	}
	n.warn(warnHistory, err)
}

// checkDataSpace returns an error if the data folder's disk is known to be full.
func checkDataSpace(cfg config.Config) error {
	freeSpace := shortage.FreeSpace
	if cfg.Host != nil {
		freeSpace = cfg.Host.FreeSpace
	}
	if free, err := freeSpace(cfg.DataDir); err == nil && free < float64(minDataSpace) {
		return fmt.Errorf("disk for data folder %s is full (less than %s free): free up space", cfg.DataDir, minDataSpace)
	}
	return nil
}
