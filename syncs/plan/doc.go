// Package plan decides what a sync does to each path. A sync copies files between two folders, its ends, and each time
// that it does so is a run. This package has the settings of a sync, makes the plan of a run from the listings of both
// ends, and says how each path proceeds. It does no I/O: package syncio executes the plan, and package syncs leads a run
// through its steps. The reasons for the design are in docs/adr/syncs.md and docs/adr/moves.md.
//
// A sync is one of three kinds. A mirror keeps the destination equal to the source. A move removes each source file
// after it has been copied. A feed only reads its source, and delivers each version of a file once.
//
// # A plan
//
// A [Spec] has the settings of a sync, and [Rules] add the circumstances of one run. Each path has an [Entry], and
// entries are stored in immutable pages of about 1,000. The index is the pages of the last run. It has the versions
// (size, time and ETag) that both ends had when a file was last in sync, and only such a file counts as the sync's own.
//
// [Pages] merges the sorted listings of both ends with the index, and [Rules.Decide] chooses the action for each path.
// Whoever executes an action replaces it with its outcome. A run passes over its pages once for each [Step] that has
// work, and [Rules.PrepareStep] chooses the actions of the later steps. With --done-file, a file waits until the source
// has its done file, the marker with which a writer declares it complete.
//
// The request on which a sync acts is its [Order]. After an outage, a pause or a crash, that order is old. The sync then
// replaces and moves no file that was written after the order, restores a missing copy only once, and deletes
// unasked only its own unchanged files. A schedule of a service has no such order.
//
// Absence needs evidence. A listed file that is then missing has vanished, which is no failure, only if a second listing
// lacks it too, the source is not empty, and the run has not opened it on a server that may deliver a file only once.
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
// and 10 %), they wait for approval; see [Deletions].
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
// The step REMOVE takes the source of every copy that is proven or counts as delivered, even if others have failed, and
// also if a full destination fails the run. A source that has changed since it was copied stays. So does one whose copy
// is gone, and the next run copies it again, unless an event has named the copy or --outbox says that a recipient
// collects copies at any time. The index holds only unfinished work, so after a refused removal the next run repeats
// the removal and not the copy. A move asks the destination only for the paths of the source, instead of listing it.
// With --archive-dir, it moves each source into that folder instead of removing it. Otherwise a rename replaces copy
// and removal within one disk or server.
//
// An event tells a program, the recipient, which files have arrived. An inbox is a move with events and without --outbox.
// Its recipient may clear the whole destination after any event. An inbox therefore checks that a copy is there before
// an event names it, never renames, and copies its done files before REMOVE.
//
// # Feeds
//
// A feed proves and announces its copies as a move with --outbox does, and never waits for an event. Its index alone says
// what was delivered, so a copy that was taken away or changed is not made again. By default, a new version, even one that
// has only grown, fails while the earlier copy is there. An entry outlasts its source by 30 days, so that one empty
// listing repeats nothing. A feed that gets --remove-source removes the sources that it has delivered.
//
// # Reading order
//
//  1. The data: spec.go, entry.go and table.go.
//  2. One path: plan.go, rules.go and policy.go, and then mirror.go, deliverer.go (what the next two share), feed.go
//     and move.go. move_states.go says when a source may be removed, and recover.go finds unrecorded copies.
//  3. The later steps: step.go, deletions.go, donefile_release.go and confirm.go.
//  4. As needed: source_change.go, order.go, binding.go (runs that are bound to a dry run), split.go (pages for a
//     cluster) and lists.go (long lists of paths and checksums).
package plan
