// Package storagetest contains test helpers for packages that implement or use storage.
//
// [Records] and [Objects] are the conformance suites of storage.RecordStore and backend.PartWriter;
// every implementation runs them.
//
// [Faults] wraps any store so that chosen calls fail, succeed without a
// response, or hang. [Memory] is a record store without I/O, for tests in virtual time.
package storagetest
