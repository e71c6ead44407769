// Package tree makes the decisions of a sync, which copies a folder or a prefix.
//
// [Plan] merges three streams that are sorted by path: the listing of the source, the listing of the
// destination, and the index, which holds the versions that both had when a file was last in sync.
// [Rules.Decide] says what to do for each path. No clocks of two machines are compared, and an
// unchanged file costs no request.
//
// The result is cut into pages. A page with actions is the work of one batch; with the outcomes in
// place of the actions, the page is part of the report and of the next index.
package tree
