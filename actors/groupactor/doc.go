// Package groupactor implements the transfer group actor, which limits how many of a group's transfers run
// concurrently and controls their order. The decision logic is in package group.
//
// See docs/adr/groups.md for the design rationale.
package groupactor
