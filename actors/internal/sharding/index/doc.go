// Package index has the entries that a node keeps in memory for its transfers. The entries are
// sorted in every list order, so that the cost of a page depends on the page size and not on the
// number of transfers. Entries of ended transfers are also stored, as summaries.
//
// An index decides nothing about transfers and belongs to one goroutine.
//
// docs/adr/ended-records.md has the reasons for this design.
package index
