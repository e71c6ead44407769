// Package upgrade converts what earlier releases wrote to what this version expects. No other package knows an earlier
// layout, except the readers of tickets and file labels, which are not in the state store.
//
// Package record calls these functions whenever it decodes a record, whether the record was stored by a node, imported
// from a backup or sent by another member. The store is never converted as a whole, because it may hold a million
// records and belongs to several nodes. A record is stored in the current layout when its job next changes.
//
// Each function recognizes an old record by a missing field, not by its format number: releases up to 0.10.0 gave each
// record the lowest format that could express it. Each leaves a current record unchanged. None of the functions for
// records may be removed, because the state of every release must open; see TestReleasedState. Those in members.go
// serve the nodes of the last release, and are removed after the next one.
package upgrade
