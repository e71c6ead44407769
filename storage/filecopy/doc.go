// Package filecopy copies one file in one step, for transfers and for syncs.
//
// A small file is opened, tested with a [PageCheck], checked by a [Reader], kept in memory by [Load],
// and written by [Publish]. [OnServer] lets a server copy a file, and [Duplicate] copies a file
// within one place. Nothing here retries or keeps a record; that is up to the caller.
//
// docs/adr/copying.md has the reasons for this design.
package filecopy
