package plan

// PageRef refers to a stored page of entries, or to a stored part of a [Table]. The zero value
// refers to no entries.
type PageRef struct {
	Name string
	// Last is the last path in the referenced pages.
	Last string
	// Pages is the number of entry pages referenced. It is 1 for a direct reference.
	Pages  int64
	Counts Counts
}

// Table lists a run's pages in path order. It stays small because older references are themselves stored in
// pages.
type Table []PageRef

// Len returns the number of pages of entries.
func (t Table) Len() (n int64) {
	for i := range t {
		n += t[i].Pages
	}
	return n
}

// Counts returns the totals for all entries.
func (t Table) Counts() (c Counts) {
	for i := range t {
		c.Add(t[i].Counts)
	}
	return c
}

// Last returns the last path, or "" if the table is empty.
func (t Table) Last() string {
	if len(t) == 0 {
		return ""
	}
	return t[len(t)-1].Last
}

// Untouched returns the reference that a partial run uses to keep an index page without reading it.
func (r PageRef) Untouched() PageRef {
	r.Counts = Counts{}
	return r
}
