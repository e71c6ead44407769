// Package entity has what the actors of groups, tasks, syncs, batches and warm sets have in common.
// Each of these is an entity: one record, with an actor while there is something to do.
//
// The [Shell] reads the record, passes requests to the [Logic] of the entity's kind, and writes the
// record before later effects are executed. [Ask] sends a request to an entity on any node; each
// request may be repeated.
package entity
