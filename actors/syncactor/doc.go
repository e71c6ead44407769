// Package syncactor has the actor of a sync. [syncs.Apply] makes the decisions; the actor (actor.go)
// turns requests and results into its events, and executes its effects.
//
// A worker (worker.go) executes the calls of one activity outside the actor: it reads and writes pages,
// sends requests to batches, checks the ends of a run, and plans the run.
//
// [Requests] sends requests to the syncs of all nodes.
//
// docs/adr/syncs.md has the reasons for this design.
package syncactor
