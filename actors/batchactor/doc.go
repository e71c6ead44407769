// Package batchactor implements the batch actor, which executes one page of a sync plan. The state machine is in
// package batch; the actor converts requests and results into events and executes the resulting effects.
//
// A sync polls its batches, so a lost message only causes a delay.
//
// See docs/adr/batches.md for the design rationale.
package batchactor
