// Package background lets work continue after the command that asked for it has exited, without a service.
// docs/adr/background.md has the reasons for its design.
//
// A keeper is an ordinary command without a terminal. It attaches to the node of a data folder, follows
// work, and exits when that work has ended. A ticket is a private file that names the work of one command.
// Only work with a ticket continues unasked. Commands with equal settings share a keeper.
//
// Three kinds of process meet in the [Folder]:
//
//   - A command with --detach opens a [Handover], which starts the keeper and later writes the ticket.
//   - The [Keeper] reads its tickets, and removes or parks them.
//   - Any command that does work calls [Folder.Revive], which starts keepers for tickets that have lost theirs.
//
// Locks tell which processes live, because a process id may belong to a zombie or to another program.
//
//	start.lock        held while a keeper is started or retires, and while tickets change their owner
//	KEY.lock          held by the keeper with that key
//	KEY.users         shared by the commands that are about to give this keeper a ticket
//	tickets/ID.OWNER  OWNER is the key of a keeper, or the reason why the ticket is parked
//	ID.then           held while the shell command of a ticket runs, and then holds its exit code
//	log, log.1        what the keepers and the shell commands print
//
// This package is not a supported API, and may change in any release.
package background
