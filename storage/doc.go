// Package storage defines where records and results are kept. It has two contracts:
//
//   - A [RecordStore] keeps small records under keys, and replaces a record only
//     if the caller names its current version. This decides which node owns a
//     transfer.
//   - An [backend.PartWriter] receives results part by part, or small ones whole, and
//     publishes them when they are complete. It also serves the sources of uploads.
//
// The package has the common types (keys, versions, parts, kinds of errors) and [Settle], which
// determines the outcome of a write whose response was lost. It does no I/O. The implementations
// are storage/backend/file, storage/recordlog and storage/backend/s3; the tests in storage/storagetest check that
// they all behave alike.
package storage
