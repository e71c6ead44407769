// Package syncs is the state machine of a sync, which copies a folder of up to 100 million files, once or on a schedule.
// It decides when a run starts, which step follows, and how the run ends. It does no I/O: package syncactor executes its
// effects. The reasons for the design are in docs/adr/syncs.md and docs/adr/moves.md.
//
// Three packages below this one also only decide: filter selects the paths, plan says what happens to each, and batch
// leads the work on one page of paths. The others do I/O: syncio copies the files, pages stores the plans, check and
// remove serve the commands check and rm, and filetree reads a folder of any backend.
//
// Read the comment of package plan first. It explains the three kinds of sync, which are mirror, move and feed, and the
// entries, the pages and the index with which a run works.
//
// # A run
//
// A sync has one record, and the node that runs it is its owner. One run is active at a time. A request queues another
// run, because the active one may have listed the source too early, and all requests share that run until it starts.
// A change of nearly any option cancels the active run. A change of the schedule, the webhook, the notifications or the
// settings of the transfers, such as their rate, does not.
//
// A run passes over its pages once for each [plan.Step] that has work. Each page with work goes to a batch on any node,
// which replaces the actions in the page with their outcomes. [Next] chooses the steps, in this order:
//
//  1. COPY. [plan.Pages] chooses the action for each path, and copying begins with the first page.
//     A file above 16 MiB gets a transfer of its own, which can resume.
//  2. STABLE. With --stable-for, a file is copied only after it has kept one version for that time. A requested run
//     waits once, and is incomplete if a file still changes. A scheduled run leaves such files to the next run.
//  3. RETRY. Failed files are tried once more, unless that cannot help, as with an invalid path, a collision of names
//     or a destination that exists. A temporary error has already been retried at once in the first step.
//  4. REMOVE, COPY_DONE and REMOVE_DONE. A move removes its sources. A done file is a marker of --done-file, with which
//     a writer declares other files complete. It is copied after those files, and is removed after them.
//  5. DELETE, and then UNBLOCK, which copies the files for which the deletions have made room.
//
// If a listed file vanishes or contradicts its listed size, a mirror leaves step 5 to a second run; see relist.go.
//
// A run completes only if nothing is pending, failed or unlisted. After an error of one file or subfolder, it continues
// and ends as incomplete. It fails after an error that concerns all files, such as a full or unmounted destination. At
// its end, it creates an event for the sync's webhook or command. The program that handles the event is the recipient.
//
// A run without failures is also incomplete if it has a shortfall, such as a list of paths of which it has found none.
// A run that has failed, is incomplete or is held needs the attention of a person, until somebody acknowledges it or a
// later run examines everything again. So does a completed run that leaves a doubt, such as skipped links.
//
// If the deletions of a mirror need approval, the run copies everything, deletes nothing, and ends as held. If a file has
// failed or a folder could not be listed, it ends as incomplete instead, and cannot be approved. An approval continues a
// held run, and so covers exactly its report. After a later run has started, or a change that cancels runs, it can no
// longer be approved.
//
// With patience (--retry-for), a run that fails or is incomplete because a place is away is not the end. A run that has
// planned nothing waits, and then begins again. Any other ends and keeps its results in the index, and a new run
// waits in its place. Followers of the old run get the new one. The old run creates no event, unless files have been
// delivered that no later run could name. The [Outage] and its deadline last until a run makes progress.
// If a response about a file recurs in the new run while other files are in sync, no place is away, and that run ends.
// A sync that is [State.Stalled] gives way to a later deleting sync from another source; see [DecideTakeover].
//
// A run that has waited is limited by its [plan.Order]. A run also records the mount points of its local folders, because
// an unmounted disk looks like an empty folder. It takes another disk at such a point for missing too; see disks.go.
//
// # Arrivals
//
// A file that a move or a feed has delivered is an arrival. Each run names its own arrivals in events of up to 1,000
// files, however it ends. A run without arrivals creates an event only for new trouble. The recipient of an inbox, which
// is a move with events and without --outbox, may clear the whole destination after any event. So the two take turns: no
// step begins while an event is undelivered, and REMOVE stops for an event after as many files as that can name.
//
// # Crashes
//
// [Apply] takes the sync and something that has happened, changes the state, and starts the one activity that the
// state calls for. After a crash, the next owner therefore continues the same run with the code that starts one.
// It repeats up to 2 s of planning, and the batches on other nodes continue. An outage of a node or of the state store
// uses none of a file's retries. These invariants make a crash harmless:
//
//   - The recorded position of the plan moves only after its pages are stored.
//   - The record names a batch before the batch is created, and has its result before the batch is deleted.
//   - A copy is recorded before its source is removed. A copy that was written and not recorded is found by the next
//     attempt or run. If a recipient has collected it by then, the file is delivered twice rather than lost.
//   - One write ends the run and switches the index. A canceled or failed run leaves its pages, followed by the rest of
//     the old index, so the next run knows what was copied and which sources have yet to be removed.
//   - The events follow from the stored run, so the next owner creates the same ones with the same ids. Users see the
//     end of a run only when its events exist.
//
// # Reading order
//
//  1. The data: state.go and sync.go, after spec.go and entry.go of package plan.
//  2. One run: next.go and arrivals.go; for its result, shortfall.go, warnings.go and attention.go.
//  3. The state machine: apply.go, apply_requests.go, apply_activity.go, apply_run.go, apply_dispatch.go and
//     apply_events.go.
//  4. As needed: scope.go (runs of named paths), preview.go (dry runs), rename.go, source_change.go, identity.go (the
//     names of the syncs of commands), history.go, outage.go (--retry-for), order.go and silence.go (--expect-every).
package syncs
