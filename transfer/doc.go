// Package transfer defines the state of a transfer and decides its next step. It is pure: no I/O,
// goroutine, clock or randomness. [Apply] takes a state and an event and returns the new state and
// effects, which the transfer's actor executes.
//
// docs/adr/pure-decisions.md and docs/adr/publishing.md have the reasons for this design.
//
// This package is not a supported API, and may change in any release.
//
// # Life of a transfer
//
//	           Start            Granted
//	IDLE ──────────────► QUEUED ─────────► RUNNING ──► VERIFYING ──► COMPLETING ──► COMPLETED
//	                      ▲  ▲               │ │           │             │
//	                      │  └─ failed, ─────┘ │           │             │ upload or part lost:
//	               Resume │     or revoked     │           │             │ back to QUEUED
//	                      │                    │           │             │
//	                    PAUSED ◄── Pause ──────┴───────────┘             │
//	                      │                                              │
//	                      └── Cancel, from any phase before ──► CANCELED │
//	                          COMPLETING                                 │
//	                          given up, mismatch, refused ──► FAILED ◄───┘
//	                                                            │
//	                                                 Retry: QUEUED again
//
// VERIFYING is skipped unless a required digest was not computed while the bytes arrived. In
// COMPLETING the outcome of publishing may be unknown, so the transfer cannot be paused, and a
// cancel takes effect only if publishing has certainly failed.
//
// # Life of an upload
//
// An upload has the same commands, and the same phases except VERIFYING and COMPLETING, because the
// server reports when it has everything.
//
//	Granted ──► [Digest] ──► [Probe] ──► [OpenSession, recorded] ─┐
//	               │            [FindSession, if there is one] ───┤
//	               │ mismatch                                     ▼
//	               ▼                        back to QUEUED ◄──── Send ──► Answered: COMPLETED
//	             FAILED ◄── unknown outcome, refused, changed ────┘
//
// Steps in brackets are optional. Digest runs if a digest is declared or requested, and Probe runs
// unless the user chose a protocol. A server with sessions is asked which bytes it has before more
// are sent; if it has fewer than before, the upload starts over, at most three times. A server
// without sessions gets everything in one request, which is recorded before it is sent. If the
// outcome of that request is unknown, it is repeated only if the method is idempotent, it has an
// idempotency key, or the user allows it.
//
// # Invariants
//
//   - Apply is the only function that changes a State; equal states, events and
//     contexts give equal results.
//   - Effects that follow a Persist wait until the record is written. An upload
//     is recorded as garbage before it is removed.
//   - A generation is one version of the content. Each has its own upload, or is
//     in memory, so that parts of two versions are never mixed.
//   - Complete is requested only when the ledger covers the plan without gap or
//     overlap, and any declared digest matches.
//   - Every partial result is eventually published or removed, or kept by a failed
//     transfer for Retry.
//   - A request that must not be repeated is sent once, whatever fails.
//   - The number of bytes that a server has confirmed decreases only with a
//     restart, which is counted.
//   - A move removes its source only after its copy is recorded as durable, and
//     completes only after that. A skipped move removes nothing.
//   - Terminal phases are final, except that Retry leaves FAILED.
//   - No error of this package holds a URL's userinfo or query, a header's value
//     or a body.
//
// # Terms
//
//   - Spec: the user's request, in the canonical form of [request.Normalize].
//   - Source, mirror: where the bytes come from. Destination: where they go.
//   - Validator: the values by which a server distinguishes versions of content.
//   - Plan: the division of content into numbered parts. Ledger: the stored parts.
//   - Upload: an object under construction, which is invisible until it is
//     complete; or a transfer that sends content to a server.
//   - Session: the resource that a server creates for an upload.
//   - Content: the bytes that an upload sends, from a source or a form.
package transfer
