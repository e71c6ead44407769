package index

import (
	"time"

	"github.com/cespare/xxhash/v2"

	"godwit/actors/record"
	"godwit/storage"
	"godwit/transfer"
)

// Summary holds the information that a node needs about a finished record with no pending actions. It applies to one
// specific version of the record.
type Summary struct {
	At record.Address
	// Entry is the transfer's entry, or nil for a completion group or task.
	Entry *Entry
	// Unverified is true if the store's listing has no versions, so the record may have changed since the summary was
	// written.
	Unverified bool
	// version is a hash of the record's version. finished is in Unix nanoseconds.
	version  uint64
	finished int64
}

// EntitySummary returns the summary of a completion group or a task.
func EntitySummary(at record.Address, finished time.Time, v storage.Version) Summary {
	return Summary{At: at, version: hashOf(v), finished: nanoseconds(finished)}
}

// hashOf returns the hash of a version.
func hashOf(v storage.Version) uint64 { return xxhash.Sum64String(string(v)) }

// Finished returns when the transfer, completion group or task finished.
func (s *Summary) Finished() time.Time { return timeOf(s.finished) }

// Summarize returns a copy of e that can stand in for version v of the transfer's record, so that the record need not
// be read. It returns e itself if e already does. The transfer must be finished and have no pending actions.
func (e *Entry) Summarize(v storage.Version, expires time.Duration) *Entry {
	if e.version == hashOf(v) && e.Expires == expires {
		return e
	}
	summary := *e
	summary.version = hashOf(v)
	summary.Expires = expires
	summary.joinText()
	return &summary
}

// joinText stores the ID, destination and URLs in a single string. This takes less memory than three strings, which may
// also keep longer strings alive.
func (e *Entry) joinText() {
	text := e.ID + e.Destination + e.urls
	e.urls = text[len(e.ID)+len(e.Destination):]
	e.Destination = text[len(e.ID):][:len(e.Destination)]
	e.ID = text[:len(e.ID)]
}

// IsSummary reports whether the entry can stand in for its record. That requires the transfer to be finished, with no
// pending actions, and the record's version to be known.
func (e *Entry) IsSummary() bool { return e.version != 0 }

// summary converts the entry to a Summary. [Entry.IsSummary] must be true.
func (e *Entry) summary() Summary {
	return Summary{At: record.TransferAt(e.ID), Entry: e, version: e.version, finished: e.finished}
}

// Contents describes a shard's records in the store.
type Contents struct {
	// Keys lists the records that must be read, and Ended holds the summaries of all other records.
	Keys  []string
	Ended []Summary
	// Packed, if not nil, is used instead of Ended.
	Packed *Packed
	// outdated is true if the store also has summaries of records that were since changed or deleted.
	outdated bool
}

// FirstEnd returns the earliest finish time among the summarized transfers, or the zero time if there are none.
func (c *Contents) FirstEnd() (first time.Time) {
	if c.Packed != nil {
		return c.Packed.firstEnd()
	}
	for _, s := range c.Ended {
		if s.Entry != nil && (first.IsZero() || s.Finished().Before(first)) {
			first = s.Finished()
		}
	}
	return first
}

// contentsOf compares the listing of a shard with its stored summaries. A summary is used in place
// of a record only if it matches the listed version, so a writer can change a record without
// updating its summary. If the store lists no versions, only summaries of completed transfers are
// used, and they are marked as Unverified.
func contentsOf(listed []storage.Listed, stored []Summary) (c Contents) {
	positions := make(map[record.Address]int, len(stored))
	for i := range stored {
		positions[stored[i].At] = i
	}
	c.Ended = make([]Summary, 0, min(len(listed), len(stored)))
	for _, l := range listed {
		i, ok := positions[record.AddressOf(l.Key)]
		if !ok {
			c.Keys = append(c.Keys, l.Key)
			continue
		}
		s := stored[i]
		s.Unverified = l.Version == "" && s.Entry != nil && s.Entry.Phase() == transfer.PhaseCompleted
		if s.Unverified || s.version == hashOf(l.Version) {
			c.Ended = append(c.Ended, s)
		} else {
			c.Keys = append(c.Keys, l.Key)
		}
	}
	c.outdated = len(c.Ended) < len(stored)
	return c
}
