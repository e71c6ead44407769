// Package recordlog stores records in a single file that multiple processes on one machine can share.
//
// A record is a small value stored under a key and updated by compare-and-swap; see [storage.RecordStore]. Writes
// must survive power loss at a rate of thousands per second, so the log file, records.log, is append-only and
// uses group commit.
//
// Each write or delete appends one entry. An entry has a sequence number, checksums, and a footer that identifies
// the key even if the header is corrupt. On open, a process reads the whole log and builds a view: an in-memory index
// of each key's newest entry. Values stay on disk. Writers lock a separate lock file, which also records the highest
// sequence number known to be synced.
//
// See docs/adr/state-log.md for the design rationale.
//
// # Writing and reading
//
// Each process queues its writes. A write that is canceled while queued has no effect. Once it is dequeued, the
// caller waits for the result. A single goroutine executes queued writes in batches:
//
//  1. It takes the lock and applies entries appended by other processes to its view.
//  2. It checks each write's version against the view, in order. If two writes expect the same version, the first
//     succeeds and the second gets ErrMismatch, even across processes.
//  3. It appends the accepted entries and releases the lock, so that others can append during the next step.
//  4. It syncs the log, records the sync in the lock file, and returns the results.
//
// A read first applies new entries from other processes to the view. If the key's entry is known to be synced, the read
// takes no lock. Otherwise it joins the write queue, which requires the lock, and waits for a sync, so that no caller
// acts on a record that a power loss could roll back. Rejected writes wait in the same way. Only listings do not wait.
//
// # Crashes and failures
//
// The lock is released when its holder dies. That process's complete entries count as written, even if they were never
// acknowledged. An unreadable entry is treated as a torn write unless the lock file, a later entry or the header of a
// compacted log shows that it was synced. Readers stop at a torn write, and the next writer truncates the log there.
// The key keeps its previous record, and no error is reported.
//
// An unreadable entry that was synced is treated as corruption. An older record is never returned instead:
//
//   - If the entry's key is known, only that key is affected, and only if it has no later entry. Reading or
//     replacing it fails with ErrCorrupt. It can be deleted and then recreated.
//   - If the keys are unknown, or the log ends before the sequence number in the lock file, the log has a gap. Every
//     key without an entry after the gap then fails with ErrCorrupt, even if it never existed. Such keys cannot
//     be deleted, and the log is no longer compacted.
//
// A backup needs only records.log. Remove the lock file when restoring one: an older log with a newer lock file
// appears to have a gap.
//
// If the disk is full, fully written entries are kept and the others fail with ErrFull. Deletes also fail, because
// they append entries. [Log.MakeRoom] can free space first.
//
// If a sync fails, the writes waiting for it fail with ErrUnknown. The file is never synced again, because the kernel
// may have dropped the data and would then report success. The failure is recorded in the lock file for all processes.
// The next writer copies the readable records to a new log, possibly including the writes whose outcome was unknown.
//
// Network file systems are rejected if detected, because their locks and renames are unreliable.
//
// # Compaction
//
// Superseded entries are garbage. When garbage exceeds both 2 MiB and the size of the live entries, a goroutine copies
// the live entries to a new file while writes continue. [Log.Tidy] compacts earlier, when garbage exceeds both 2 MiB
// and a quarter of the live size. Compaction then takes the lock, copies any entries appended in the meantime, syncs
// the file, and renames it to records.log. A crash leaves either the old log or the new one. Other processes detect the
// new file on their next call and read it from the start. Versions are preserved. Corrupt keys stay corrupt, and the
// corrupt log is kept under a different name.
//
// # Invariants
//
//   - No write is acknowledged, and no record is returned, before it is synced.
//   - The log is appended to, truncated or replaced only under the lock, by a process that has read all of it.
//   - The sequence number in the lock file may lag behind the synced data, but is never ahead of it.
//   - Versions are never reused, even if a sequence number repeats after a power loss.
//
// # Reading order
//
// Start with format.go for the entry format and store.go for the API. The write path is in queue.go and write.go,
// and the lock file in notes.go. scan.go and view.go distinguish torn writes from corruption, and compact.go
// implements compaction. index.go is a sorted map, changes.go reports the writes of other processes, and peek.go lists
// keys without opening the store.
package recordlog
