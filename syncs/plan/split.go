package plan

import (
	"iter"
	"time"
)

// BatchesPerNode is how many batches of one sync run concurrently on each node. Several are needed to keep a node busy, because
// starting and finishing a batch takes multiple state store requests.
const BatchesPerNode = 3

// In a cluster, the work at the start and end of a sync is split into smaller batches, so that short syncs use all nodes and the
// nodes finish together. The cost of a batch is measured in bytes.
const (
	// FileWork is the fixed cost per file, and minBatchWork is the minimum cost of a batch.
	FileWork     = 16 << 10
	minBatchWork = 1 << 20
	// A batch gets 1/partsPerNode of a node's remaining cost, but at least 1/maxPartsPerNode of its total
	// cost.
	partsPerNode    = BatchesPerNode + 1
	maxPartsPerNode = 32
	// Up to maxLookahead pages are buffered, for about lookaheadTime, to detect the end of the plan in time to split it evenly.
	maxLookahead  = 64
	lookaheadTime = slowPage
	// Files smaller than tinyFile bytes take about as long to copy as to list, so buffering them would only add delay. Instead, the
	// first initialPages pages of such files are split evenly among the nodes.
	tinyFile     = 8 << 10
	initialPages = 16
)

// Split divides pages into batches so that the work is spread across the given number of nodes.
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
	// planned is the total cost of all pages so far, and remaining is the cost of the buffered pages.
	planned, remaining int64
	// released is the number of pages released so far.
	released int
	// ended is set after the last page.
	ended bool
}

// heldPage is a buffered page and the time its planning started.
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

// release splits and returns the first buffered page.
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

// batchWork returns the target cost of the page's next batch. Until the last page is seen, it assumes that
// the plan is half done.
func (s *splitter) batchWork(page *Page) int64 {
	if page.isTiny() && s.released <= initialPages {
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

// isTiny reports whether p is full of files so small that latency dominates their copy time.
func (p *Page) isTiny() bool {
	pending := p.Counts.Pending
	return pending.Files >= PageEntries && pending.Bytes < pending.Files*tinyFile
}

// cost returns the estimated cost of processing e. The size of a large file is not included, since it is copied separately.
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
