// Package file keeps objects in a local file system.
//
// [Objects] is a [storage.ObjectStore] whose names are absolute paths. An object is written to a
// partial file beside its destination, with a journal of the completed parts, and is renamed when
// it is complete and synced. A small object is written in one step and needs no journal.
//
// There are no guarantees on network file systems, whose renames are unreliable.
package file
