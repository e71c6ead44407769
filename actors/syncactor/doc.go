// Package syncactor implements the sync actor. The state machine is [syncs.Apply]; the actor (actor.go) converts
// requests and results into events and executes the resulting effects.
//
// A worker (worker.go) performs blocking operations outside the actor: it reads and writes pages, sends requests to
// batches, checks the source and destination, and plans the run.
//
// [Requests] sends requests to syncs on any node.
//
// See docs/adr/syncs.md for the design rationale.
package syncactor
