// Package file implements the backend for a node's local file system. It restricts access to the file roots.
//
// Data is written to a partial file next to the destination, along with a journal of completed parts.
// The partial file is renamed once it is complete, synced and closed. Small files are written in one
// step, without a journal. A claim file lets the downloads of other data folders find the partial file; see claim.go.
//
// An unmounted disk looks like an empty folder, so each new job records [Backend.DiskOf] for its local paths,
// and the backend rejects all calls while that disk is missing. It checks at the start of each call, again
// before a rename or removal, and before reporting a file as missing.
//
// These guarantees do not hold on network file systems, where renames are unreliable.
//
// See docs/adr/flushes.md and docs/adr/publishing.md for the design rationale.
package file
