// Package rollback keeps the state that a node needs to detect and recover from a state store rollback, such as a
// failover to a lagging replica. Recovery is driven by the lease holder in package ownership.
//
// See docs/adr/leases.md for the design rationale.
package rollback

import (
	"context"
	"errors"
	"sync"

	"godwit/actors/record"
	"godwit/storage"
)

// generationSize is the minimum number of writes that a Detector remembers. It remembers at most twice as many.
const generationSize = 4096

var errOutdated = errors.New("state store was rolled back")

// Detector wraps a store and detects reads that return a version of a shard record that this node already replaced. It
// catches rollbacks that are too short to undo a lease renewal. It is safe for concurrent use.
type Detector struct {
	storage.RecordStore
	// Found is called with the key of a rolled-back record. It must not block.
	Found func(key string)

	mu sync.Mutex
	// clock is a logical clock that orders the starts and ends of requests. resetAt is its value at the last reset.
	clock, resetAt uint64
	// recent and older record when each version was replaced. The version "" stands for a deletion.
	recent, older map[storage.Listed]uint64
	// last is the most recently written key. suspect is the last key written before an outage, or "".
	last, suspect string
}

// Get implements [storage.RecordStore]. It fails with ErrUnavailable when it finds a rollback.
func (d *Detector) Get(ctx context.Context, key string) (storage.Record, error) {
	began := d.now()
	rec, err := d.RecordStore.Get(ctx, key)
	if err != nil || !d.wasReplaced(key, rec.Version, began) {
		return rec, err
	}
	d.Found(key)
	return storage.Record{}, &storage.Error{Op: "get", Name: key, Kind: storage.ErrUnavailable, Err: errOutdated}
}

// CompareAndSwap implements [storage.RecordStore].
func (d *Detector) CompareAndSwap(ctx context.Context, key string, body []byte, old storage.Version) (storage.Version, error) {
	began := d.now()
	version, err := d.RecordStore.CompareAndSwap(ctx, key, body, old)
	switch {
	case err == nil:
		d.noteWrite(key, old, began)
	case !storage.IsLost(err):
		d.noteOutage()
	}
	return version, err
}

// Delete implements [storage.RecordStore].
func (d *Detector) Delete(ctx context.Context, key string, old storage.Version) error {
	d.noteWrite(key, "", d.now())
	return d.RecordStore.Delete(ctx, key, old)
}

// Verify reads the record that was last written before an outage, because a failover loses the last writes
// first. It sends no request if there has been no outage.
func (d *Detector) Verify(ctx context.Context) {
	d.mu.Lock()
	key := d.suspect
	d.suspect = ""
	d.mu.Unlock()
	if key != "" {
		_, _ = d.Get(ctx, key) // after an error, the next use of the record checks it
	}
}

// Reset forgets all writes, including those in progress, and so accepts the store's current state.
func (d *Detector) Reset() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.clock++
	d.resetAt = d.clock
	d.recent = nil
	d.older = nil
	d.last = ""
	d.suspect = ""
}

func (d *Detector) now() uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.clock
}

func (d *Detector) noteWrite(key string, replaced storage.Version, began uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if began < d.resetAt || record.ShardOfKey(key) < 0 {
		return
	}
	if d.recent == nil || len(d.recent) == generationSize {
		d.older = d.recent
		d.recent = map[storage.Listed]uint64{}
	}
	d.clock++
	d.recent[storage.Listed{Key: key, Version: replaced}] = d.clock
	if replaced != "" {
		d.last = key
	}
}

func (d *Detector) noteOutage() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.suspect == "" {
		d.suspect = d.last
		d.last = ""
	}
}

// wasReplaced reports whether a version had already been replaced when a read began. It returns false if the record was
// deleted afterward, because a delayed request may recreate the first version.
func (d *Detector) wasReplaced(key string, version storage.Version, began uint64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	replaced := d.timeOf(storage.Listed{Key: key, Version: version})
	deleted := d.timeOf(storage.Listed{Key: key})
	return deleted < replaced && replaced <= began
}

func (d *Detector) timeOf(write storage.Listed) uint64 { return max(d.recent[write], d.older[write]) }
