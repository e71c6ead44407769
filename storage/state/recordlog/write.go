package recordlog

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"time"

	"godwit/internal/panics"
	"godwit/storage"
	"godwit/storage/disk"
)

var errSyncFailed = errors.New("failed to sync the record log")

// drain executes operations until the queue is empty.
func (l *Log) drain() {
	for {
		// Each batch costs ten system calls, so yield first to let other goroutines add their operations to it. Check
		// the queue afterwards, because they may instead have emptied it or closed the log.
		runtime.Gosched()
		if l.queue.stopIfEmpty() {
			return
		}
		l.writing <- struct{}{}
		l.runBatch(l.lockForBatch())
		<-l.writing
	}
}

// blockedAfter is how long a write waits for the lock before [Log.Blocked] is called.
const blockedAfter = 4 * time.Second

func (l *Log) lockForBatch() error {
	if l.Blocked != nil {
		defer time.AfterFunc(blockedAfter, panics.Guard(context.Background(), l.Blocked)).Stop()
	}
	return disk.Lock(l.lock)
}

// writeEntries writes to the log, and asks for space if the disk is full.
func (l *Log) writeEntries(f *os.File, entries []byte, offset int64) (int, error) {
	for {
		n, err := l.sys.writeAt(f, entries, offset)
		if err == nil || l.MakeRoom == nil {
			return n, err
		}
		if disk.KindOf(err, "") != storage.ErrFull || !l.MakeRoom() {
			return n, err
		}
	}
}

// holdTimeout limits how long HoldWrites waits. A batch that takes longer is waiting for another process or the disk.
const holdTimeout = time.Second

// HoldWrites waits for the running batch, and keeps this process from locking the log until release is called.
func (l *Log) HoldWrites() (release func()) {
	select {
	case l.writing <- struct{}{}:
		return func() { <-l.writing }
	case <-time.After(holdTimeout):
		return func() {}
	}
}

// runBatch executes the queued operations. It appends their entries and unlocks the log before syncing, so that other
// processes can append during the sync, and then reports the outcomes. lockErr is the error from locking the log, if
// any.
func (l *Log) runBatch(lockErr error) {
	l.queue.busy.Lock()
	defer l.queue.busy.Unlock()
	batch := l.queue.nextBatch()
	if len(batch) == 0 {
		// Ignore the error: the log may have been closed while waiting for the lock, which released it.
		_ = disk.Unlock(l.lock)
		return
	}
	err := lockErr
	if err == nil {
		l.runAll(batch)
		err = l.append(batch)
		_ = disk.Unlock(l.lock)
	}
	for _, o := range batch {
		if err != nil && !o.ran {
			o.err = disk.Error(o.name, o.key, storage.ErrUnavailable, err)
		}
	}
	l.makeDurable(batch)
	for _, o := range batch {
		close(o.done)
	}
	l.compactIfDue()
}

// runAll runs the batch's opRun operations.
func (l *Log) runAll(batch []*op) {
	for _, o := range batch {
		if o.kind != opRun {
			continue
		}
		o.ran = true
		if err := o.run(); err != nil {
			o.err = disk.Error(o.name, o.key, storage.ErrUnavailable, err)
		}
	}
}

// maxSpare is the size in bytes of the largest batch whose buffers are reused.
const maxSpare = 512 << 10

// append determines the outcome of each operation and appends the entries. If it returns an error, no outcome was
// determined. The caller must hold the file lock.
func (l *Log) append(batch []*op) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.prepare(); err != nil {
		return err
	}
	a := appender{view: l.view, durable: l.durable.Load(), deleted: l.view.deleted, batch: batch}
	size := 0
	for _, o := range batch {
		size += entryFixed + len(o.key) + len(o.body)
	}
	a.buf = slices.Grow(l.spare.buf[:0], size)
	a.undo = l.spare.undo[:0]
	for _, o := range batch {
		a.add(o)
	}
	a.write(l.writeEntries)
	if size <= maxSpare {
		l.spare = appender{buf: a.buf, undo: a.undo}
	}
	return nil
}

// prepare gets the log ready for appending: it reads what other processes have appended, replaces the file if a sync
// has failed, and truncates any incomplete entry. The caller must hold the file lock and mu.
func (l *Log) prepare() error {
	durable, failedGeneration := l.notes.read()
	if err := l.catchUp(durable); err != nil {
		return err
	}
	if failedGeneration == l.view.header.generation || l.view.syncFailed {
		if err := l.rewrite(); err != nil {
			return err
		}
	}
	if l.onFAT {
		if err := disk.TrimClusters(l.view.f); err != nil {
			return err
		}
	}
	info, err := l.view.f.Stat()
	if err != nil || info.Size() <= l.view.end || l.view.damage.tail {
		return err
	}
	return l.view.f.Truncate(l.view.end)
}

// stat returns the log's file info. A missing log is reported as ErrGone, so that it is not mistaken for a missing
// record.
func (l *Log) stat() (os.FileInfo, error) {
	info, err := os.Stat(l.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, &storage.Error{Op: "read log", Name: l.root, Kind: storage.ErrGone, Err: err}
	}
	return info, err
}

// refresh reads any entries that other processes appended.
func (l *Log) refresh() error {
	info, err := l.stat()
	if err != nil {
		return err
	}
	l.mu.RLock()
	current := l.view.isCurrent(info)
	l.mu.RUnlock()
	if current {
		return nil
	}
	durable, _ := l.notes.read()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.catchUp(durable)
}

// catchUp reads new entries, either from the end of the current file or from a file that has replaced it. noted is the
// last synced sequence number, as read before the call. The caller must hold mu.
func (l *Log) catchUp(noted uint64) error {
	info, err := l.stat()
	if err != nil {
		return err
	}
	if !os.SameFile(l.view.info, info) || info.Size() < l.view.end {
		return l.reload()
	}
	if info.Size() > l.view.end {
		l.view.changes = l.changes
		if err := l.view.advance(info.Size(), noted); err != nil {
			return err
		}
	}
	l.markDurable(l.view.durable)
	return nil
}

// reload reads the log from its beginning. It syncs the folder first, because the process that
// renamed the file may have died before doing so. mu is held.
func (l *Log) reload() error {
	// Read the shared sync counter before opening the log. If it were read afterwards, it might refer to a newer file
	// that has replaced the one just opened.
	noted, _ := l.notes.read()
	v, err := openView(l.path, os.O_RDWR)
	if err != nil {
		return err
	}
	info, err := v.f.Stat()
	if err == nil {
		err = l.sys.syncDir(l.root)
	}
	if err == nil {
		err = v.readAll(info.Size(), noted)
	}
	if err != nil {
		v.release()
		return err
	}
	l.noteChanges(v)
	l.replace(v)
	l.markDurable(v.durable)
	return nil
}

// replace makes v the current view. The caller must hold mu.
func (l *Log) replace(v *view) {
	if l.view != nil {
		l.view.release()
	}
	l.view = v
}

// markDurable records that everything up to seq is durable.
func (l *Log) markDurable(seq uint64) {
	for {
		known := l.durable.Load()
		if seq <= known || l.durable.CompareAndSwap(known, seq) {
			return
		}
	}
}

// appender collects the entries of one batch.
type appender struct {
	view *view
	// durable is the last synced sequence number, which is recorded in each new entry.
	durable uint64
	// deleted is the value of view.deleted before the batch.
	deleted uint64
	buf     []byte
	undo    []undo
	batch   []*op
}

// undo holds the information needed to revert a change to one key.
type undo struct {
	key      string
	old      location
	replaced bool
	// damaged is the sequence number of the damaged entry that was cleared by a deletion, or 0.
	damaged uint64
	// seq is the sequence number of the entry, and end is the offset of its end in the buffer.
	seq uint64
	end int
}

// add determines the outcome of o and, if it writes, adds its entry to the buffer and to the view.
func (a *appender) add(o *op) {
	if o.kind == opRun || o.kind == opBarrier {
		return
	}
	st := a.view.lookup(o.key)
	o.seq = st.seq
	kind, write := decide(o.kind, st, o.old)
	switch {
	case kind != "":
		e := &storage.Error{Op: o.name, Name: o.key, Kind: kind}
		if kind == storage.ErrCorrupt {
			e.Err = st.cause
		}
		o.err = e
	case write:
		a.entry(o)
	}
}

// decide determines the outcome of an operation on a key in state st. It returns an error kind if the operation is
// rejected, and otherwise reports whether an entry must be written. Deleting a missing key succeeds without a write.
func decide(kind opKind, st state, old storage.Version) (refusal storage.Kind, write bool) {
	switch {
	case kind == opCreate && st.present:
		return storage.ErrExists, false
	case kind == opDelete && st.removable && old == storage.Unversioned:
		return "", true
	case st.kind != "":
		return st.kind, false
	case kind == opCreate:
		return "", true
	case !st.present && kind == opDelete:
		return "", false
	case !st.present:
		return storage.ErrNotFound, false
	case version(st.location.seq, st.random) != old:
		return storage.ErrMismatch, false
	}
	return "", true
}

func (a *appender) entry(o *op) {
	var random [8]byte
	rand.Read(random[:])
	v := a.view
	v.seq++
	h := entryHeader{kind: entryPut, seq: v.seq, random: binary.LittleEndian.Uint64(random[:]), durable: a.durable}
	if o.kind == opDelete {
		h.kind = entryDelete
	}
	off := v.end + int64(len(a.buf))
	a.buf = appendEntry(a.buf, v.header.marks, h, o.key, o.body)
	u := undo{key: o.key, seq: v.seq, end: len(a.buf)}
	if o.kind == opDelete {
		u.old, u.replaced = v.remove(o.key, v.seq)
		u.damaged = v.damage.clearKey(o.key)
	} else {
		s := location{
			key:    o.key,
			offset: off,
			size:   uint32(v.end + int64(len(a.buf)) - off),
			seq:    v.seq,
			random: h.random,
		}
		u.old, u.replaced = v.put(s)
		o.version = version(s.seq, s.random)
	}
	a.undo = append(a.undo, u)
	o.seq = v.seq
	o.wrote = true
}

// write appends the entries with one system call. After a short write, the complete entries are
// kept, because other processes may have read them. All later operations of the batch fail.
func (a *appender) write(writeAt func(*os.File, []byte, int64) (int, error)) {
	if len(a.buf) == 0 {
		return
	}
	v := a.view
	n, err := writeAt(v.f, a.buf, v.end)
	if err == nil {
		v.end += int64(len(a.buf))
		return
	}
	written := 0
	for _, undo := range slices.Backward(a.undo) {
		if undo.end <= n {
			written = undo.end
			break
		}
		a.revert(undo)
	}
	for _, o := range a.batch {
		if o.seq > v.seq {
			o.version = ""
			o.wrote = false
			o.seq = 0
			o.err = disk.Error(o.name, o.key, storage.ErrUnavailable, err)
		}
	}
	v.deleted = max(a.deleted, min(v.deleted, v.seq))
	v.end += int64(written)
	// If this fails, the next writer truncates the incomplete entry.
	_ = v.f.Truncate(v.end)
}

func (a *appender) revert(u undo) {
	v := a.view
	v.seq = u.seq - 1
	if u.damaged > 0 {
		v.damage.addKey(hashKey(u.key), u.damaged)
	}
	if u.replaced {
		v.put(u.old)
		return
	}
	if s, ok := v.keys.remove(u.key); ok {
		v.live -= int64(s.size)
	}
}

// makeDurable syncs the log if any outcome of the batch depends on an entry that may not be durable
// yet, whether the batch wrote that entry or only read it. One sync covers all entries, including
// those of other processes.
func (l *Log) makeDurable(batch []*op) {
	var need uint64
	for _, o := range batch {
		need = max(need, o.seq)
	}
	if need <= l.durable.Load() {
		return
	}
	l.mu.RLock()
	v := l.view.retain()
	upto := l.view.seq
	l.mu.RUnlock()
	defer v.release()
	err := l.sync(v, upto)
	if err == nil {
		return
	}
	for _, o := range batch {
		switch {
		case o.seq <= l.durable.Load():
		case o.wrote:
			o.version = ""
			o.err = &storage.Error{Op: o.name, Name: o.key, Kind: storage.ErrUnknown, Err: err}
		default:
			o.err = &storage.Error{Op: o.name, Name: o.key, Kind: storage.ErrUnavailable, Err: err}
		}
	}
}

// sync makes everything up to the sequence number upto durable. After a failure this file is never
// synced again, because the system may have dropped the unwritten data and report success next
// time.
func (l *Log) sync(v *view, upto uint64) error {
	var err error
	if l.onFAT {
		// On FAT, Linux syncs a file's size before the allocation table, so a power failure could leave the log with a
		// size that exceeds its allocated clusters, making it unreadable. Syncing another file first forces the table
		// to be written.
		err = l.sys.sync(l.lock)
	}
	if err == nil {
		err = l.sys.sync(v.f)
	}
	durable, failedGeneration := l.notes.read()
	if err == nil && failedGeneration == v.header.generation {
		err = errSyncFailed
	}
	if err != nil {
		l.markSyncFailed(v)
		return err
	}
	l.markDurable(upto)
	// Ignore the error: if the shared counter is not updated, other processes just perform an extra sync.
	_ = l.notes.setDurable(upto, durable)
	return nil
}

// markSyncFailed prevents any process from acknowledging further writes to v's file.
func (l *Log) markSyncFailed(v *view) {
	l.mu.Lock()
	v.syncFailed = true
	l.mu.Unlock()
	// If the failure cannot be recorded in the lock file, at least this process knows about it.
	_ = l.notes.setSyncFailed(v.header.generation)
}
