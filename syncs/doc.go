// Package syncs makes the decisions of a sync, which copies a folder of up to 100 million files, once or on a schedule.
// It does no I/O: package syncactor executes its effects, and package syncio copies the files. The reasons for the
// design are in docs/adr/syncs.md and docs/adr/moves.md.
//
// A sync is one of three kinds. A mirror keeps the destination equal to the source. A move removes each source file
// after it has been copied. A feed only reads its source, and delivers each version of a file once.
//
// # A run
//
// A sync has one record, and the node that runs it is its owner. Each path has an [Entry], and entries are stored in
// immutable pages of about 1,000. The index is the pages of the last run. It has the versions (size, time and ETag)
// that both ends had when a file was last in sync, and only such a file counts as the sync's own.
//
// One run is active at a time. A request queues another run, because the active one may have listed the source too
// early, and all requests share that run until it starts. A change of nearly any option cancels the active run. A
// change of the schedule, the webhook, the notifications or the settings of the transfers, such as their rate, does
// not.
//
// A run passes over its pages once for each [Step] that has work. Each page with work goes to a batch on any node,
// which replaces the actions in the page with their outcomes. [Next] chooses the steps, in this order:
//
//  1. COPY. [Plan] merges the sorted listings of both ends with the index, and [Rules.Decide] chooses the action for
//     each path. Copying begins with the first page. A file above 16 MiB gets a transfer of its own, which can resume.
//  2. STABLE. With --stable-for, a file is copied only after it has kept one version for that time. A requested run
//     waits once, and is incomplete if a file still changes. A scheduled run leaves such files to the next run.
//  3. RETRY. Failed files are tried once more, unless that cannot help, as with an invalid path, a collision of names
//     or a destination that exists. A temporary error has already been retried at once in the first step.
//  4. REMOVE, COPY_DONE and REMOVE_DONE. A move removes its sources. A done file is a marker of --done-file, with which
//     a writer declares other files complete. It is copied after those files, and is removed after them.
//  5. DELETE, and then UNBLOCK, which copies the files for which the deletions have made room.
//
// A run completes only if nothing is pending, failed or unlisted. After an error of one file or subfolder, it continues
// and ends as incomplete. It fails after an error that concerns all files, such as a full or unmounted destination. At
// its end, it creates an event for the sync's webhook or command. The program that handles the event is the recipient.
//
// A run without failures is also incomplete if it has a shortfall, such as a list of paths of which it has found none.
// A run that has failed, is incomplete or is held needs the attention of a person, until somebody acknowledges it or a
// later run examines everything again. So does a completed run that leaves a doubt, such as skipped links.
//
// With patience (--retry-for), a run that fails or is incomplete because a place is away is not the end. A run that has
// planned nothing waits, and then begins again. Any other ends and keeps its results in the index, and a new run
// waits in its place. Followers of the old run get the new one. The old run creates no event, unless files have been
// delivered that no later run could name. The [Outage] and its deadline last until a run makes progress.
// If a response about a file recurs in the new run while other files are in sync, no place is away, and that run ends.
// A sync that is [State.Stalled] gives way to a later deleting sync from another source; see [DecideTakeover].
//
// A sync that has waited, for an outage, a pause or after a crash, acts on an old [Order]. It replaces and moves no file
// that was written after that order, makes no copy again that was taken away, and deletes unasked only its own unchanged
// files. A schedule of a service has no such order.
//
// Absence needs evidence. A listed file that is then missing has vanished, which is no failure, only if a second listing
// lacks it too, the source is not empty, and the run has not opened it on a server that may deliver a file only once.
// A run records the mount points of its local folders, because an unmounted disk looks like an empty folder. It
// takes another disk at such a point for missing too; see disks.go.
//
// # Mirrors
//
// Each end is compared with its own version in the index, so an unchanged file costs no request besides the listings.
// A copy that is missing or was changed is made again. A version that was seen just after the file was written proves
// nothing, so the next run compares the content. An equal file that the index lacks is adopted as the sync's own.
//
// With --delete, a mirror deletes its own unchanged copies of files that the source has lost; --delete=all deletes other
// files too. Without --ignore-errors, nothing is deleted if a listing was incomplete, or if a file has failed that does
// not itself wait for a deletion. If the source is empty, or the deletions exceed the limit (by default both 100 files
// and 10 %), the run copies everything, deletes nothing, and ends as held. If a file has failed or a folder could not
// be listed, it ends as incomplete instead, and cannot be approved. An approval continues a held run, and so covers
// exactly its report. After a later run has started, or a change that cancels runs, it can no longer be approved.
//
// # Moves
//
// A file that a move or a feed has delivered is an arrival. Each copy is proven as soon as it is written: it is read
// back, or compared by a checksum that the destination has computed. A damaged copy is made again. With --outbox, a
// copy that a recipient collects before its proof counts as delivered, because the destination has confirmed the write.
// An existing file is adopted only by its content, never by size and time. By default, other content under the name
// fails the file, and both stay. The exception is a source that has grown and begins with its own copy, which it
// replaces as a new arrival.
//
// REMOVE takes the source of every copy that is proven or counts as delivered, even if other files have failed, and
// also if a full destination fails the run. A source that has changed since it was copied stays. So does one whose copy
// is gone, and the next run copies it again, unless an event has named the copy or --outbox says that a recipient
// collects copies at any time. The index holds only unfinished work, so after a refused removal the next run repeats
// the removal and not the copy. A move asks the destination only for the paths of the source, instead of listing it.
// With --archive-dir, it moves each source into that folder instead of removing it. Otherwise a rename replaces copy
// and removal within one disk or server.
//
// Each run names its own arrivals in events of up to 1,000 files, however it ends. A run without arrivals creates an
// event only for new trouble. An inbox is a move with events and without --outbox. Its recipient may clear the whole
// destination after any event, so the two take turns: no step begins while an event is undelivered, and REMOVE stops
// for an event after as many files as that can name. An inbox checks that a copy is there before an event names it,
// never renames, and copies its done files before REMOVE.
//
// # Feeds
//
// A feed proves and announces its copies as a move with --outbox does, and never waits for an event. Its index alone says
// what was delivered, so a copy that was taken away or changed is not made again. By default, a new version, even one that
// has only grown, fails while the earlier copy is there. An entry outlasts its source by 30 days, so that one empty
// listing repeats nothing. A feed that gets --remove-source removes the sources that it has delivered.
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
//  1. The data: spec.go, state.go, entry.go and table.go.
//  2. One path: plan.go, rules.go and policy.go, and then mirror.go, deliverer.go (what the next two share), feed.go
//     and move.go. move_states.go says when a source may be removed, and recover.go finds unrecorded copies.
//  3. One run: next.go, deletions.go, donefile_release.go and arrivals.go; for its result, shortfall.go and attention.go.
//  4. The state machine: apply.go, apply_requests.go, apply_activity.go, apply_run.go, apply_dispatch.go and
//     apply_events.go.
//  5. As needed: scope.go (runs of named paths), preview.go (dry runs), rename.go, source_change.go, identity.go (the
//     names of the syncs of commands), history.go, outage.go (--retry-for), order.go, silence.go
//     (--expect-every) and lists.go (long lists of paths and checksums).
package syncs
