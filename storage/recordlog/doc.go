// Package recordlog keeps records in one file, which several processes of one machine may share.
//
// Every write appends an entry to records.log, under one file lock; each process keeps the position
// of the newest entry of each key in memory. Waiting writes are appended and synced together. No
// write is acknowledged, and no record returned, before it is synced. When a log has more garbage
// than records, the records are copied to a new file, which then replaces the log.
//
// An incomplete entry at the end was never acknowledged and is truncated. Earlier damage is
// reported as storage.ErrCorrupt for the keys that it may affect; an older record is never returned
// instead. Such a key can be deleted, unless entries of unknown keys are missing. The lock file also records what has been synced, but a copy of a store needs only
// records.log.
//
// Network file systems are not supported, because their locks and renames are not reliable.
//
// docs/adr/state-log.md has the reasons for this design.
//
// This package is not a supported API, and may change in any release.
package recordlog
