package api

import (
	"cmp"
	"context"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"godwit/actors"
	"godwit/syncs"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// This file implements searching and sorting for lists of syncs and groups.

// orderedRequest is a list request that supports sorting and searching.
type orderedRequest interface {
	listRequest
	GetOrderBy() string
	GetSearch() string
}

// ordering describes how a kind of resource is ordered and searched.
type ordering[T any] struct {
	// nameField is the field that holds the resource's name: "name" or "id".
	nameField string
	// created and finished return the sort keys. finished is nil for resources that have no finish time.
	created, finished func(T) time.Time
	// text returns the text that a search matches.
	text func(T) string
}

var (
	syncOrdering = ordering[*syncs.State]{
		nameField: "name",
		created:   func(s *syncs.State) time.Time { return s.Created },
		finished: func(s *syncs.State) time.Time {
			if run := s.Current(); run != nil {
				return run.Finished
			}
			return time.Time{}
		},
		text: func(s *syncs.State) string {
			template := &s.Spec.Template
			return namespace.Plain(s.Spec.Name) + "\n" + template.Source.Redacted() + "\n" + template.Destination.Redacted()
		},
	}
	completionOrdering = ordering[actors.Completion]{
		nameField: "id",
		created:   func(c actors.Completion) time.Time { return c.State.Created },
		finished:  func(c actors.Completion) time.Time { return c.State.Finished },
		text:      func(c actors.Completion) string { return namespace.Plain(c.State.Spec.ID) },
	}
	groupOrdering = ordering[actors.Group]{
		nameField: "name",
		created:   func(g actors.Group) time.Time { return g.State.Created },
		text:      func(g actors.Group) string { return namespace.Plain(g.State.Spec.Name) },
	}
)

// timeOf returns the function that extracts the sort time for a field. For the name field it returns a constant time,
// so that entries sort by name.
func (o ordering[T]) timeOf(field string) (func(T) time.Time, *errcode.Error) {
	switch {
	case field == o.nameField:
		return func(T) time.Time { return time.Time{} }, nil
	case field == "createtime":
		return o.created, nil
	case field == "finishtime" && o.finished != nil:
		return o.finished, nil
	}
	fields := o.nameField + " or create_time"
	if o.finished != nil {
		fields = o.nameField + ", create_time or finish_time"
	}
	return nil, errcode.Invalid(errcode.Filter, "orderBy", `must be %s, optionally followed by " desc"`, fields)
}

// orderedPage is like [kind.page], but applies the request's search and sort order.
func (k kind[T, M]) orderedPage(
	ctx context.Context, tokens pageTokens, req orderedRequest, by ordering[T], fetch fetcher[T], keep func(T) bool,
) (page []*M, next string, err error) {
	search := strings.ToLower(searchText(req.GetSearch()))
	matches := func(entry T) bool {
		return keep(entry) && (search == "" || strings.Contains(strings.ToLower(by.text(entry)), search))
	}
	if req.GetOrderBy() == "" {
		return k.page(ctx, tokens, req, fetch, matches)
	}
	field, descending := splitOrder(req.GetOrderBy())
	timeOf, e := by.timeOf(field)
	if e != nil {
		return nil, "", e
	}
	// Page tokens record the name of the last entry. To page in a different order, prefix each name with the entry's
	// sort key.
	sorted := k
	sorted.name = func(entry T) string { return sortKey(timeOf(entry)) + k.name(entry) }
	compare := func(a, b string) int {
		if descending {
			return cmp.Compare(b, a)
		}
		return cmp.Compare(a, b)
	}
	fetchSorted := func(ctx context.Context, after string, limit int) ([]T, bool, error) {
		found, err := k.all(ctx, fetch, func(entry T) bool {
			return matches(entry) && (after == "" || compare(sorted.name(entry), after) > 0)
		})
		slices.SortFunc(found, func(a, b T) int { return compare(sorted.name(a), sorted.name(b)) })
		return found[:min(len(found), limit)], len(found) > limit, err
	}
	return sorted.page(ctx, tokens, req, fetchSorted, func(T) bool { return true })
}

// all returns all entries that keep accepts.
func (k kind[T, M]) all(ctx context.Context, fetch fetcher[T], keep func(T) bool) (found []T, _ error) {
	for after := ""; ; {
		page, more, err := fetch(ctx, after, maxPage)
		if err != nil {
			return nil, err
		}
		for _, entry := range page {
			after = k.name(entry)
			if keep(entry) {
				found = append(found, entry)
			}
		}
		if !more || len(page) == 0 {
			return found, nil
		}
	}
}

// sortKey returns a fixed-length string that sorts in the same order as t. The zero time sorts first.
func sortKey(t time.Time) string {
	var nanoseconds int64
	if !t.IsZero() {
		nanoseconds = t.UnixNano()
	}
	return string(binary.BigEndian.AppendUint64(nil, uint64(nanoseconds)))
}
