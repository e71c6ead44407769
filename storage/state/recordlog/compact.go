package recordlog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"

	"godwit/storage/disk"
)

var (
	errCompacting = errors.New("compaction already in progress")
	errReplaced   = errors.New("record log was replaced during compaction")
	errGap        = errors.New("cannot compact a corrupt record log")
)

// compaction copies the newest entry of each key to a new file, which then replaces the log. Most
// entries are copied while other writers continue; entries that are appended in the meantime are
// copied under the lock.
//
// A crash leaves either the old log or the new one, which was synced before it was renamed. A
// process that has appended to the old file may still sync that file, which is safe because the
// entry is in the new file too.
type compaction struct {
	l *Log
	// old is the view of the log being compacted, and at is the offset up to which it has been copied.
	old *view
	at  int64
	// next is the view of the new file, and buf holds the bytes not yet written to it.
	next *view
	buf  []byte
}

// compactIfDue starts a compaction if obsolete entries take up more of the log than current ones.
func (l *Log) compactIfDue() {
	l.mu.RLock()
	garbage := l.view.garbage()
	live := l.view.live
	gap := l.view.damage.gap
	l.mu.RUnlock()
	if gap || garbage <= max(l.minGarbage, live, l.retryAt.Load()) || !l.compacting.CompareAndSwap(false, true) {
		return
	}
	l.background.Go(func() {
		defer l.compacting.Store(false)
		if err := l.compact(); err != nil {
			l.retryAt.Store(garbage + l.minGarbage)
			return
		}
		l.retryAt.Store(0)
	})
}

// Tidy is like [Log.Compact], but only if obsolete entries make up more than a fifth of the log. Commands call it
// before exiting, because every later command reads the whole log and exits too soon for a background compaction.
func (l *Log) Tidy() error {
	l.background.Wait()
	l.mu.RLock()
	due := l.view.garbage() > max(l.minGarbage, l.view.live/4)
	l.mu.RUnlock()
	if !due {
		return nil
	}
	return l.Compact()
}

// Compact immediately removes obsolete entries from the file. It does nothing if the log has lost entries whose keys
// are unknown.
func (l *Log) Compact() error {
	l.background.Wait()
	if err := l.refresh(); err != nil {
		return err
	}
	l.mu.RLock()
	gap := l.view.damage.gap
	l.mu.RUnlock()
	if gap || !l.compacting.CompareAndSwap(false, true) {
		return nil
	}
	defer l.compacting.Store(false)
	return l.compact()
}

// compact replaces the log while other writers continue.
func (l *Log) compact() error {
	l.mu.RLock()
	old := l.view.retain()
	end := l.view.end
	l.mu.RUnlock()
	defer old.release()
	c, err := l.newCompaction(old)
	if err != nil {
		return err
	}
	if err = c.copyLive(end); err == nil {
		// Sync now, so that little is left to sync while the lock is held.
		err = l.sys.sync(c.next.f)
	}
	if err == nil {
		l.sys.step("copied")
		err = l.submit(context.Background(), &op{name: "compact", kind: opRun, key: logName, run: c.finish})
	}
	if err != nil {
		c.abandon()
	}
	if errors.Is(err, errBadEntry) {
		// An entry has become corrupt since it was first read, so reload the log.
		l.mu.Lock()
		defer l.mu.Unlock()
		return errors.Join(err, l.reload())
	}
	return err
}

// rewrite recovers from a failed sync by replacing the log with a copy of all readable entries. These may include
// writes whose outcome was reported as unknown. The caller must hold the file lock and mu.
func (l *Log) rewrite() error {
	if err := l.reload(); err != nil {
		return err
	}
	c, err := l.newCompaction(l.view)
	if err != nil {
		return err
	}
	if err = c.copyDamage(); err == nil {
		err = c.copy(l.view.end, c.isLive)
	}
	if err == nil {
		err = c.publish()
	}
	if err != nil {
		c.abandon()
		return err
	}
	l.switchTo(c.next)
	return nil
}

// newCompaction opens the output file for a compaction, and checks that no other process is writing to it.
func (l *Log) newCompaction(old *view) (*compaction, error) {
	if old.damage.gap {
		return nil, errGap
	}
	f, err := os.OpenFile(l.path+nextSuffix, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	info, err := claim(f, l.path+nextSuffix)
	if err == nil {
		err = f.Truncate(0)
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	header := logHeader{generation: old.header.generation + 1, marks: old.header.marks}
	return &compaction{l: l, old: old, at: logStart, next: newView(f, info, header)}, nil
}

// claim locks the compaction output file f, and checks that it is still the file at path. It returns errCompacting if
// another process holds the lock or has renamed or removed the file.
func claim(f *os.File, path string) (os.FileInfo, error) {
	if free, err := disk.TryLock(f); err != nil {
		return nil, err
	} else if !free {
		return nil, errCompacting
	}
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if now, err := os.Lstat(path); err != nil || !os.SameFile(info, now) {
		return nil, errCompacting
	}
	return info, nil
}

// removeAbandoned removes the file left by a crashed compaction.
func removeAbandoned(path string) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return
	}
	defer f.Close()
	if _, err := claim(f, path); err == nil {
		_ = os.Remove(path)
	}
}

// copyLive copies the newest entry of each key, up to the offset end.
func (c *compaction) copyLive(end int64) error {
	c.l.mu.RLock()
	err := c.copyDamage()
	c.l.mu.RUnlock()
	if err != nil {
		return err
	}
	return c.copy(end, func(e scanned) (bool, error) {
		c.l.mu.RLock()
		defer c.l.mu.RUnlock()
		if c.l.view != c.old {
			return false, errReplaced
		}
		return c.isLive(e)
	})
}

// copyDamage adds an entry for each key that is known to be damaged. The caller must hold mu.
func (c *compaction) copyDamage() error {
	hashes := maps.Clone(c.old.damage.hashes)
	c.old.keys.ascend("", func(s location) bool {
		hash := hashKey(s.key)
		if seq := hashes[hash]; s.damaged || seq > s.seq {
			c.addDamage(s.key, hash, max(s.seq, seq))
			delete(hashes, hash)
		}
		return true
	})
	for hash, seq := range hashes {
		if seq > 0 { // 0 means that the key was deleted
			c.addDamage("", hash, seq)
		}
	}
	return c.flush(0)
}

func (c *compaction) addDamage(key string, hash, seq uint64) {
	h := entryHeader{kind: entryDamaged, seq: seq}
	start := len(c.buf)
	c.buf = appendEntry(c.buf, c.next.header.marks, h, key, binary.LittleEndian.AppendUint64(nil, hash))
	h.keyLen = len(key)
	h.bodyLen = 8
	c.next.add(scanned{
		kind: foundEntry,
		off:  c.next.end,
		size: int64(len(c.buf) - start),
		seq:  seq,
		head: h,
		key:  key,
		hash: hash,
	})
}

// isLive reports whether e is its key's newest entry. Newly found damage is an error, because compaction must not hide
// it. The caller must hold mu.
func (c *compaction) isLive(e scanned) (bool, error) {
	s, ok := c.old.keys.get(e.key)
	pointed := ok && s.offset == e.off
	switch e.kind {
	case foundEntry:
		return pointed && e.head.kind == entryPut && !c.old.damage.mayHide(e.key, s.seq), nil
	case foundBadBody:
		if pointed && !s.damaged {
			return false, errBadEntry
		}
		return false, nil
	case foundBadHead:
		if _, known := c.old.damage.hashes[e.hash]; known {
			return false, nil
		}
	}
	return false, errBadEntry
}

// keepAll is a filter that keeps every entry. It returns an error for a damaged entry.
func keepAll(e scanned) (bool, error) {
	if e.kind != foundEntry {
		return false, errBadEntry
	}
	return true, nil
}

// copy copies entries from the old log up to offset end, skipping those for which keep returns false.
func (c *compaction) copy(end int64, keep func(scanned) (bool, error)) error {
	s := &scanner{f: c.old.f, marks: c.old.header.marks, size: end}
	for c.at < end && !c.l.queue.isClosed() {
		e, err := s.at(c.at)
		if err != nil {
			return err
		}
		if e.kind == foundNothing {
			return errBadEntry
		}
		wanted, err := keep(e)
		if err != nil {
			return err
		}
		c.at += e.size
		if !wanted {
			continue
		}
		c.buf = append(c.buf, e.raw...)
		e.off = c.next.end
		c.next.add(e)
		if err := c.flush(scanChunk); err != nil {
			return err
		}
	}
	if c.at < end {
		return errClosed
	}
	return c.flush(0)
}

// flush writes buf if it holds more than limit bytes.
func (c *compaction) flush(limit int) error {
	if len(c.buf) <= limit {
		return nil
	}
	_, err := c.l.sys.writeAt(c.next.f, c.buf, c.next.end-int64(len(c.buf)))
	c.buf = c.buf[:0]
	return err
}

// finish copies the entries that were appended during the compaction, and replaces the log. The caller must hold the
// file lock.
func (c *compaction) finish() error {
	l := c.l
	noted, failedGeneration := l.notes.read()
	l.mu.Lock()
	err := l.catchUp(noted)
	syncFailed := c.old.syncFailed || failedGeneration == c.old.header.generation
	outdated := l.view != c.old || syncFailed || c.old.damage.gap
	if err == nil && outdated {
		err = errReplaced
	}
	end := c.old.end
	l.mu.Unlock()
	if err == nil {
		err = c.copy(end, keepAll)
	}
	if err == nil {
		err = c.publish()
	}
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.switchTo(c.next)
	return nil
}

// publish syncs the new file and renames it over the log. If the old log is damaged, it is kept under another name,
// because parts of it may be recoverable. The caller must hold the file lock.
func (c *compaction) publish() error {
	l := c.l
	v := c.next
	v.seq = max(v.seq, c.old.seq)
	v.durable = v.seq
	v.deleted = c.old.deleted
	v.header.base = v.seq
	v.header.length = v.end
	if _, err := l.sys.writeAt(v.f, v.header.encode(), 0); err != nil {
		return err
	}
	if err := l.sys.sync(v.f); err != nil {
		return err
	}
	l.sys.step("synced")
	if c.old.damage.inFile {
		kept := fmt.Sprint(l.path, damagedSuffix, c.old.header.generation)
		if err := os.Link(l.path, kept); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	if err := os.Rename(l.path+nextSuffix, l.path); err != nil {
		return err
	}
	l.sys.step("renamed")
	return nil
}

// switchTo makes v the current view after its file has been renamed into place, and syncs the folder. A failure is
// treated like a failed sync of the file. The caller must hold the file lock and mu.
func (l *Log) switchTo(v *view) {
	_ = disk.Unlock(v.f)
	l.replace(v)
	if err := l.sys.syncDir(l.root); err != nil {
		v.syncFailed = true
		_ = l.notes.setSyncFailed(v.header.generation)
		return
	}
	l.markDurable(v.seq)
	noted, _ := l.notes.read()
	_ = l.notes.setDurable(v.seq, noted)
}

// abandon removes the new file, unless it has replaced the log.
func (c *compaction) abandon() {
	c.next.release()
	removeAbandoned(c.l.path + nextSuffix)
}
