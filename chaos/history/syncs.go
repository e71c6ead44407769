package history

// Change is a change that the harness made to the two ends of a sync.
type Change struct {
	// Sync is the name of the sync, qualified by its namespace.
	Sync string `json:"sync"`
	// Prefix begins the keys of the destination, as in [Store]. It is "" if the destination is a folder.
	Prefix string `json:"prefix,omitempty"`
	// Version counts the changes from 1. Each file that the change writes has it in its content.
	Version int `json:"version"`
	// Written and Removed are paths of the source. Failing are written there too, but cannot be copied.
	Written []string `json:"written,omitempty"`
	Removed []string `json:"removed,omitempty"`
	Failing []string `json:"failing,omitempty"`
	// Foreign are written to the destination, as by another program.
	Foreign []string `json:"foreign,omitempty"`
}

// Sync is the state of a sync and of its destination. The run was requested after all earlier changes.
// It has ended, unless the harness has given up waiting.
type Sync struct {
	// ID is as in [Change.Sync].
	ID     string `json:"id"`
	Run    int    `json:"run"`
	Status string `json:"status"`
	// Reason is why the run has not completed.
	Reason string `json:"reason,omitempty"`
	// Task is the id of the task that reports the run.
	Task   string `json:"task,omitempty"`
	Counts Counts `json:"counts"`
	// Files has the version of each file at the destination, or [Damaged].
	Files map[string]int `json:"files"`
}

// Advance means that a run of a sync was requested, has handled more files or bytes, or has ended.
type Advance struct {
	// Sync is as in [Change.Sync].
	Sync  string `json:"sync"`
	Ended bool   `json:"ended,omitempty"`
}

// Damaged is the version of a file whose content the harness has not written under its path.
const Damaged = -1

// Counts are the numbers of files with each outcome of a run.
type Counts struct {
	New, Changed, Repaired, Adopted, Unchanged, Deleted, Skipped, Vanished, Failed, Extra int
}

// Access is something that the API has shown to the token of a namespace.
type Access struct {
	Namespace string `json:"namespace"`
	// What is the id of a transfer or sync, and Of is the namespace that has created it.
	What string `json:"what"`
	Of   string `json:"of"`
}
