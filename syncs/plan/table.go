package plan

// PageRef refers to a stored page of entries, or to a stored list of further references. The zero value refers to nothing.
type PageRef struct {
	Name string
	// Last is the last path in the referenced pages.
	Last string
	// Pages is the number of leaf pages that the reference covers. It is 1 for a direct reference.
	Pages  int64
	Counts Counts
}

// Table is a sorted list of references to the stored pages of a sync plan. To keep it small, older references are grouped and
// stored separately, forming a tree.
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

// Untouched returns r with its counts cleared. A run that covers only some paths uses it for the pages that it keeps
// without reading, so that their files are not counted in its totals.
func (r PageRef) Untouched() PageRef {
	r.Counts = Counts{}
	return r
}
