// Package statestore is a node's access to the state store. The [Client] retries requests, orders
// them by priority and limits how many run at once.
//
// The package also maintains the store. It exports all records to a file, whose format it owns, and
// imports them again, checks that they are intact and consistent, and finds leftovers of transfers
// in stores. Maintenance never decides anything about a transfer, opens secrets only to check them or
// to seal them with another key, and deletes nothing that a record names.
package statestore
