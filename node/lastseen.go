package node

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"godwit/actors"
	"godwit/actors/record"
)

// lastSeenFile is the file in a service's data folder that holds a JSON-encoded storeFacts. It is written to
// lastSeenDraft and then renamed into place.
const (
	lastSeenFile  = "last-seen.json"
	lastSeenDraft = lastSeenFile + ".new"
)

// storeFacts is the cluster state that a node last saw in the state store.
type storeFacts struct {
	Cluster, Node string
	Lease         actors.LeasePosition
	// Renewed is when Lease was written.
	Renewed time.Time
	Revoked []record.Fingerprint
	// Troubles maps member names to their current faults. It is read by Doctor and ignored when the node restarts.
	Troubles map[string]string `json:",omitempty"`
}

// lastSeen saves storeFacts so that the next process can detect a state store rollback. The file is not synced to disk,
// because a node also works without it. It is safe for concurrent use.
type lastSeen struct {
	folder  string
	changed chan struct{}

	mu    sync.Mutex
	facts storeFacts
	// local is set if the state store is a folder. leaseSaved is when a renewal last caused a save.
	local      bool
	leaseSaved time.Time
}

// localLeaseInterval is how often lease renewals are saved if the state store is a folder. Such a store is rolled back
// only by restoring a backup, and a sync that polls a folder would otherwise write the file twice per run.
const localLeaseInterval = 10 * time.Minute

func newLastSeen(folder string) *lastSeen {
	return &lastSeen{folder: folder, changed: make(chan struct{}, 1)}
}

// load reads the file, unless it is damaged or belongs to another cluster or node.
func (l *lastSeen) load(cluster, node string) {
	facts := readFacts(l.folder, lastSeenFile)
	facts.Troubles = nil
	if facts.Cluster != cluster || facts.Node != node {
		facts = storeFacts{Cluster: cluster, Node: node}
	}
	l.update(func() { l.facts = facts })
}

// readFacts reads a storeFacts file. It returns the zero value if the file is missing or damaged.
func readFacts(folder, name string) (facts storeFacts) {
	text, err := os.ReadFile(filepath.Join(folder, name))
	if err != nil || json.Unmarshal(text, &facts) != nil {
		return storeFacts{}
	}
	return facts
}

func (l *lastSeen) get() storeFacts {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.facts
}

func (l *lastSeen) setLease(lease actors.LeasePosition) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.local || lease.Epoch != l.facts.Lease.Epoch || time.Since(l.leaseSaved) >= localLeaseInterval {
		l.leaseSaved = time.Now()
		wake(l.changed)
	}
	l.facts.Lease = lease
	l.facts.Renewed = time.Now()
}

func (l *lastSeen) setRevoked(revoked []record.Fingerprint) {
	l.update(func() { l.facts.Revoked = revoked })
}

func (l *lastSeen) setTroubles(troubles map[string]string) {
	l.update(func() { l.facts.Troubles = troubles })
}

func (l *lastSeen) update(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	wake(l.changed)
}

// keepSaving writes the file after each change, and a last time when ctx ends.
func (l *lastSeen) keepSaving(ctx context.Context, log *slog.Logger) error {
	for last := false; !last; {
		select {
		case <-l.changed:
		case <-ctx.Done():
			last = true
		}
		if err := l.save(); err != nil {
			log.DebugContext(ctx, "failed to save state store position", slog.Any("error", err))
		}
	}
	return nil
}

func (l *lastSeen) save() error {
	facts := l.get()
	if facts.Cluster == "" { // the file was not loaded
		return nil
	}
	text, _ := json.Marshal(facts) // cannot fail
	draft := filepath.Join(l.folder, lastSeenDraft)
	if err := os.WriteFile(draft, text, 0o600); err != nil {
		return err
	}
	return os.Rename(draft, filepath.Join(l.folder, lastSeenFile))
}
