// Package filemove takes away a source file that has been copied. No other code removes a source.
//
// [Remove] and [Archive] act only on the version that was copied. A bucket ensures that with a
// conditional request. Elsewhere the file is first renamed, so that no writer can replace it, and is
// renamed back if it turns out to differ. Where a rename is impossible, the file is compared just before
// it is removed. A writer that keeps the file open is noticed only on a local disk.
//
// [Rename] moves a source within one place, which needs no copy.
//
// The package keeps no state. Repeating an interrupted call finishes it. A file that was set aside
// appears in listings, where [Original] recognizes it for [Restore]. The backends check the lease before
// each change.
//
// All errors are of type *errcode.Error.
//
// This package is not a supported API, and may change in any release.
package filemove
