// Package completionactor implements the actor for a completion group. It is an aggregator: it collects its members'
// results from all nodes, determines the outcome once, and then triggers a task (see package taskactor).
//
// The state machine is in package completion. See docs/adr/groups.md for the design rationale.
package completionactor
