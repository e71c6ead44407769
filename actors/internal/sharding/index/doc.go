// Package index has the entries that a node keeps in memory for its transfers. The entries are
// sorted in each list order that was requested, so that the cost of a page depends on the page size and not on the
// number of transfers. The entry of an ended transfer is its summary: it is all that the node keeps of
// the transfer, and it is also stored, so that the next start need not read the record.
//
// An index decides nothing about transfers.
//
// docs/adr/ended-records.md has the reasons for this design.
package index
