// Package file is the backend for the folders of a node. It enforces the file roots.
//
// A file is written to a
// partial file beside its destination, with a journal of the completed parts, and is renamed when
// it is complete, synced and closed. A small object is written in one step and needs no journal.
//
// An unmounted disk looks like an empty folder. New work therefore records the [Backend.DiskOf] each local
// end, and the backend of that end refuses every call while that disk is missing. It looks before the call, again
// before a rename or a removal, and before it reports a file as missing.
//
// There are no guarantees on network file systems, whose renames are unreliable.
//
// docs/adr/flushes.md and docs/adr/publishing.md have the reasons for this design.
package file
