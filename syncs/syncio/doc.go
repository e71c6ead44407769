// Package syncio performs the I/O of a sync or move between any two backends. Package plan makes the decisions,
// filecopy copies small files, and filework runs them concurrently. See packages plan and syncs for the
// algorithm.
//
// A [Syncer] connects the source and destination for one run. [Mounts] and [OverlapCheck] validate them
// beforehand, and a [Lister] supplies the listings. [Syncer.Apply] and [Syncer.Delete] execute the entries of
// one page and leave large files to the caller. [Folders] finishes the run.
//
// A run is a mirror (keeps the source), a move (removes it) or a feed (delivers each file version once). Their
// differences are defined in policy.go.
//
// Each processing step has its own type, which depends only on those listed above it and takes an entry or a
// path as its argument. These steps are stateless:
//
//	backupMaker      keeps a file that is replaced or deleted
//	deleter          deletes a file of the destination
//	prover           proves the copy of a move or a feed
//	preparer         makes room for a copy
//	attributeKeeper  sets the time and the mode of a copy
//
// These steps are created per entry and share its attempt: the connections, and whether an earlier attempt may have written.
//
//	reader           opens the source, and finds out why it is missing
//	verifier         compares the two files
//	recovery         finds what an interrupted attempt has written
//	stability        postpones a source that is changing
//	copier           copies the file
//	arrivalVerifier  compares the file of a move or a feed
//	applier          chooses the steps for the action of the entry
//
// These steps are used only by moves:
//
//	sourceRemover    removes or archives the source
//	renamer          renames the source to the destination
//
// S3 deletions and single-request writes use If-Match, so a delayed request cannot undo a later run. If the
// object changed after the listing, the deletion is skipped or the write is retried.
//
// A per-file error fails only that entry. An error that would fail every file stops the page and leaves its
// entries pending; see [filetree.StopsRun].
package syncio
