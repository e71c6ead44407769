// Package syncs makes the decisions of a sync, which copies a folder or a prefix.
//
// [Plan] merges three streams that are sorted by path: the listing of the source, the listing of
// the destination, and the index. The index holds the versions that both sides had when a file was
// last in sync. [Rules.Decide] chooses the action for each path. The clocks of two machines are
// never compared, and an unchanged file costs no request.
//
// A run is a mirror, a move or a feed. The decisions in which they differ are listed in policy.go, and made in
// mirror.go, move.go and feed.go. The file move_states.go says when a move may remove a source.
//
// The resulting entries are divided into pages. Each page that has actions is executed by one
// batch, which replaces the actions with their outcomes. The page then becomes part of the run's
// report and of the index for the next run.
//
// [Apply] decides everything else about a [Sync]: requests (apply_requests.go), the one activity that the
// state calls for (apply_activity.go), the steps of a run (apply_run.go), and how pages are dispatched to
// batches (apply_dispatch.go).
//
// This package is not a supported API, and may change in any release.
package syncs
