// Package storage has the contract for the state of godwit, and the kinds of [Error] that backends use too.
//
// The state is a set of small records. A [RecordStore] replaces a record only if the caller names its current
// version, which decides which node owns a transfer. [Settle] determines the outcome of a write whose response
// was lost. The packages below state and package backend/s3 implement the contract, and the tests in package
// storagetest check that they behave alike.
//
// Package backend is the contract for the places that hold the files of users. Packages filecopy, filecompare
// and filemove work on one file of any backend.
package storage
