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

// Detector wraps a store and detects rollbacks by noticing when a read returns a version of a shard record that this
// node has already replaced. This catches rollbacks that are too short to undo a lease renewal. It is safe for
// concurrent use.
type Detector struct {
	storage.RecordStore
	// Found is called with the key of a rolled-back record. It must not block.
	Found func(key string)

	mu sync.Mutex
	// clock is a logical clock that orders the starts and ends of requests. resetAt is its value at the last reset.
	clock, resetAt uint64
	// recent and older record when each version was replaced. The empty version represents a deletion.
	recent, older map[storage.Listed]uint64
	// last is the most recently written key. suspect is the last key written before a store outage, or "". It is the
	// write most likely to be lost in a failover, so Verify rereads it.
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

// Verify rereads the last record written before an outage, since the most recent writes are the first to be lost in a
// failover. It does nothing if there has been no outage.
func (d *Detector) Verify(ctx context.Context) {
	d.mu.Lock()
	key := d.suspect
	d.suspect = ""
	d.mu.Unlock()
	if key != "" {
		_, _ = d.Get(ctx, key) // after an error, the next use of the record checks it
	}
}

// Reset discards the record of past and in-progress writes. The store's current contents are then accepted as correct,
// so a rollback that was already handled is not reported again.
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

// wasReplaced reports whether a read returned a version that this node had overwritten before the read began, which
// indicates a rollback. It returns false if the record was later deleted, because a delayed create request can then
// bring back the first version without any rollback.
func (d *Detector) wasReplaced(key string, version storage.Version, began uint64) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	replaced := d.timeOf(storage.Listed{Key: key, Version: version})
	deleted := d.timeOf(storage.Listed{Key: key})
	return deleted < replaced && replaced <= began
}

func (d *Detector) timeOf(write storage.Listed) uint64 { return max(d.recent[write], d.older[write]) }
