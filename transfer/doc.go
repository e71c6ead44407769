// Package transfer implements the state machine of a single file transfer.
//
// A transfer must finish with the correct content or an error, even if its process crashes. It is a download if
// the destination is a folder or bucket, and an upload otherwise. This package is pure: it uses no I/O,
// goroutines, clock or randomness. [Apply] takes a state and an event and returns the new state and the effects
// for the transfer's actor to execute. The [Persist] effect writes the state to the transfer's record.
//
// See docs/adr/pure-decisions.md and docs/adr/publishing.md for the design rationale.
//
//	           Start            Granted
//	IDLE ──────────────► QUEUED ─────────► RUNNING ──► VERIFYING ──► COMPLETING ──► COMPLETED
//	                      ▲  ▲               │ │           │             │
//	                      │  └─ failed, ─────┘ │           │             │ object or part lost:
//	               Resume │     or revoked     │           │             │ back to QUEUED
//	                    PAUSED ◄── Pause ──────┴───────────┘             │
//	                      └── Cancel, from any phase before ──► CANCELED │
//	                          COMPLETING                                 │
//	                          given up, mismatch, refused ──► FAILED ◄───┘   Retry: QUEUED again
//
// # Downloads
//
//  1. The transfer waits for a slot (permission to run on the node). If the destination exists and is to be kept, it
//     completes without a request, or fails if that file does not match the expected checksum or size.
//     A command's download to a file first waits for the claim on its destination, and may adopt the partial file or
//     the result of another download; see apply_claim.go and docs/adr/claims.md.
//  2. It requests the first missing byte. The response provides the size and a validator, such as an ETag, that
//     identifies the version. A web page or error message sent instead of the file is treated as an error and not saved.
//     See also [Named].
//  3. It starts a [Generation]: one version of the content, with its own hidden object (called an upload in the code) at
//     the destination. It is resumable if the source reports a size, supports ranges, and has a strong validator or an
//     expected checksum. Until a connection fails, small content is buffered in memory instead.
//  4. Connections fetch the missing parts; see package parts. Progress is checkpointed every few seconds.
//  5. When all parts are stored, checksums are compared, in VERIFYING if that requires reading the object.
//  6. The record is set to COMPLETING, the object is published under its final name, and the record is set to COMPLETED.
//     By default, publishing fails if the name exists. In COMPLETING the outcome may be unknown, so pausing is rejected
//     and canceling takes effect only if publishing definitely failed.
//
// # Uploads
//
//  1. If a checksum is given, the source is verified before anything is sent. A remote source is read in ranges if it has
//     a size, range support and a strong validator, and is otherwise spooled locally first.
//  2. Unless the user chose a protocol, it is negotiated with the server. For resumable protocols, a session is opened
//     and recorded before the first byte is sent.
//  3. After an interruption, the transfer queries the server's offset and sends the rest. If the server lost acknowledged
//     bytes, the upload restarts, at most three times. The upload fails if a local source changes.
//  4. Without sessions, the content is sent in one request, which is recorded first. If its outcome is unknown, including
//     after a crash, it is retried only if the method is idempotent, it has an idempotency key, or the user allows it.
//     Otherwise the upload fails with an error stating that the server may have processed it.
//
// A move is a download or upload that records its copy as delivered and then removes its source in COMPLETING. On one
// disk or server it tries a rename first. Within one object store it uses a server-side copy if possible.
//
// # Failures
//
//   - After a temporary server error, the transfer tries its mirrors, then releases its slot and backs off. It fails when
//     consecutive failures exceed its retries, 10 by default. Only progress beyond the previous maximum resets the count.
//     A generation that is not resumable restarts at byte 0.
//   - After a permanent error, the transfer tries the next mirror or fails. An error in the middle of resumable content
//     is retried first. A status that the user marked as recoverable pauses the transfer instead, until a user or
//     resolver resumes it, for at most 7 days by default.
//   - If the version changes, the stored bytes are discarded and a new generation starts. The fourth change fails the
//     transfer.
//   - On a checksum mismatch, nothing is published. The download restarts if its bytes may come from different versions.
//     Otherwise it discards the bytes and that source, and fails unless it has a mirror.
//   - While offline, the transfer is paused and rechecks at least once a minute, indefinitely. While a download's
//     destination is full or unavailable, it waits for about a day. Neither counts against its retries. In COMPLETING,
//     publishing is retried indefinitely after temporary errors, because the last attempt may have succeeded.
//   - With --retry-for, errors covered by [errcode.RetryPolicy] are counted separately and fail the transfer only after
//     lasting that long without progress. It waits in QUEUED, or in COMPLETING without a slot. Once the normal retries
//     would be exhausted, it needs attention until data flows again. This never shortens the waits above. If its
//     attempts keep moving the same bytes, they are hours apart; see apply_waste.go.
//   - After an outage, a pause or the exit of its command, a transfer counts as delayed. It then fails rather than
//     replace or move a file written after it was submitted; see apply_submission.go.
//
// A failed transfer usually keeps resumable data for [Retry], but discards it after errors such as a checksum or size
// mismatch or an existing destination. A canceled transfer discards it. [State.Attention] returns why a transfer needs
// attention: it failed, completed with a warning, has waited unusually long, or requires user action.
//
// # Conflicting transfers
//
// A transfer is stalled from a failure, or the exit of its command, until it makes progress in the middle of its content.
// A later transfer that overwrites the same destination cancels a stalled one, even in COMPLETING, as does a command that
// downloads the same file from another host. If the earlier transfer is running, queued or scheduled, the later one is
// rejected. See [State.DisplacementBy] for the full rule.
//
// # Crash recovery
//
// The next owner reads the record and applies [Recovered]. A running transfer is requeued, or paused if it was run by a
// command without a server. A download queries the destination for stored parts, and the next response shows whether they
// match the current version. In COMPLETING, publishing is retried; a token stored with the result shows whether it
// already succeeded. Removals and notifications that may have been lost are repeated.
//
// A transfer may itself crash its node. After three crashes without progress it becomes a suspect, and a node runs only
// one suspect at a time. After three more crashes in isolation it is quarantined and fails, keeping its data. Progress, a
// finished attempt or 10 s of running in isolation clears the suspicion.
//
// # Invariants
//
//   - Only Apply modifies a State, and it is deterministic.
//   - Effects that follow a Persist wait until the record is written, and are dropped if another owner wrote it first.
//   - Parts of different versions are never published together. A validator or an expected checksum guarantees this.
//   - An object is published only if its parts cover the content and any expected checksum matches.
//   - Every partial result is eventually published, removed or kept for Retry. It is recorded as garbage before it is
//     removed.
//   - A request that is unsafe to retry is sent at most once.
//   - The number of bytes acknowledged by a server decreases only on a restart, and restarts are counted.
//   - A move removes its source only after the copy is recorded as durable, and completes only after that. A skipped move
//     removes nothing.
//   - COMPLETED, CANCELED and FAILED are final, except that Retry leaves FAILED.
//   - Errors never contain URL userinfo, queries, header values or bodies.
//
// # Reading order
//
// Start with state.go, event.go and effect.go for the types, and apply.go for the common steps. Downloads are in
// apply_run.go and apply_finish.go, uploads in apply_send.go, and user commands in apply_command.go. The other files each
// handle one case and are named after it. The user's settings are in [request.Spec].
package transfer
