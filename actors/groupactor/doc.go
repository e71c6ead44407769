// Package groupactor has the actor of a transfer group, which limits how many of its members run at a
// time, and in which order. Package group makes the decisions.
//
// docs/adr/groups.md has the reasons for this design.
package groupactor
