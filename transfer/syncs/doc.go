// Package syncs makes the decisions of a sync, which copies a folder or a prefix. The package does no I/O. Its
// design notes are docs/adr/syncs.md and docs/adr/moves.md.
//
// [Plan] merges three streams that are sorted by path: the listing of the source, the listing of the
// destination, and the index. The index holds the versions that both ends had when a file was last in sync.
// [Rules.Decide] chooses the action for each path, and returns it in an [Entry]. Each end is compared with its
// own recorded version, so an unchanged file usually costs no request besides the listings.
//
// The entries are divided into pages, and a [Table] lists the pages of a run. Each page that has actions is
// executed by one batch, which replaces the actions with their outcomes. The page then becomes part of the
// run's report and of the index for the next run. A run passes over its pages once for each [Step] that has
// work, and [Next] chooses the next step or the final [Status].
//
// A sync is one of three kinds. A mirror keeps the destination equal to the source. A move removes each source
// file after it has been copied. A feed keeps its source, and delivers each version of a file once, even if
// the copy is taken away. The decisions in which they differ are listed in policy.go, and made in mirror.go,
// move.go and feed.go. Those that the last two share are in deliverer.go.
//
// A file that a move or a feed has delivered is an arrival. The webhook or command of the sync gets an event
// that names the arrivals of a run, and the program that handles it is the recipient. An inbox is a move with
// such events and without --outbox. Its recipient may clear the whole destination after any event. A done file
// is a marker of --done-file, with which a writer declares other files complete. The owner of a sync is the
// node that runs it; after a crash, the next owner resumes from the stored record.
//
// These invariants protect the user's files. Deletions follow the copying, and need complete listings unless
// --ignore-errors is set (deletions.go). A move that copies a file records the copy before it removes the
// source (move_states.go). A done file is copied only after the files that it covers (donefile_release.go).
//
// [Apply] decides everything else about a [Sync]: requests (apply_requests.go), the one activity that the
// state calls for (apply_activity.go), the steps of a run (apply_run.go), and how pages are dispatched to
// batches (apply_dispatch.go).
//
// This package is not a supported API, and may change in any release.
package syncs
