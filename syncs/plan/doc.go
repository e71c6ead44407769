// Package plan decides what a sync does with each path. A sync copies files from a source folder to a destination folder,
// and each execution is called a run. This package defines the sync settings, builds a run's plan from the listings of
// both folders, and tracks each path's progress. It does no I/O: package syncio executes the plan, and package syncs
// drives a run through its steps. See docs/adr/syncs.md and docs/adr/moves.md for the design rationale.
//
// There are three kinds of sync. A mirror keeps the destination equal to the source. A move removes each source file
// after copying it. A feed leaves its source untouched and delivers each version of a file once.
//
// # Plans
//
// A [Spec] holds the sync settings, and [Rules] adds the context of one run. Each path has an [Entry], and entries are
// stored in immutable pages of about 1,000. The pages of the last run form the index. It records the versions (size, time
// and ETag) of both sides when a file was last in sync. The sync owns only files that have such a record.
//
// [Pages] merges both sorted listings with the index, and [Rules.Decide] chooses the action for each path. Executing an
// action replaces it with its outcome. A run makes one pass over its pages for each applicable [Step], and
// [Rules.PrepareStep] chooses the actions for later steps. With --done-file, a file is not copied until its marker file
// (done file) exists at the source.
//
// A [Submission] records when the user requested the sync. A sync that was delayed by an outage, pause or crash does not
// replace or move files written after that time, restores a missing copy only once, and needs approval to delete anything
// but its own unmodified files. This does not apply to runs scheduled by a service.
//
// A listed file that turns out to be missing counts as vanished rather than failed only if a second listing confirms it,
// the source is not empty, and the run did not open it on a delete-on-read server.
//
// # Mirrors
//
// Each side is compared with its own indexed version, so unchanged files need no requests beyond the listings. A missing
// or modified copy is copied again. A version seen right after a write is unreliable, so the next run compares the
// content. An identical file that is not in the index is adopted.
//
// With --delete, a mirror deletes its own unmodified copies of files that are gone from the source; --delete=all deletes
// other files too. Without an index, those files require approval; see [Extras].
// Without --ignore-errors, nothing is deleted if a listing was incomplete or a file failed, unless that
// file is blocked until a deletion. Deletions require approval if the source is empty or they exceed the limit (by
// default both 100 files and 10%); see [Deletions].
//
// # Moves
//
// An arrival is a file delivered by a move or feed. Each copy is verified right after it is written, by reading it back
// or by a server-side checksum, and is copied again if it is corrupt. With --outbox, a copy collected before verification
// counts as delivered, because the destination acknowledged the write. An existing file is adopted only if its content
// matches, never by size and time. By default, a different file with the same name is an error and both are kept, unless
// the source was only appended to since it was copied: it then replaces that copy as a new arrival.
//
// The REMOVE step removes the source of every verified or delivered copy, even if other files failed or the destination
// is full. A source that changed after it was copied is kept. So is a source whose copy is gone, and the next run copies
// it again, unless an event reported the copy or --outbox is set. The index holds only unfinished files, so after a
// failed removal the next run retries the removal but not the copy. A move looks up source paths at the destination
// instead of listing it. With --archive-dir, sources are moved to that folder instead of being removed. Otherwise, files
// on the same disk or server are renamed instead of copied.
//
// An event notifies a program, the recipient, of arrived files. An inbox is a move with events and without --outbox. Its
// recipient may clear the destination after any event, so an inbox checks that each copy exists before reporting it,
// never renames, and copies marker files before REMOVE.
//
// # Feeds
//
// A feed verifies and announces copies like a move with --outbox, and never waits for events. Only its index determines
// what was delivered, so a removed or modified copy is not copied again. By default, a new version fails while the
// earlier copy exists, even if the file only grew. Entries are kept for 30 days after their source disappears, so one
// empty listing does not cause redelivery. Adding --remove-source to a feed removes the sources that it already
// delivered.
//
// # Reading order
//
//  1. Data types: spec.go, entry.go and table.go.
//  2. Per-path decisions: plan.go, rules.go and policy.go, then mirror.go, deliverer.go (shared by feeds and moves),
//     feed.go and move.go. move_states.go defines when a source may be removed, and recover.go finds unrecorded copies.
//  3. Later steps: step.go, deletions.go, donefile_release.go and confirm.go.
//  4. As needed: source_change.go, submission.go, binding.go (runs bound to a dry run), split.go (splitting pages across
//     a cluster) and lists.go (long path and checksum lists).
package plan
