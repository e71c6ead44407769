// Package systemtest has the tests that use whole nodes through their API alone. They need the build tag integration,
// or the race detector. The parity tests check the rows of docs/gen/testdata/parity.md.
package systemtest
