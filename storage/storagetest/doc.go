// Package storagetest contains test helpers for packages that implement or use storage.
//
// [Records] and [Objects] are the conformance suites for storage.RecordStore and backend.PartWriter.
// Every implementation runs them.
//
// [Faults] wraps a store so that selected calls fail, lose their response, or hang. [Memory] is an
// in-memory record store for tests that run in virtual time.
package storagetest
