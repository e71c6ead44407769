// Package syncio does the input and output of a sync or a move, for every pair of backends. Package plan
// makes the decisions, package filecopy copies each small file, and package filework runs many at once.
// The comments of the packages plan and syncs have the algorithm.
//
// A [Syncer] connects the two folders for one run. Before the run, [Mounts] and [OverlapCheck] check them, and a
// [Lister] feeds the plan. [Syncer.Apply] and [Syncer.Delete] execute the entries of one page, and leave a large
// file to the caller. [Folders] finishes the run.
//
// A run is a mirror, which keeps its source, a move, which removes it, or a feed, which delivers each version
// of a file once. The steps in which they differ are listed in policy.go.
//
// Each step of an entry has its own type, which uses only those above it. A step gets the entry as an argument, or
// only the path if that is enough. These steps keep nothing between calls:
//
//	backupMaker      keeps a file that is replaced or deleted
//	deleter          deletes a file of the destination
//	prover           proves the copy of a move or a feed
//	preparer         makes room for a copy
//	attributeKeeper  sets the time and the mode of a copy
//
// These belong to one entry, and share its attempt: the connections, and whether an earlier attempt may have written.
//
//	reader           opens the source, and finds out why it is missing
//	verifier         compares the two files
//	recovery         finds what an interrupted attempt has written
//	stability        postpones a source that is changing
//	copier           copies the file
//	arrivalVerifier  compares the file of a move or a feed
//	applier          chooses the steps for the action of the entry
//
// Only a move has the two steps that take a file from the source:
//
//	sourceRemover    removes or archives the source
//	renamer          renames the source to the destination
//
// In S3, deletions and writes of one request carry If-Match, so that a delayed request cannot undo a later run. If the
// object has changed since the listing, the deletion is skipped or the write is tried again.
//
// An error that concerns one file fails its entry. An error that would fail every file stops the
// page and leaves its entries pending; see [filetree.StopsRun].
package syncio
