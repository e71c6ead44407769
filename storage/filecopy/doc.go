// Package filecopy copies a single file in one step. It is used by both transfers and syncs.
//
// A small file is opened, screened by a [PageCheck], verified by a [Reader], loaded into memory by [Load],
// and written by [Publish]. [OnServer] performs a server-side copy, and [Duplicate] copies a file within
// one location. The caller is responsible for retries and for persisting state.
//
// See docs/adr/copying.md for the design rationale.
package filecopy
