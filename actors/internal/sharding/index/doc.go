// Package index implements a node's in-memory index of transfers. Entries are kept sorted in every order that was
// requested, so the cost of listing a page depends on the page size and not on the number of transfers. For a
// finished transfer, the node keeps only its entry, called a summary. Summaries are also persisted, so that the
// records need not be read at startup.
//
// The index contains no transfer logic.
//
// See docs/adr/ended-records.md for the design rationale.
package index
