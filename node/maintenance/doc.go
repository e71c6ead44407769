// Package maintenance maintains the state store. It exports all records to a file and imports them
// again, checks that they are intact and consistent, and finds leftovers of transfers in stores.
//
// The package owns the format of the file. It never decides anything about a transfer, opens
// secrets only to check that they can be opened, and deletes nothing that a record names.
package maintenance
