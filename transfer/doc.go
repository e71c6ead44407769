// Package transfer defines the state of a transfer and decides its next step.
//
// A transfer copies one file, and must end with the right bytes or an error, wherever its process dies. It is a
// download if its destination is a folder or a bucket, and an upload if that is any other server. This package is
// pure: no I/O, goroutine, clock or randomness. [Apply] takes a state and an event, and returns the new state and
// the effects that the transfer's actor executes. The effect [Persist] writes the state to the transfer's record.
//
// docs/adr/pure-decisions.md and docs/adr/publishing.md have the reasons for this design.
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
// # A download
//
//  1. The transfer waits for a slot, the node's permission to run. If it is to keep an existing destination and finds
//     one, it completes without a request. It fails instead if that file contradicts a declared checksum or size.
//  2. It requests the first missing byte. The response has the size and a validator, such as an ETag, which names the
//     version. A web page or an error text in place of the file counts as a refusal, and is not saved. See also [Named].
//  3. It begins a [Generation]: one version of the content, with its own hidden object at the destination. That is
//     resumable if the source has a size and ranges, and either a strong validator or a declared checksum. On a
//     first attempt, small content stays in memory instead. The code also calls the hidden object an upload.
//  4. Connections fetch the missing parts; see package parts. Progress is recorded every few seconds.
//  5. When all parts are stored, the checksums are compared, in VERIFYING if the object must be read for that.
//  6. The record is set to COMPLETING, the object is published under its final name, and the record is set to
//     COMPLETED. By default, publishing fails if that name exists. In COMPLETING the outcome may be unknown, so a
//     pause is refused, and a cancel takes effect only if publishing has certainly failed.
//
// # An upload
//
//  1. If a checksum is declared, the source is read and compared before anything is sent. A source on a server is
//     read range by range if it has a size, ranges and a strong validator, and is otherwise stored locally first.
//  2. Unless the user has chosen a protocol, the server is asked for one. If the protocol has sessions, in which the
//     server collects the bytes, a session is opened and recorded before the first byte is sent.
//  3. After an interruption, the server is asked which bytes it has, and gets the rest. If it has fewer than it had
//     confirmed, the upload starts over, at most three times. A local source that changes fails the upload.
//  4. A server without sessions gets everything in one request, which is recorded before it is sent. If its outcome
//     is unknown, also after a crash, it is repeated only if the method is idempotent, it has an idempotency key, or
//     the user allows it. Otherwise the upload fails with an error that says that the server may have processed it.
//
// A move is a download or an upload that then records its copy as delivered, and removes its source in COMPLETING.
// Within one place it tries a rename first. Within one object store, the server copies the content if it can.
//
// # Failures
//
//   - After a temporary error of the server, the transfer tries its mirrors, and then releases its slot and waits for
//     a growing time. It fails when the failures in a row exceed its retries, 10 by default. Only getting further
//     than ever before resets that count. A generation that is not resumable starts again at byte 0.
//   - A permanent refusal leads to the next mirror, and without one fails the transfer. One in the middle of resumable
//     content is first retried. A status that the user has declared recoverable pauses the transfer instead, until
//     a user or a resolver service resumes it, for at most 7 days by default.
//   - If the version changes, the stored bytes are dropped and a new generation begins. The fourth change fails.
//   - If a checksum is wrong, nothing is published. The download starts over if its bytes may have come from different
//     versions. Otherwise it drops the bytes and that source, and fails unless it has a mirror.
//   - Without a network, the transfer is paused and checks again at least once per minute, for ever. While the
//     destination of a download is full or unavailable, it waits for about a day. Neither uses up retries. In
//     COMPLETING, publishing is repeated without a limit after a temporary error, because the last attempt may have
//     succeeded.
//   - A transfer with patience counts the errors that [errcode.Patience] outlasts separately from its retries, and
//     fails only when they have gone on for that long without progress. It waits in QUEUED, or in COMPLETING without a
//     slot. Once the usual retries would have ended, it needs attention until bytes flow again. Patience never
//     shortens the waits above.
//   - After an outage, a pause or the end of its command's process, a transfer has waited. It then fails instead of
//     replacing or moving a file that was written after its order; see apply_order.go.
//
// A failed transfer usually keeps resumable bytes for [Retry], but drops them after some errors, such as a wrong
// checksum, a wrong size or a destination that exists. A canceled transfer removes them. [State.Attention] says why a
// person should look at a transfer: it has failed, has completed with a doubt, waits unusually long, or continues only if
// somebody acts.
//
// # A later transfer
//
// A transfer is stalled from a failure, or from the end of the command that ran it, until bytes flow in the middle of
// its content. A later transfer that overwrites the same destination cancels a stalled one, even in COMPLETING, and so
// does a command that downloads the same file from another host. Beside one that runs or waits for its turn or its
// time, it is refused. [State.DisplacementBy] has the whole rule.
//
// # Crashes
//
// The next owner reads the record and applies [Recovered]. A running transfer is queued again, or is paused if a
// command without a server had run it. A download asks the destination which parts it has, and its next response
// shows whether they still belong to the current version. In COMPLETING, publishing is repeated; a token that is
// stored with the result shows whether it had succeeded. Removals and notifications that may be missing are repeated.
//
// A transfer may itself crash its node. After three deaths of its node without progress, it is a suspect, and a node
// runs only one suspect at a time. Three more deaths during such trials fail it in quarantine, with its data.
// Progress, the end of an attempt, or 10 s of a trial clear the suspicion.
//
// # Invariants
//
//   - Only Apply changes a State. Equal states, events and contexts give equal results.
//   - Effects that follow a Persist wait until the record is written, and are dropped if another owner has written it.
//   - Parts of two versions are never published together. Where no validator proves that, a declared checksum does.
//   - An object is published only when its parts cover the content, and any declared checksum matches.
//   - Every partial result is eventually published, removed, or kept for Retry. It is recorded as garbage before it
//     is removed.
//   - A request that must not be repeated is sent once, whatever fails.
//   - The number of bytes that a server has confirmed decreases only with a restart, which is counted.
//   - A move removes its source only after its copy is recorded as durable, and completes only after that. A skipped
//     move removes nothing.
//   - COMPLETED, CANCELED and FAILED are final, except that Retry leaves FAILED.
//   - No error of this package holds a URL's userinfo or query, a header's value or a body.
//
// # Order of reading
//
// Read state.go, event.go and effect.go for the vocabulary, and apply.go for the common steps. A download is in
// apply_run.go and apply_finish.go, an upload in apply_send.go, and the commands of users in apply_command.go. Each
// other file adds one case, which its name tells. The request of the user is a [request.Spec].
package transfer
