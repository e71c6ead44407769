package history

import "time"

// File is one version of a file that the sender wrote to an inbox.
type File struct {
	Path string `json:"path"`
	// Number identifies the file's content, or is [Damaged]. If two files have the same number, the shorter one is a
	// prefix of the longer one. It is not set for files listed in webhook events.
	Number int   `json:"number,omitempty"`
	Size   int64 `json:"size"`
	// CRC is the CRC-64/NVME in hexadecimal digits, if it is known.
	CRC string `json:"crc,omitempty"`
}

// Write records that the sender created, appended to or renamed a file.
type Write struct {
	File
	// Late is set if the file was removed or renamed while the sender still had it open. Any bytes written after that
	// point cannot be preserved by a move.
	Late bool `json:"late,omitempty"`
}

// Inbox is the final state of an inbox's source and destination, after a run that was requested after the last [Write].
type Inbox struct {
	// ID is the sync's qualified name, as in [Change.Sync].
	ID        string        `json:"id"`
	StableFor time.Duration `json:"stableFor"`
	// Status and Reason are as in [Sync].
	Status string `json:"status"`
	Reason string `json:"reason,omitempty"`
	// Left lists the files at the source, and Arrived the files at the destination. A backup is listed under its
	// original path.
	Left    []File `json:"left"`
	Arrived []File `json:"arrived"`
}
