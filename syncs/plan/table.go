package plan

// PageRef refers to a stored page of entries, or to a stored part of a [Table]. The zero value
// refers to no entries.
type PageRef struct {
	Name string
	// Last is the last path in the pages that the reference covers.
	Last string
	// Pages is the number of pages of entries that the reference covers. It is 1 for a direct
	// reference to such a page.
	Pages  int64
	Counts Counts
}

// Table refers to the pages of a run, in the order of their paths. It stays short, because its
// older references are stored in pages themselves.
type Table []PageRef

// Len returns the number of pages of entries.
func (t Table) Len() (n int64) {
	for i := range t {
		n += t[i].Pages
	}
	return n
}

// Counts sums up all entries.
func (t Table) Counts() (c Counts) {
	for i := range t {
		c.Add(t[i].Counts)
	}
	return c
}

// Last returns the last path, "" if the table is empty.
func (t Table) Last() string {
	if len(t) == 0 {
		return ""
	}
	return t[len(t)-1].Last
}

// Untouched returns the reference with which a partial run keeps a page of the index without reading it.
func (r PageRef) Untouched() PageRef {
	r.Counts = Counts{}
	return r
}
