// Package batchactor has the actor of a batch, which executes one page of the plan of a sync. Package
// batch decides; the actor turns requests and results into its events, and executes its effects.
//
// The sync polls its batches, so a lost message causes only a delay.
//
// docs/adr/batches.md has the reasons for this design.
package batchactor
