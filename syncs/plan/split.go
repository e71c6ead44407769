package plan

import (
	"iter"
	"time"
)

// BatchesPerNode is how many batches of one sync run concurrently on each node. Several are needed to keep a node busy, because
// starting and finishing a batch takes multiple state store requests.
const BatchesPerNode = 3

// In a cluster, the work at the start and end of a sync is split into smaller batches, so that short syncs use all
// nodes and the nodes finish at about the same time. A batch's cost is measured in bytes.
const (
	// FileWork is the overhead of copying one file, expressed in bytes. minBatchWork is the minimum size of a batch.
	FileWork     = 16 << 10
	minBatchWork = 1 << 20
	// Batches get smaller as the sync nears its end. partsPerNode controls how quickly they shrink, and maxPartsPerNode
	// limits how small they get.
	partsPerNode    = BatchesPerNode + 1
	maxPartsPerNode = 32
	// Up to maxLookahead pages are buffered for about lookaheadTime, so that the end of the plan is seen early enough
	// to split the remaining work evenly.
	maxLookahead  = 64
	lookaheadTime = slowPage
	// Files smaller than tinyFile bytes are copied about as fast as they are listed, so the first initialPages pages of
	// such files are dispatched immediately instead of being buffered.
	tinyFile     = 8 << 10
	initialPages = 16
)

// Split divides pages into batches so that the load is spread across the given number of nodes.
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
	// planned is the estimated work, in bytes, of all pages planned so far. remaining is the part of it that is not yet
	// assigned to a batch.
	planned, remaining int64
	released           int
	ended              bool
}

type heldPage struct {
	*Page
	began time.Time
}

func (s *splitter) hold(page *Page, began time.Time) {
	s.held = append(s.held, heldPage{page, began})
	for i := range page.Entries {
		work := page.Entries[i].cost()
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

// release removes the first page from the buffer and splits it into batches.
func (s *splitter) release() *Page {
	page := s.held[0].Page
	s.held = s.held[1:]
	s.released++
	var part int64
	for i := range page.Entries {
		work := page.Entries[i].cost()
		if work > 0 && part > 0 && part+work/2 > s.batchWork(page) {
			page.splitPoints = append(page.splitPoints, i)
			s.remaining -= part
			part = 0
		}
		part += work
	}
	s.remaining -= part
	return page
}

// batchWork returns the target cost of the next batch.
func (s *splitter) batchWork(page *Page) int64 {
	if page.isTiny() && s.released <= initialPages {
		pending := page.Counts.Pending
		files := (pending.Files + s.nodes - 1) / s.nodes
		return max(files*FileWork+pending.Bytes/s.nodes, minBatchWork)
	}
	// The remaining work is unknown until the listing ends. Until then, assume that as much remains as has been planned
	// so far.
	remaining := s.planned
	if s.ended {
		remaining = s.remaining
	}
	return max(remaining/(partsPerNode*s.nodes), s.planned/(maxPartsPerNode*s.nodes), minBatchWork)
}

// isTiny reports whether p is a full page of very small files.
func (p *Page) isTiny() bool {
	pending := p.Counts.Pending
	return pending.Files >= PageEntries && pending.Bytes < pending.Files*tinyFile
}

// cost estimates the work needed to process e, in bytes. Large files count only as overhead, since they are copied separately.
func (e *Entry) cost() int64 {
	switch {
	case e.Action == NoAction || e.Action == Delete:
		return 0
	case e.Size() > LargeFile:
		return FileWork
	}
	return FileWork + e.Size()
}

// Parts returns the page's entries, split into one or more batches.
func (p *Page) Parts() (parts [][]Entry) {
	start := 0
	for _, end := range p.splitPoints {
		parts = append(parts, p.Entries[start:end])
		start = end
	}
	return append(parts, p.Entries[start:])
}
