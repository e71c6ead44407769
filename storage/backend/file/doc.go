// Package file is the backend for the folders of a node. It enforces the file roots.
//
// A file is written to a
// partial file beside its destination, with a journal of the completed parts, and is renamed when
// it is complete and synced. A small object is written in one step and needs no journal.
//
// There are no guarantees on network file systems, whose renames are unreliable.
//
// docs/adr/flushes.md and docs/adr/publishing.md have the reasons for this design.
//
// This package is not a supported API, and may change in any release.
package file
