// Package recordlog keeps records in one file, which several processes of one machine may share.
//
// A record is a small body under a key, and is replaced only by a caller that names its current version; see
// [storage.RecordStore]. Such writes must survive a power loss, and there are thousands of them per second. The
// file records.log, the log, is therefore only appended to, and many writes share one sync.
//
// Each write or deletion is one entry of the log. An entry has a sequence number, checksums, and a footer that
// still identifies the key if the head is damaged. A process reads the whole log when it opens it, and keeps a
// view: the position of the newest entry of each key. Bodies stay in the file. A second file, the lock file, is
// locked by writers. It also notes the sequence number up to which the log is known to be synced.
//
// docs/adr/state-log.md has the reasons for this design.
//
// # Writing and reading
//
// The writes of a process wait in a queue. A write whose context ends there has had no effect. Once it has left
// the queue, its caller waits for the outcome. One goroutine executes the waiting writes together:
//
//  1. It takes the lock, and adds to its view what other processes have appended.
//  2. It compares the version of each write with the view, in order. Of two writes that name the same version,
//     the first is accepted and the second gets ErrMismatch, whichever processes they come from.
//  3. It appends the accepted entries, and releases the lock, so that others can append during the next step.
//  4. It syncs the log, notes that in the lock file, and returns the outcomes.
//
// A read first adds the new entries of other processes to the view. If the entry that it finds is known to be synced,
// the read takes no lock. Otherwise it joins the queue of the writes, which needs the lock, and waits for a sync, so
// that no caller acts on a record that a power loss could take back. A refused write waits in the same way. Only a
// listing does not wait.
//
// # Crashes and failures
//
// A process that dies releases the lock. Its complete entries count as written, although it never acknowledged
// them. An unreadable entry is a torn write unless something proves that it had been synced: the lock file, a
// later entry, or the header of a compacted log. Readers stop before a torn write, and the next writer truncates
// the log there. The key keeps its previous record, and no error is reported.
//
// An unreadable entry that had been synced is damage. An older record is never returned in its place:
//
//   - If the entry's key is known, only that key is affected, and only if it has no later entry. Reading or
//     replacing it fails with ErrCorrupt. It can be deleted, and then be created again.
//   - If the keys are unknown, or the log ends before the number in the lock file, the log has a gap. Every key
//     without an entry after the gap then fails with ErrCorrupt, even a key that never existed. Such keys cannot
//     be deleted, and the log is no longer compacted.
//
// A backup needs only records.log. An older log beside the newer lock file has a gap, so whoever restores a
// backup must remove the lock file.
//
// If the disk is full, the entries that were written whole are kept, and the others fail with ErrFull. Deletions
// fail too, because they are entries.
//
// If a sync fails, the writes that waited for it fail with ErrUnknown. That file is never synced again, because
// the system may have dropped the data and would then report success. The lock file tells all processes so. The
// next writer copies the readable records to a new log, which may include the writes with the unknown outcome.
//
// Network file systems are refused where they can be recognized, because their locks and renames are not reliable.
//
// # Compaction
//
// An entry that is not the newest of its key is garbage. When the garbage exceeds both 2 MiB and the size of the
// current entries, a goroutine copies the current entries to a new file while writers continue. [Log.Tidy] compacts
// earlier, when the garbage exceeds both 2 MiB and a quarter of that size. A compaction then takes the lock, copies
// what was appended meanwhile, syncs the file, and renames it to records.log. A crash leaves either the old log or the
// new one. Other processes notice the new file at their next call, and read it from its beginning. Versions do not
// change. A damaged key stays damaged, and the log with the damage is kept under another name.
//
// # Invariants
//
//   - No write is acknowledged, and no record is returned, before it is synced.
//   - The log is appended to, truncated or replaced only under the lock, by a process that has read all of it.
//   - The number in the lock file may be lower than what is synced, but never higher.
//   - No version is used twice, even if a power loss lets a sequence number recur.
//
// # Order of reading
//
// Start with format.go, which has the bytes of an entry, and store.go, which has the methods. Then queue.go and
// write.go have the steps of a write, and notes.go has the lock file. After them, scan.go and view.go tell torn
// writes from damage, and compact.go replaces the log. index.go is a sorted map, and peek.go lists keys without
// opening the store.
package recordlog
