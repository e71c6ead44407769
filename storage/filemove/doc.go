// Package filemove removes or archives a source file that has been copied. No other code removes a source.
// The reasons for the design are in docs/adr/moves.md.
//
// A move must never remove the only copy of a file, although other programs may change both places at any
// time. The package therefore keeps three rules:
//
//   - The source and the destination are different files. A [Probe] checks that before the copy.
//   - The copy has the content of the source. [Prove] reads the copy, or compares a checksum that the store
//     has computed.
//   - Only the version that was copied is removed. [Remove], [RemoveDuplicate] and [Archive] ensure that.
//
// A bucket keeps the third rule with a conditional request. In other places the source is first "set aside":
// it is renamed to NAME.godwit-TAG.moving, so that a program that stores a new file as NAME cannot replace
// it. The file that is set aside is compared with its copy. It is removed if the two are equal, and is
// renamed back ("restored") otherwise. Where a rename is impossible, the file is compared just before it is
// removed. A writer that keeps the file open is noticed only on a local disk.
//
// A source is thus in one of three states: under its own name, set aside, or gone. The package keeps no other
// state, and repeating an interrupted call finishes it. A file that was set aside appears in listings, where
// [Original] recognizes it for [Restore]. The backends check the node's lease before each change. Once a move
// has been reported as done, a repeated command fails, because the source is missing.
//
// [Rename] moves a source within one place (a disk or a server), which needs no copy.
//
// All errors are of type *errcode.Error.
package filemove
