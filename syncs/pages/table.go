package pages

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"godwit/internal/panics"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/syncs/plan"
)

const (
	// fanOut is the number of references in an interior page of a table's tree. A table of 100 million paths has three
	// levels.
	fanOut = 64
	// readAhead is the number of pages that an iterator requests concurrently.
	readAhead = 8
)

// Append returns a copy of table with the given page references added. Their paths must sort after those already in the
// table. Zero references are ignored.
func (s *Store) Append(ctx context.Context, run int64, table plan.Table, refs ...plan.PageRef) (plan.Table, error) {
	table = slices.Clone(table)
	for _, ref := range refs {
		if ref.Name == "" {
			continue
		}
		if len(table) > 0 && ref.Last <= table.Last() {
			return nil, s.fail("append page", ref.Name, storage.ErrInvalid, fmt.Errorf("path %.200q does not sort after %.200q", ref.Last, table.Last()))
		}
		table = append(table, ref)
		for start := len(table) - fanOut; start >= 0 && table[start].Pages == table[len(table)-1].Pages; start = len(table) - fanOut {
			full := table[start:]
			name, err := s.write(ctx, run, &recordpb.Page{Refs: TableProto(full)})
			if err != nil {
				return nil, err
			}
			table = append(table[:start], plan.PageRef{
				Name:   name,
				Last:   full.Last(),
				Pages:  full.Len(),
				Counts: full.Counts(),
			})
		}
	}
	return table, nil
}

// Query selects pages of a table. The zero value selects all of them.
type Query struct {
	// After skips the pages whose paths all sort at or before this path.
	After string
	// Where filters pages by their counts; those for which it returns false are skipped. It is also called with the
	// combined counts of a group of pages, and must return true if any page in the group could match.
	Where func(plan.Counts) bool
}

// Refs yields references to the selected leaf pages, in order. If an interior page cannot be read, Refs yields its
// reference with the error, and the caller may continue.
func (s *Store) Refs(ctx context.Context, table plan.Table, q Query) iter.Seq2[plan.PageRef, error] {
	return func(yield func(plan.PageRef, error) bool) {
		s.walk(ctx, table, q, func(ref plan.PageRef, err error) bool {
			return (ref.Pages > 1 && err == nil) || yield(ref, err)
		})
	}
}

// SplitPoints returns each page's last path and entry count, which can be used to partition a listing that is expected
// to have roughly the same paths. It reads no leaf pages, and skips unreadable parts of the table.
func (s *Store) SplitPoints(table plan.Table) backend.SplitPoints {
	return func(ctx context.Context, after string) iter.Seq2[string, int64] {
		return func(yield func(string, int64) bool) {
			for ref, err := range s.Refs(ctx, table, Query{After: after}) {
				if ctx.Err() != nil {
					return
				}
				if err == nil && !yield(ref.Last, ref.Counts.Entries()) {
					return
				}
			}
		}
	}
}

// walk calls visit for the selected references at every level of the tree, until visit returns false.
func (s *Store) walk(ctx context.Context, table plan.Table, q Query, visit func(plan.PageRef, error) bool) bool {
	for _, ref := range table {
		passed := q.After != "" && ref.Last <= q.After
		if passed || (q.Where != nil && !q.Where(ref.Counts)) {
			continue
		}
		var below plan.Table
		var err error
		if ref.Pages > 1 {
			below, err = s.readTable(ctx, ref)
		}
		if !visit(ref, err) || !s.walk(ctx, below, q, visit) {
			return false
		}
	}
	return true
}

func (s *Store) readTable(ctx context.Context, ref plan.PageRef) (plan.Table, error) {
	page, err := s.read(ctx, ref.Name)
	if err != nil {
		return nil, err
	}
	table := TableOf(page.GetRefs())
	if table.Len() != ref.Pages {
		return nil, s.fail("read page", ref.Name, storage.ErrCorrupt, errors.New("page table has an unexpected number of pages"))
	}
	return table, nil
}

// Page is a page of entries that has been loaded from storage.
type Page struct {
	Ref plan.PageRef
	// Entries holds all entries in the page, including those that sort before Query.After.
	Entries []plan.Entry
}

// Pages is like [Store.Refs] but also yields each page's entries. It reads ahead.
func (s *Store) Pages(ctx context.Context, table plan.Table, q Query) iter.Seq2[Page, error] {
	type request struct {
		page Page
		done <-chan error
	}
	return func(yield func(Page, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		var queue []*request
		defer func() {
			cancel()
			for _, r := range queue {
				<-r.done //nolint:errcheck // nobody wants these pages any more
			}
		}()
		yieldFirst := func() bool {
			r := queue[0]
			queue[0] = nil
			queue = queue[1:]
			err := <-r.done
			return yield(r.page, err)
		}
		for ref, err := range s.Refs(ctx, table, q) {
			r := &request{page: Page{Ref: ref}}
			r.done = panics.Start(ctx, func() error {
				if err == nil {
					r.page.Entries, err = s.Get(ctx, ref)
				}
				return err
			})
			if queue = append(queue, r); len(queue) == readAhead && !yieldFirst() {
				return
			}
		}
		for len(queue) > 0 && yieldFirst() {
			continue
		}
	}
}

// Index yields an index's entries for [plan.Input], starting with the first page that contains a path beyond the given
// one. It reports missing or corrupt pages to onLost and skips them, so that their paths are compared as in a first
// run. Any other error ends the sequence.
func (s *Store) Index(ctx context.Context, table plan.Table, after string, onLost func(error)) iter.Seq2[[]plan.Entry, error] {
	return func(yield func([]plan.Entry, error) bool) {
		s.forget()
		for page, err := range s.Pages(ctx, table, Query{After: after}) {
			switch {
			case IsLost(err):
				onLost(err)
			case err != nil:
				yield(nil, err)
				return
			default:
				s.remember(page.Ref.Name)
				if !yield(page.Entries, nil) {
					return
				}
			}
		}
	}
}
