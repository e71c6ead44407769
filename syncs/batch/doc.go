// Package batch implements the state machine of a batch, which executes one page of a sync.
//
// A sync run is planned in pages of about 1,000 entries. An entry is a path and its action, and is pending
// until it has an outcome. A batch runs on any node and executes either a page's deletions or all its other
// actions. It keeps one record per page, because a record per small file would cost more than the copy. Like
// package transfer, this package is pure: [Apply] takes a state and an event and returns the new state and the
// effects for package batchactor to execute. Effects that follow a [Persist] wait until the record is written.
//
//	Create ── read the plan ── copy ── write the result ── ended ── Delete ── clean up ── gone
//	                           │  ▲
//	                     Pause ▼  │ Create
//	                          paused
//
// See docs/adr/batches.md for the design rationale.
//
// # Lifecycle
//
//  1. The sync sends [Create]. The batch writes its record and reads its page.
//  2. The batch acquires one slot (permission to run on the node) and starts an attempt, which executes the
//     pending entries concurrently. A failed file is retried if that may help and then marked as failed; other
//     files continue.
//  3. The attempt returns files that need a regular transfer, mainly those over 16 MiB. The batch records each
//     transfer's ID, then creates and watches it. The ID is derived from the sync name and path, so a transfer
//     left by an earlier run is resumed. One that completed before the batch was created is replaced. Transfers
//     get their own slots and run concurrently, or one at a time after the small files if the run has a limit.
//  4. Finished entries are checkpointed at most every 10 s, or every 2 s with --outbox, where the recipient may
//     collect copies at any time. Finishing a single file does not cause a write.
//  5. When no entries are pending, the batch stores them as a result page, records the page's name and notifies
//     the sync. The sync also polls, so a lost message only causes a delay.
//  6. The sync sends [Delete] once it has the result. The batch deletes its transfers and then its record.
//     Transfers with partial content are kept for a later run, unless the batch was canceled or is unfinished.
//
// # Problems
//
// A problem is an error that would fail every file, such as an unreachable server, rejected credentials or a
// full disk. It leaves the entries pending. After a temporary problem, the batch releases its slot and retries
// with a backoff of up to 30 s, or up to 5 minutes if the server requests it. Each finished file resets the
// failure count.
//
// The batch gives up after a permanent problem, after exhausting the sync's retries, or when a transfer
// exhausts its own retries on a problem, even if --retry-for keeps it alive. It then pauses its transfers and
// finishes with the error and a result page that has pending entries. If a transfer is unreachable because a
// node or the state store is down, the batch retries every 3 s without counting a failure.
//
// # Interruptions
//
// Each event below stops the attempt first. Small files in flight restart from the beginning. With --outbox,
// the batch waits a few seconds for a file that is being renamed into place, because its delivery cannot be
// checked later.
//
//   - [Pause] checkpoints and pauses the transfers. The batch continues on the next Create.
//   - [Cancel] pauses the transfers and finishes the batch without an error. Remaining entries stay pending.
//   - [Preempted] releases the slot and requests a new one. The transfers keep running.
//   - [Leaving] checkpoints when the node stops or the batch migrates. The transfers keep running. Before a
//     planned migration, the actor lets files in flight finish.
//
// After a crash, the next node reads the record and the page and skips the recorded entries. Other entries may
// have been written since the last checkpoint, so the attempt first removes their temporary files and checks
// the destination. In a folder or bucket, a token stored with the file identifies a finished copy. SFTP, FTP
// and WebDAV servers store no token, so up to 10 s of files are copied again. Transfers recover on their own,
// and the batch resumes watching them. A batch left by a command that ran without a server waits for Create, as
// if paused.
//
// A batch that receives no request for 30 s checks whether its sync still needs it. It deletes itself only if
// the sync says no or does not exist. If the sync is unreachable, the batch continues and checks again later.
//
// # Invariants
//
//   - A transfer is recorded before it is created, and the record is removed only after its transfers are
//     deleted or deliberately kept. A crash therefore never orphans a transfer.
//   - A batch that finishes with pending entries pauses its transfers first, so none runs without a batch.
//   - The result page is stored before the record refers to it, and the sync is notified after that.
//   - At most one attempt runs. Reading the plan, pausing transfers, writing the result and cleaning up run one
//     at a time, and never while files are being copied.
//   - All requests from the sync are idempotent.
//
// # Reading order
//
// Start with state.go for the stored state, and event.go and effect.go for the inputs and outputs. In apply.go,
// events update the state and advance starts or stops operations to match. small.go handles the attempt,
// large.go manages the transfers, and transfer.go interprets their states. Package syncio executes the entries.
package batch
