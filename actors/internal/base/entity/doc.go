// Package entity provides the code shared by the actors for groups, tasks, syncs, batches and warm sets.
// These are called entities. Each is stored in one record, and has an actor only while it is active.
//
// [Shell] reads the record, passes requests to the entity's [Logic], and persists changes before later effects
// run. [Ask] sends a request to an entity on any node. Requests may be retried, so they must be idempotent.
package entity
