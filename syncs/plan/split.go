package plan

import (
	"iter"
	"time"
)

// BatchesPerNode is how many batches of a run are active on each node. More than one is needed to keep the node
// busy, because starting and ending a batch takes several requests to the state store.
const BatchesPerNode = 3

// In a cluster, the pages at the beginning and at the end of a plan are split, so that a short run has batches
// for all nodes and the nodes finish together. Work is measured in bytes.
const (
	// FileWork is the work for a file apart from its content, and minBatchWork the least that is worth a batch.
	FileWork     = 16 << 10
	minBatchWork = 1 << 20
	// A batch gets one of partsPerNode parts of a node's remaining work, but at least one of maxPartsPerNode
	// parts of a node's whole work.
	partsPerNode    = BatchesPerNode + 1
	maxPartsPerNode = 32
	// Up to maxLookahead pages are held back, so that the last pages of a plan are known to be the last when
	// they are split. A page that has been held for lookaheadTime is released when the next page arrives.
	maxLookahead  = 64
	lookaheadTime = slowPage
	// A full page of files below tinyFile bytes on average takes a few round trips, hardly longer than its listing.
	// Such pages are not held back, and the first openingPages of them have one part for each node.
	tinyFile     = 8 << 10
	openingPages = 16
)

// Split sets the parts of the pages of a plan for a number of nodes; see [Page.Parts].
func Split(pages iter.Seq2[*Page, error], nodes int, now func() time.Time) iter.Seq2[*Page, error] {
	if nodes < 2 {
		return pages
	}
	return func(yield func(*Page, error) bool) {
		s := splitter{nodes: int64(nodes)}
		var failure error
		began := now()
		for page, err := range pages {
			if err != nil {
				failure = err
				break
			}
			s.hold(page, began)
			for arrived := now(); s.mustRelease(arrived); {
				if !yield(s.release(), nil) {
					return
				}
			}
			began = now()
		}
		s.ended = true
		for len(s.held) > 0 {
			if !yield(s.release(), nil) {
				return
			}
		}
		if failure != nil {
			yield(nil, failure)
		}
	}
}

type splitter struct {
	nodes int64
	held  []heldPage
	// planned is the work of all pages so far, and remaining that of the held pages.
	planned, remaining int64
	// released counts the pages.
	released int
	// ended means that no further page follows.
	ended bool
}

// heldPage is a page with the time at which its planning began.
type heldPage struct {
	*Page
	began time.Time
}

func (s *splitter) hold(page *Page, began time.Time) {
	s.held = append(s.held, heldPage{page, began})
	for i := range page.Entries {
		work := page.Entries[i].work()
		s.planned += work
		s.remaining += work
	}
}

func (s *splitter) mustRelease(now time.Time) bool {
	if len(s.held) == 0 {
		return false
	}
	full := int64(len(s.held)) > min(partsPerNode*s.nodes, maxLookahead)
	return full || s.remaining == 0 || s.held[0].isTiny() || now.Sub(s.held[0].began) >= lookaheadTime
}

// release splits and returns the first held page.
func (s *splitter) release() *Page {
	page := s.held[0].Page
	s.held = s.held[1:]
	s.released++
	var part int64
	for i := range page.Entries {
		work := page.Entries[i].work()
		if work > 0 && part > 0 && part+work/2 > s.batchWork(page) {
			page.cuts = append(page.cuts, i)
			s.remaining -= part
			part = 0
		}
		part += work
	}
	s.remaining -= part
	return page
}

// batchWork returns how much work the next batch of a page should have. Until the end is in sight, as much work is
// assumed to follow as has been planned.
func (s *splitter) batchWork(page *Page) int64 {
	if page.isTiny() && s.released <= openingPages {
		pending := page.Counts.Pending
		files := (pending.Files + s.nodes - 1) / s.nodes
		return max(files*FileWork+pending.Bytes/s.nodes, minBatchWork)
	}
	remaining := s.planned
	if s.ended {
		remaining = s.remaining
	}
	return max(remaining/(partsPerNode*s.nodes), s.planned/(maxPartsPerNode*s.nodes), minBatchWork)
}

// isTiny reports whether the page is full of files that are so small that round trips take most of their time.
func (p *Page) isTiny() bool {
	pending := p.Counts.Pending
	return pending.Files >= PageEntries && pending.Bytes < pending.Files*tinyFile
}

// work returns the work that an entry causes for its batch. The transfer of a large file finds its own node.
func (e *Entry) work() int64 {
	switch {
	case e.Action == NoAction || e.Action == Delete:
		return 0
	case e.Size() > LargeFile:
		return FileWork
	}
	return FileWork + e.Size()
}

// Parts returns the entries of the page in one or more parts. Each is stored as a page, and becomes a batch.
func (p *Page) Parts() (parts [][]Entry) {
	start := 0
	for _, end := range p.cuts {
		parts = append(parts, p.Entries[start:end])
		start = end
	}
	return append(parts, p.Entries[start:])
}
