// Package index has the entries that a node keeps in memory for its transfers, in the orders in which
// they are listed, so that a page costs what is on the page and not what the node has. Entries of
// ended transfers are also stored, as summaries.
//
// An index decides nothing about transfers and belongs to one goroutine.
package index
