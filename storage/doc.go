// Package storage defines the state store interface, and the [Error] kinds shared with backends.
//
// State consists of small records. A [RecordStore] updates them by compare-and-swap, which determines which node
// owns a transfer. [Settle] resolves the outcome of a write whose response was lost. The interface is implemented
// by the packages under state and by package backend/s3. Package storagetest provides a conformance suite
// for them.
//
// Package backend defines the interfaces for locations that hold user files. Packages filecopy, filecompare
// and filemove operate on a single file in any backend.
package storage
