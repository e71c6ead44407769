// Package completionactor has the actor of a completion group. It is an aggregator: it collects the
// ends of its members from all nodes, decides once, and then triggers a task (package taskactor).
// Package completion makes the decisions.
//
// docs/adr/groups.md has the reasons for this design.
package completionactor
