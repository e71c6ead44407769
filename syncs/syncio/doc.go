// Package syncio performs the I/O of a sync or move between any two backends. Package plan makes the decisions,
// filecopy copies small files, and filework runs them concurrently. See packages plan and syncs for the algorithm.
//
// A [Syncer] connects the source and destination for one run. [Mounts] and [OverlapCheck] validate them beforehand, and
// a [Lister] supplies the listings. [Syncer.Apply] and [Syncer.Delete] execute the entries of one page and leave large
// files to the caller. [Folders] finishes the run.
//
// A run is a mirror (keeps the source), a move (removes it) or a feed (delivers each file version once). Their
// differences are defined in policy.go.
//
// Each processing step has its own type, which depends only on those listed above it and takes an entry or a path as
// its argument. These steps are stateless:
//
//	backupMaker      backs up a file that is replaced or deleted
//	deleter          deletes a destination file
//	prover           verifies a copy made by a move or feed
//	preparer         prepares the destination for a copy
//	attributeKeeper  sets a copy's time and mode
//
// These steps are created per entry and share its attempt state: the connections, and whether an earlier attempt may
// have written the file.
//
//	reader           opens the source, or determines why it is missing
//	verifier         compares the two files
//	recovery         finds files written by an interrupted attempt
//	stability        postpones a source that is changing
//	copier           copies the file
//	arrivalVerifier  compares the files for a move or feed
//	applier          chooses the steps for the entry's action
//
// These steps are used only by moves:
//
//	sourceRemover    removes or archives the source
//	renamer          renames the source to the destination
//
// S3 deletions and single-request writes use If-Match, so a delayed request cannot undo a later run. If the object
// changed after the listing, the deletion is skipped or the write is retried.
//
// A per-file error fails only that entry. An error that would fail every file stops the page and leaves its entries
// pending; see [filetree.StopsRun].
package syncio
