// Package storage is the contract of the state store. A [RecordStore] keeps small records under keys,
// and replaces a record only if the caller names its current version. This decides which node owns a
// transfer.
//
// The package has the common types (keys, versions, priorities, kinds of errors) and [Settle], which
// determines the outcome of a write whose response was lost. It does no I/O. The tests in
// storage/storagetest check that all implementations behave alike.
// Files are the subject of package backend.
//
// This package is not a supported API, and may change in any release.
package storage
