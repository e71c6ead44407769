// Package lists lists and counts transfers and other entities across the cluster. Each node reports which shards its
// response covers, so that a [Lister] can detect gaps while shards are moving. Transfers that no node reports are
// read from the state store.
package lists
