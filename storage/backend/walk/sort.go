package walk

import (
	"bufio"
	"container/heap"
	"encoding/gob"
	"io"
	"iter"
	"os"
	"slices"
	"strings"
	"sync"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

const (
	// sortMemory is the memory limit in bytes for a listing's buffered entries. Each open folder may use minSortMemory
	// bytes even if that limit is exceeded.
	sortMemory    = 4 << 20
	minSortMemory = 256 << 10
	// itemOverhead is an item's size in memory, excluding its strings.
	itemOverhead = 480
	// maxSpill limits the size of a sorter's temporary file, in case a server sends an endless listing.
	maxSpill = 4 << 30
)

// item is a buffered listing entry. Its fields are exported for gob.
type item struct {
	backend.Info
	Unsafe bool
}

// isSubfolder reports whether a recursive listing descends into the item.
func (i *item) isSubfolder() bool { return i.Dir && !i.Unsafe }

func byPath(a, b *item) int { return strings.Compare(a.Path, b.Path) }

// spareItems is a pool of items from closed sorters. Items are worth reusing because they are large and a listing needs
// one per file.
var spareItems = sync.Pool{New: func() any { return new(item) }}

// sorter sorts items by path. Items beyond its memory limit go to a temporary file in sorted runs.
type sorter struct {
	// limit is the memory limit, and held is the memory in use, both in bytes.
	limit, held int
	items       []*item
	file        *os.File
	// end is the size of the temporary file in bytes.
	end  int64
	runs []span
}

// span is the position of a sorted run in the temporary file.
type span struct {
	offset, size int64
	count        int
}

func (s *sorter) add(entry item) error {
	kept := spareItems.Get().(*item)
	*kept = entry
	s.items = append(s.items, kept)
	s.held += itemOverhead + len(entry.Path) + len(entry.ETag) + len(entry.Target)
	if s.held > s.limit {
		return s.spill()
	}
	return nil
}

// spill writes the in-memory items to the temporary file as a sorted run.
func (s *sorter) spill() error {
	if s.end > maxSpill {
		return errcode.Errorf(errcode.ListFailed, "folder has too many entries: sorting requires more than %d GiB", maxSpill>>30)
	}
	if s.file == nil {
		file, err := os.CreateTemp("", "godwit-sort-")
		if err != nil {
			return spillError(err)
		}
		s.file = file
		_ = os.Remove(file.Name()) // so that a crash leaves nothing behind
	}
	slices.SortStableFunc(s.items, byPath)
	out := bufio.NewWriter(s.file)
	encoder := gob.NewEncoder(out)
	for _, entry := range s.items {
		if err := encoder.Encode(entry); err != nil {
			return spillError(err)
		}
	}
	if err := out.Flush(); err != nil {
		return spillError(err)
	}
	end, err := s.file.Seek(0, io.SeekCurrent)
	if err != nil {
		return spillError(err)
	}
	s.runs = append(s.runs, span{s.end, end - s.end, len(s.items)})
	s.end = end
	s.recycle()
	s.held = 0
	return nil
}

func spillError(err error) error {
	e := errcode.Errorf(errcode.ListFailed, "failed to sort a large folder in a temporary file (%v); set TMPDIR to a folder with free space", err)
	e.Err = err
	return e
}

// recycle returns the in-memory items to spareItems.
func (s *sorter) recycle() {
	for _, entry := range s.items {
		spareItems.Put(entry)
	}
	s.items = nil
}

// close releases the items. No iteration may be in progress.
func (s *sorter) close() {
	s.recycle()
	if s.file != nil {
		_ = s.file.Close()
	}
}

// finish is called after the last item has been added.
func (s *sorter) finish() error {
	if s.file == nil {
		slices.SortStableFunc(s.items, byPath)
		return nil
	}
	return s.spill()
}

// sorted yields the items of a finished sorter in order, skipping duplicate paths. It does not modify the sorter.
func (s *sorter) sorted() iter.Seq2[item, error] {
	return func(yield func(item, error) bool) {
		if s.file != nil {
			if err := s.merge(yield); err != nil {
				yield(item{}, err)
			}
			return
		}
		for i, entry := range s.items {
			isDuplicate := i > 0 && entry.Path == s.items[i-1].Path
			if !isDuplicate && !yield(*entry, nil) {
				return
			}
		}
	}
}

// merge merges all runs and yields their items in order.
func (s *sorter) merge(yield func(item, error) bool) error {
	var readers runReaders
	for _, run := range s.runs {
		r := &runReader{decoder: gob.NewDecoder(io.NewSectionReader(s.file, run.offset, run.size)), left: run.count}
		if more, err := r.next(); err != nil {
			return err
		} else if more {
			heap.Push(&readers, r)
		}
	}
	for last := ""; len(readers) > 0; {
		r := readers[0]
		if r.head.Path != last && !yield(r.head, nil) {
			return nil
		}
		last = r.head.Path
		switch more, err := r.next(); {
		case err != nil:
			return err
		case more:
			heap.Fix(&readers, 0)
		default:
			heap.Pop(&readers)
		}
	}
	return nil
}

// runReader reads one run.
type runReader struct {
	decoder *gob.Decoder
	left    int
	head    item
}

// next reads the next item into head, and reports whether there was one.
func (r *runReader) next() (bool, error) {
	if r.left == 0 {
		return false, nil
	}
	r.left--
	r.head = item{}
	if err := r.decoder.Decode(&r.head); err != nil {
		return false, spillError(err)
	}
	return true, nil
}

// runReaders is a min-heap of runs, ordered by their next path.
type runReaders []*runReader

func (h runReaders) Len() int           { return len(h) }
func (h runReaders) Less(i, j int) bool { return h[i].head.Path < h[j].head.Path }
func (h runReaders) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *runReaders) Push(r any)        { *h = append(*h, r.(*runReader)) }

func (h *runReaders) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
