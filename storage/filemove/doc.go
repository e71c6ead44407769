// Package filemove removes or archives a source file after it is copied. No other code removes sources.
// See docs/adr/moves.md for the design rationale.
//
// A move must never remove the only copy of a file, even if other programs modify the source or destination
// concurrently. The package enforces three invariants:
//
//   - The source and destination are different files. A [Probe] checks this before copying.
//   - The copy matches the source. [Prove] reads the copy back, or compares a checksum computed by the
//     store.
//   - Only the version that was copied is removed. [Remove], [RemoveDuplicate] and [Archive] ensure this.
//
// Buckets enforce the third invariant with a conditional request. Elsewhere, the source is first "set aside":
// it is renamed to NAME.godwit-TAG.moving, so that another program writing NAME cannot replace it. The renamed
// file is then compared with its copy, and is removed if they match or renamed back ("restored") otherwise.
// If renaming is not possible, the file is compared immediately before removal. A writer that keeps the file
// open is detected only on local disks.
//
// A source is therefore under its original name, set aside, or removed. The package keeps no other state, and an
// interrupted call can be completed by retrying it. Files that were set aside appear in listings; [Original]
// identifies them for [Restore]. Backends check the node's lease before each change. Once a move has been
// reported as complete, running the command again fails because the source is missing.
//
// [Rename] moves a file within one disk or server, without copying it.
//
// All errors are of type *errcode.Error.
package filemove
