// Package tree makes the decisions of a sync, which copies a folder or a prefix.
//
// [Plan] merges three streams that are sorted by path: the listing of the source, the listing of
// the destination, and the index. The index holds the versions that both sides had when a file was
// last in sync. [Rules.Decide] chooses the action for each path. The clocks of two machines are
// never compared, and an unchanged file costs no request.
//
// The result is cut into pages. A page with actions is the work of one batch. Once outcomes have
// replaced the actions, the page becomes part of the report and of the next index.
package tree
