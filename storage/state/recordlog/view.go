package recordlog

import (
	"errors"
	"io"
	"os"
	"sync/atomic"

	"godwit/storage"
)

// view is an open log file, together with the state that this process has read from it. Access to all fields except f,
// info, header and users must be synchronized by the view's owner.
type view struct {
	f      *os.File
	info   os.FileInfo
	header logHeader
	// users is the reference count of f. It counts the operations that are reading f, plus one for
	// the owner.
	users atomic.Int32

	keys index
	// unsorted replaces keys while readAll runs, and is otherwise nil.
	unsorted unsortedKeys
	// end is the offset up to which the file was read.
	end int64
	// seq is the highest sequence number read so far. It is never less than header.base.
	seq uint64
	// durable is the newest sequence number that the log itself records as synced.
	durable uint64
	// deleted is the sequence number of the newest deletion.
	deleted uint64
	// live is the total size in bytes of the newest entry of each key.
	live   int64
	damage damage
	// syncFailed is set if a sync of the file has failed.
	syncFailed bool
	// changes, if not nil, collects the keys of the entries that advance reads.
	changes map[string]struct{}
}

// damage describes acknowledged entries that have become unreadable. Keys whose newest entry may be among them are
// reported as damaged, so that an older entry is never returned instead.
type damage struct {
	// hashes records the entries whose header is unreadable. It maps the hash of each entry's key to the entry's
	// sequence number.
	hashes map[uint64]uint64
	// gap is set if entries were lost and their keys are unknown. Any key whose newest known entry has a sequence
	// number of at most gapSeq may be affected.
	gap    bool
	gapSeq uint64
	// tail is set if acknowledged entries are missing from the end of the log.
	tail bool
	// inFile is set if the current log file itself is corrupt. It is false after a compaction, when the file is intact
	// and merely records earlier damage.
	inFile bool
}

// mayHide reports whether the damaged entries may include an entry for key that is newer than seq.
// seq is the sequence number of the key's newest readable entry, or 0.
func (d *damage) mayHide(key string, seq uint64) bool {
	if d.gap && seq <= d.gapSeq {
		return true
	}
	if len(d.hashes) == 0 {
		return false
	}
	damaged, ok := d.hashes[hashKey(key)]
	return ok && damaged > seq
}

// clearKey is called when a key is deleted, and stops treating it as damaged. It returns the sequence number of the
// key's damaged entry, or 0 if there is none. The hash stays in the map, because the damaged entry is still in the
// file.
func (d *damage) clearKey(key string) (seq uint64) {
	if len(d.hashes) == 0 {
		return 0
	}
	hash := hashKey(key)
	if seq = d.hashes[hash]; seq > 0 {
		d.hashes[hash] = 0
	}
	return seq
}

func (d *damage) addKey(hash, seq uint64) {
	if d.hashes == nil {
		d.hashes = make(map[uint64]uint64)
	}
	d.hashes[hash] = max(seq, d.hashes[hash])
}

// openView opens the log at path, passing flag to [os.OpenFile], and reads its header.
func openView(path string, flag int) (*view, error) {
	f, err := os.OpenFile(path, flag, 0)
	if err != nil {
		return nil, err
	}
	b := make([]byte, logStart)
	if _, err = f.ReadAt(b, 0); errors.Is(err, io.EOF) {
		err = errBadHeader
	}
	var header logHeader
	if err == nil {
		header, err = decodeLogHeader(b)
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return newView(f, info, header), nil
}

// newView returns a view of a log whose entries have not been read yet. It takes ownership of f.
func newView(f *os.File, info os.FileInfo, header logHeader) *view {
	v := &view{f: f, info: info, header: header, end: logStart, seq: header.base, durable: header.base}
	v.users.Store(1)
	return v
}

// retain keeps the file open until release is called.
func (v *view) retain() *view {
	v.users.Add(1)
	return v
}

func (v *view) release() {
	if v.users.Add(-1) == 0 {
		_ = v.f.Close()
	}
}

// isCurrent reports whether the view is up to date: info describes the same file, and the view has read all of it.
func (v *view) isCurrent(info os.FileInfo) bool {
	return os.SameFile(v.info, info) && info.Size() <= v.end
}

// readAll is a faster version of advance for a newly opened view.
func (v *view) readAll(size int64, noted uint64) error {
	v.unsorted = unsortedKeys{}
	err := v.advance(size, noted)
	v.keys = v.unsorted.sorted()
	v.unsorted = nil
	v.keys.ascend("", func(s location) bool {
		v.live += int64(s.size)
		return true
	})
	return err
}

// advance reads the log from v.end up to size. noted is the last synced sequence number, which must be read before size
// is determined. advance stops at an incomplete entry that was never acknowledged, that is, a write that is in progress
// or was interrupted by a crash.
func (v *view) advance(size int64, noted uint64) error {
	v.durable = max(v.durable, noted)
	s := &scanner{f: v.f, marks: v.header.marks, size: size}
	for v.end < size {
		e, err := s.at(v.end)
		if err != nil {
			return err
		}
		acknowledged, err := v.acknowledged(s, e)
		if err != nil {
			return err
		}
		if e.kind == foundNothing || !acknowledged {
			break
		}
		v.add(e)
	}
	if v.durable > v.seq || v.end < v.header.length {
		v.damage.gap = true
		v.damage.gapSeq = v.seq
		v.damage.tail = true
		v.damage.inFile = true
	}
	return nil
}

// acknowledged reports whether e counts as part of the log, rather than as the remains of an interrupted write. It does
// if it is intact, or if it is known to have been synced before it was damaged.
func (v *view) acknowledged(s *scanner, e scanned) (bool, error) {
	seq := e.seq
	switch e.kind {
	case foundNothing:
		return false, nil
	case foundEntry:
		return true, nil
	case foundGap:
		seq = v.seq + 1
	}
	if seq <= v.durable || e.off < v.header.length {
		return true, nil
	}
	return s.confirmed(e.off+e.size, seq)
}

// add updates the view with the entry that was read at offset end.
func (v *view) add(e scanned) {
	switch e.kind {
	case foundEntry:
		v.durable = max(v.durable, e.head.durable)
		v.apply(e)
		if v.changes != nil {
			v.changes[e.key] = struct{}{}
		}
	case foundBadBody:
		v.damage.inFile = true
		v.put(e.location(true))
	case foundBadHead:
		v.damage.inFile = true
		v.damage.addKey(e.hash, e.seq)
	case foundGap:
		v.damage.gap = true
		v.damage.gapSeq = v.seq
		v.damage.inFile = true
	}
	if e.kind != foundGap {
		v.seq = max(v.seq, e.seq)
	}
	v.end = e.off + e.size
}

// location returns the location of the entry for the index.
func (e *scanned) location(damaged bool) location {
	return location{key: e.key, offset: e.off, size: uint32(e.size), damaged: damaged, seq: e.seq, random: e.head.random}
}

// apply applies a valid entry.
func (v *view) apply(e scanned) {
	switch e.head.kind {
	case entryPut:
		v.put(e.location(false))
	case entryDelete:
		v.remove(e.key, e.seq)
		v.damage.clearKey(e.key)
	case entryDamaged:
		if e.key == "" {
			v.damage.addKey(e.hash, e.seq)
			return
		}
		v.put(e.location(true))
	}
}

// put makes s the newest entry for its key and returns the previous entry.
func (v *view) put(s location) (old location, replaced bool) {
	if v.unsorted != nil {
		v.unsorted.add(s)
		return location{}, false
	}
	old, replaced = v.keys.set(s)
	v.live += int64(s.size) - int64(old.size)
	return old, replaced
}

// remove deletes a key; seq is the sequence number of the deleting entry.
func (v *view) remove(key string, seq uint64) (old location, removed bool) {
	if v.unsorted != nil {
		v.unsorted.add(location{key: key, offset: v.end})
	}
	old, removed = v.keys.remove(key)
	v.live -= int64(old.size)
	v.deleted = max(v.deleted, seq)
	return old, removed
}

// state is the state of one key in a view.
type state struct {
	location
	present bool
	// kind is storage.ErrCorrupt when the key's newest entry is damaged.
	kind storage.Kind
	// removable is set if the damage is known to belong to this key, in which case deleting the key clears the damage.
	removable bool
	// cause explains kind.
	cause error
	// seq is the sequence number that must be durable before the state is returned.
	seq uint64
}

// listed returns the listing entry for a key. A damaged record is not given its last readable version, because a caller
// that knows that version would assume the record is unchanged.
func (v *view) listed(s location) storage.Listed {
	if s.damaged || v.damage.mayHide(s.key, s.seq) {
		return storage.Listed{Key: s.key, Version: storage.Unversioned}
	}
	return storage.Listed{Key: s.key, Version: version(s.seq, s.random)}
}

func (v *view) lookup(key string) state {
	s, ok := v.keys.get(key)
	st := state{location: s, present: ok, seq: s.seq}
	if !ok {
		st.seq = v.deleted
	}
	if s.damaged || v.damage.mayHide(key, s.seq) {
		st.kind = storage.ErrCorrupt
		st.cause = errBadEntry
		st.removable = !v.damage.gap
		if v.damage.tail {
			st.cause = errShortLog
		}
	}
	return st
}

// read verifies an entry and returns its body.
func (v *view) read(s location) ([]byte, error) {
	sc := &scanner{f: v.f, marks: v.header.marks, size: s.offset + int64(s.size)}
	sc.buf = make([]byte, 0, s.size)
	e, whole, err := sc.entry(s.offset)
	if err != nil {
		return nil, err
	}
	if !whole || e.kind != foundEntry {
		return nil, errBadEntry
	}
	if e.key != s.key || e.seq != s.seq || e.head.random != s.random {
		return nil, errBadEntry
	}
	return e.body(), nil
}

// garbage returns how many bytes of the log are obsolete.
func (v *view) garbage() int64 { return v.end - logStart - v.live }
