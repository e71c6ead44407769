// Package lists lists and counts the transfers and entities of all nodes. Each node responds for the
// shards that it owns, and names those shards, so that a [Lister] notices what is missing while shards
// move. Transfers for which no node responds are listed from their records.
package lists
