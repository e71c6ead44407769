// Package listing has the entries that a node keeps in memory for its transfers, and selects and
// sorts them for queries. Entries of ended transfers are also stored, as summaries.
package listing
