// Package storage is the contract of the state store. A [RecordStore] keeps small records under keys,
// and replaces a record only if the caller names its current version. This decides which node owns a
// transfer.
//
// The package has the common types (keys, versions, priorities, kinds of errors) and [Settle], which
// determines the outcome of a write whose response was lost. It does no I/O. The implementations are
// storage/recordlog and storage/backend/s3; the tests in storage/storagetest check that they behave
// alike. Files are the subject of package backend.
package storage
