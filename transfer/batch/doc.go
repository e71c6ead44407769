// Package batch decides what a batch does next. A batch executes one page of the plan of a sync.
// Like package transfer, this package is pure: [Apply] takes a state and an event, and returns the
// new state and the effects to execute.
//
//	Create ── read the plan ── copy ── write the result ── ended ── Delete ── clean up ── gone
//	                           │  ▲
//	                     Pause ▼  │ Create
//	                          paused
//
// One attempt copies all small files, in one slot of the node. It hands each large file back to the
// batch, which copies it with a transfer. The record names a transfer before the transfer is
// created, and is removed only after its transfers, so that no crash leaves a transfer behind.
//
// The record of a batch of small files is written three times: at its creation, end and deletion.
// Progress is added at most every 10 s.
//
// docs/adr/batches.md has the reasons for this design.
//
// This package is not a supported API, and may change in any release.
package batch
