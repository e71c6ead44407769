// Package syncs implements the state machine of a sync, which copies a folder of up to 100 million files, once or on a
// schedule. It decides when a run starts, which step is next, and how the run finishes. It does no I/O: package syncactor
// executes its effects. See docs/adr/syncs.md and docs/adr/moves.md for the design rationale.
//
// Three subpackages are also pure: filter selects paths, plan chooses an action for each, and batch drives one page of
// paths. The rest do I/O: syncio copies files, pages stores plans, check and remove implement godwit check and godwit rm,
// and filetree reads a folder on any backend.
//
// Read the documentation of package plan first. It explains the three kinds of sync (mirror, move and feed) as well as
// entries, pages and the index.
//
// # Runs
//
// A sync has one record and is owned by the node that runs it. Only one run is active at a time. A new request queues
// another run, because the active one may already have listed the source; requests share the queued run until it starts.
// Changing an option cancels the active run, except for the schedule, webhook, notifications and transfer settings such
// as the rate.
//
// A run makes one pass over its pages for each applicable [plan.Step]. Each page with pending actions goes to a batch on
// any node, which replaces the actions with their outcomes. [Next] chooses the steps in this order:
//
//  1. COPY. [plan.Pages] chooses the action for each path, and copying starts with the first page. Each file over 16 MiB
//     gets its own resumable transfer.
//  2. STABLE. With --stable-for, and in a move from a file server, a file must be unchanged for a while. A manual run waits once
//     and is incomplete if a file is still changing. A scheduled run defers such files to the next run.
//  3. RETRY. Failed files are retried once, except after errors such as an invalid path, a name collision or an existing
//     destination. Temporary errors were already retried in the first step.
//  4. REMOVE, COPY_DONE and REMOVE_DONE. A move removes its source files. A done file is a --done-file marker that
//     declares other files complete. It is copied and removed after those files.
//  5. DELETE, then UNBLOCK, which copies the files that were blocked until the deletions.
//
// If a listed file vanishes or has a different size than listed, a mirror defers step 5 to a second run; see relist.go.
//
// A run completes only if nothing is pending, failed or unlisted. After an error in one file or subfolder, it continues
// and finishes as incomplete. It fails on an error that affects all files, such as a full or unmounted destination. When
// it finishes, it creates an event for the sync's webhook or command, called the recipient.
//
// A run without failures is also incomplete if it falls short of the request, for example if a listed path does not
// exist. A failed, incomplete or held run needs attention until it is acknowledged or a later run examines everything
// again. So does a completed run with certain warnings, such as skipped symlinks.
//
// If a mirror's deletions require approval, the run copies everything, deletes nothing and finishes as held. If a file
// failed or a folder could not be listed, it is incomplete instead and cannot be approved. Approval continues the held
// run, so it covers exactly that run's report. It is no longer possible once a later run starts or a change cancels runs.
//
// With --retry-for, a run that fails or is incomplete because of an outage is retried. If it has planned nothing, it
// waits and restarts. Otherwise it finishes, saves its results in the index and is replaced by a new waiting run, which
// its watchers follow. The old run creates an event only for delivered files that no later run could report. The [Outage]
// and its deadline last until a run makes progress. If a file gets the same error response again while other files
// succeed, there is no outage and the run finishes. A sync that is [State.Stalled] can be replaced by a later deleting
// sync from another source; see [DecideTakeover].
//
// A delayed run is restricted by its [plan.Submission]. A run also records the mount points of its local folders, because
// an unmounted disk looks like an empty folder. A different disk at the same mount point counts as unmounted; see
// disks.go.
//
// # Arrivals
//
// An arrival is a file delivered by a move or feed. Each run reports its arrivals in events of up to 1,000 files,
// whatever its result. A run without arrivals creates an event only for a new problem. The recipient of an inbox (a move
// with events and without --outbox) may clear the destination after any event. No step therefore starts while an event is
// undelivered, and REMOVE pauses for an event whenever it has enough files to fill one.
//
// # Crash recovery
//
// [Apply] updates the state for an event and starts the single activity that the state requires. After a crash, the next
// owner therefore resumes a run with the same code that starts one. It repeats up to 2 s of planning, while batches on
// other nodes continue. Node and state store outages do not count against a file's retries. Recovery relies on these
// invariants:
//
//   - The plan's recorded position advances only after its pages are stored.
//   - A batch is recorded before it is created, and its result is recorded before it is deleted.
//   - A copy is recorded before its source is removed. An unrecorded copy is found by the next attempt or run. If a
//     recipient already collected it, the file is delivered twice rather than lost.
//   - A single write finishes the run and switches the index. A canceled or failed run keeps its pages, followed by the
//     rest of the old index, so the next run knows what was copied and which sources remain to be removed.
//   - Events are derived from the stored run, so the next owner creates the same events with the same IDs. A run is shown
//     as finished only after its events exist.
//
// # Reading order
//
//  1. Data types: state.go and sync.go, after spec.go and entry.go in package plan.
//  2. A run: next.go and arrivals.go; for its result, shortfall.go, warnings.go and attention.go.
//  3. The state machine: apply.go, apply_requests.go, apply_activity.go, apply_run.go, apply_dispatch.go and
//     apply_events.go.
//  4. As needed: scope.go (partial runs), preview.go (dry runs), rename.go, source_change.go, identity.go (generated sync
//     names), history.go, outage.go (--retry-for), submission.go and silence.go (--expect-every).
package syncs
