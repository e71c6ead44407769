package index

import (
	"hash/maphash"
	"slices"
	"strings"
)

// term is an indexed value that transfers can be filtered by: a label, a group, the node that a transfer was taken over
// from, or whether it needs attention.
type term struct{ field, value string }

// The fields of terms.
const (
	fieldLabel           = "label"
	fieldGroup           = "group"
	fieldCompletionGroup = "completion group"
	fieldTakenFrom       = "taken from"
	fieldAttention       = "attention"
)

// terms returns the terms under which an entry is indexed.
func (e *Entry) terms() []term {
	c := e.common.Value()
	terms := fixedTerms(c.group, c.completionGroup, c.takenFrom, c.attention != "")
	for label := range strings.SplitSeq(c.labels, "\n") {
		if label != "" {
			terms = append(terms, term{fieldLabel, label})
		}
	}
	return terms
}

// terms returns the terms that every match for the query must have.
func (q *Query) terms() []term {
	terms := fixedTerms(q.Group, q.CompletionGroup, q.TakenFrom, q.NeedsAttention || q.AttentionCode != "")
	for key, value := range q.Labels {
		if value != "" { // an empty value also matches transfers without the label
			terms = append(terms, term{fieldLabel, key + "=" + value})
		}
	}
	return terms
}

func fixedTerms(group, completionGroup, takenFrom string, attention bool) []term {
	var terms []term
	if group != "" {
		terms = append(terms, term{fieldGroup, group})
	}
	if completionGroup != "" {
		terms = append(terms, term{fieldCompletionGroup, completionGroup})
	}
	if takenFrom != "" {
		terms = append(terms, term{fieldTakenFrom, takenFrom})
	}
	if attention {
		terms = append(terms, term{field: fieldAttention})
	}
	return terms
}

// termBuckets limits the number of catalogs by hashing terms into buckets. Without it, a transfer
// with a unique label would get its own catalog, which takes as much memory as the transfer itself.
const termBuckets = 1024

var termSeed = maphash.MakeSeed()

func (t term) bucket() uint64 { return maphash.Comparable(termSeed, t) % termBuckets }

// buckets returns the distinct buckets of an entry's terms.
func (e *Entry) buckets() (buckets []uint64) {
	for _, t := range e.terms() {
		if n := t.bucket(); !slices.Contains(buckets, n) {
			buckets = append(buckets, n)
		}
	}
	return buckets
}

type entryCatalog = catalog[Kind, *Entry]

func newCatalog() *entryCatalog {
	return NewCatalog[Kind](func(id string) *Entry { return &Entry{ID: id} })
}

// termIndex is an inverted index from term buckets to entries. Terms may share a bucket, so each result must be checked
// against the query.
type termIndex map[uint64]*entryCatalog

func (x termIndex) add(e *Entry) {
	for _, n := range e.buckets() {
		if x[n] == nil {
			x[n] = newCatalog()
		}
		x[n].add(e.Kind(), e)
	}
}

func (x termIndex) remove(e *Entry) {
	for _, n := range e.buckets() {
		x[n].Remove(e.Kind(), e)
	}
}

// narrow returns the smallest catalog that contains all matches for q.
func (x termIndex) narrow(all *entryCatalog, q *Query) *entryCatalog {
	smallest := all
	for _, t := range q.terms() {
		switch c := x[t.bucket()]; {
		case c == nil:
			return newCatalog()
		case c.Len() < smallest.Len():
			smallest = c
		}
	}
	return smallest
}
