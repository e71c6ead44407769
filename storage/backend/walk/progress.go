package walk

import (
	"github.com/cespare/xxhash/v2"

	"godwit/transfer/errcode"
)

const (
	// maxStalePages is the maximum number of consecutive pages without a new entry. Object stores return empty pages for
	// key ranges in which many objects were deleted.
	maxStalePages = 10_000
	// spareEntries is how many more entries a listing may repeat than it had when it last advanced.
	spareEntries = 10_000
	// sampleRate is the average number of names for each one that [Progress] remembers. The chance that spareEntries
	// different names include none of these is below 1e-33.
	sampleRate = 128
	// maxNames is the number of names at which [Progress] forgets them all. It still detects a cycle of 100 million entries.
	maxNames = 900_000
)

// Progress detects a listing that repeats itself and would never end. It accepts entries in any order, duplicates and
// empty pages, as long as new names keep arriving. To save memory, it remembers only the first name of each page and a
// sample of the others. The zero value is ready to use.
type Progress struct {
	seen map[uint64]bool
	// entries counts all entries. advanced is its value when the last new name was remembered.
	entries, advanced int
	stalePages        int
	atPageStart       bool
}

// Page records the start of a page, which may be empty.
func (p *Progress) Page() *errcode.Error {
	p.atPageStart = true
	p.stalePages++
	if p.stalePages > maxStalePages {
		return errcode.Errorf(errcode.ListFailed, "listing does not advance: %d consecutive pages have no new entry", maxStalePages)
	}
	return nil
}

// Entry records the name of an entry.
func (p *Progress) Entry(name string) *errcode.Error {
	p.entries++
	hash := xxhash.Sum64String(name)
	sampled := p.atPageStart || hash%sampleRate == 0
	p.atPageStart = false
	if sampled && !p.seen[hash] {
		if p.seen == nil || len(p.seen) == maxNames {
			p.seen = map[uint64]bool{}
		}
		p.seen[hash] = true
		p.advanced = p.entries
		p.stalePages = 0
	}
	if p.entries-p.advanced > p.advanced+spareEntries {
		return errcode.Errorf(errcode.ListFailed, "listing does not advance: server keeps repeating the same entries")
	}
	return nil
}
