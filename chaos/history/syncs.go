package history

// Change is a set of file changes that the harness made to a sync's source and destination.
type Change struct {
	// Sync is the name of the sync, qualified by its namespace.
	Sync string `json:"sync"`
	// Prefix is the destination's key prefix, as used in [Store]. It is "" if the destination is a folder.
	Prefix string `json:"prefix,omitempty"`
	// Version numbers the changes, starting at 1. It is embedded in every file that the change writes.
	Version int `json:"version"`
	// Written and Removed are source paths. Failing lists files that are also written to the source but cannot be
	// copied.
	Written []string `json:"written,omitempty"`
	Removed []string `json:"removed,omitempty"`
	Failing []string `json:"failing,omitempty"`
	// Foreign lists files written directly to the destination, as if by another program.
	Foreign []string `json:"foreign,omitempty"`
}

// Sync is the state of a sync and its destination after a run that was requested after all earlier changes. The run is
// finished unless the harness timed out waiting for it.
type Sync struct {
	// ID is the sync's qualified name, as in [Change.Sync].
	ID     string `json:"id"`
	Run    int    `json:"run"`
	Status string `json:"status"`
	// Reason explains why the run did not complete.
	Reason string `json:"reason,omitempty"`
	// Task is the id of the task that reports the run.
	Task   string `json:"task,omitempty"`
	Counts Counts `json:"counts"`
	// Files maps each destination file to its version, or to [Damaged].
	Files map[string]int `json:"files"`
}

// Advance records that a sync run was requested, made progress or finished.
type Advance struct {
	// Sync is the sync's qualified name, as in [Change.Sync].
	Sync  string `json:"sync"`
	Ended bool   `json:"ended,omitempty"`
}

// Damaged is the version assigned to a file whose content matches nothing that the harness wrote to that path.
const Damaged = -1

// Counts holds a run's file counts by outcome.
type Counts struct {
	New, Changed, Repaired, Adopted, Unchanged, Deleted, Skipped, Vanished, Failed, Extra int
}

// Access records that the API returned a transfer or sync to a client using a namespace-scoped token.
type Access struct {
	Namespace string `json:"namespace"`
	// What is the ID of the transfer or sync, and Of is the namespace that created it.
	What string `json:"what"`
	Of   string `json:"of"`
}
