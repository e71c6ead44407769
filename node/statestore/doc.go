// Package statestore provides access to the state store. [Client] adds retries, request priorities
// and a concurrency limit.
//
// The package also implements maintenance: it defines the backup format, exports and imports
// records, checks their integrity and consistency, and finds files left behind by transfers.
// Maintenance never changes the outcome of a transfer, decrypts secrets only to verify or re-encrypt
// them, and never deletes anything that a record refers to.
package statestore
