// Package batch decides what a batch does next.
//
// A run of a sync plans its work as pages, each with about a thousand entries. An entry is a path with the action
// that it needs, and is pending until it has an outcome. A batch executes one page, on any node: either its
// deletions or all its other actions. It has one record for the whole page, because a record for each small file
// would cost more than the file. Like package transfer, this package is pure: [Apply] takes a state and an event,
// and returns the new state and the effects that package batchactor executes. Effects that follow a [Persist]
// wait until the record is written.
//
//	Create ── read the plan ── copy ── write the result ── ended ── Delete ── clean up ── gone
//	                           │  ▲
//	                     Pause ▼  │ Create
//	                          paused
//
// docs/adr/batches.md has the reasons for this design.
//
// # The steps
//
//  1. The sync sends [Create]. The batch writes its record, and reads its page.
//  2. The batch requests one slot, the node's permission to run a job. In that slot, one attempt executes the
//     pending entries, many at a time. A file that fails for a reason of its own is retried if that may help, and
//     then gets the failure as its outcome. The other files continue.
//  3. The attempt hands back each file that needs an ordinary transfer, above all one of more than 16 MiB. The
//     batch adds the id of the transfer to its record, and then creates the transfer and follows it. The id is made
//     from the sync's name and the path, so a transfer that an earlier run has left is resumed. One that had
//     completed before the batch was created proves nothing, and is replaced. Transfers get their own slots and run
//     at the same time. If the run has a limit, they run one at a time, after the small files.
//  4. The finished entries are added to the record at most every 10 s, or every 2 s with --outbox, whose
//     recipient may collect the copies at any time. A single finished file causes no write.
//  5. When no entry is pending, the batch stores all entries as a result page. It records the name of that page,
//     which ends the batch, and tells the sync. The sync also polls, so a lost message costs only time.
//  6. The sync sends [Delete] when it has the result. The batch deletes its transfers, and then its record. Unless
//     the batch was canceled or has not ended, it keeps the transfers that have partial content, for a later run.
//
// # Problems
//
// A problem is an error that would fail every file, such as an unreachable server, a refused login or a full disk.
// It leaves the entries pending. After a temporary problem, the batch releases its slot, waits for a growing time
// of at most 30 s, and tries again. A server may ask for a longer wait, of up to 5 minutes. Each file that ends
// resets the count of failures.
//
// The batch gives up after a permanent problem, after more failures in a row than the sync's retries allow, or when
// a transfer has used up its own retries for a problem, even if patience keeps it from failing. It then pauses its
// transfers, and ends with the error and a result page that still has pending entries. If a transfer cannot be reached
// because a node or the state store is down, the batch tries again every 3 s, and that does not count as a failure.
//
// # Interruptions
//
// Each of these first stops the attempt. Small files that were in flight start again from their first byte. With
// --outbox, a file that is getting its final name is awaited for a few seconds, because nothing would show later whether
// it has arrived.
//
//   - [Pause] records the progress and pauses the transfers. The batch continues only at the next Create.
//   - [Cancel] pauses the transfers, and ends the batch without an error. Its remaining entries stay pending.
//   - [Preempted] gives the slot to other work, and requests a slot again. The transfers keep running.
//   - [Leaving] records the progress, when the node stops or the batch moves. The transfers are not paused. Before
//     a planned move, the actor lets the files in flight finish.
//
// After a crash, the next node reads the record and the page, and does not execute the recorded entries again. The
// others may have been written since the last record, so the attempt first removes their temporary files and looks
// at the destination. In a folder or a bucket, it recognizes a finished copy by a token that was stored with the
// file. SFTP, FTP and WebDAV servers store no token, so a sync copies up to 10 s of files there again. Transfers
// survive on their own, and the batch follows them again. A batch that a command without a server has left is held:
// it waits for a Create, as if it were paused.
//
// A batch that has received no request for 30 s asks its sync whether it is still needed. It deletes itself only if
// the sync denies that or does not exist. If the sync cannot be reached, the batch continues and asks again.
//
// # Invariants
//
//   - The record names a transfer before the transfer is created, and is removed only after the transfers were
//     deleted or deliberately kept. No crash therefore leaves a transfer that nothing knows of.
//   - A batch that ends with pending entries pauses its transfers first, so none runs without a batch.
//   - The result page is stored before the record names it, and the sync is told only after that.
//   - At most one attempt runs. Reading the plan, pausing transfers, writing the result and cleaning up run one at
//     a time, and never while the batch copies files.
//   - The sync may repeat each request.
//
// # Order of reading
//
// Read state.go for what is stored, and event.go and effect.go for the vocabulary. In apply.go, events only change
// the state, and the method advance then starts or stops what the state calls for. small.go has the attempt, large.go
// the transfers, and transfer.go interprets their states. Package syncio executes the entries.
package batch
