// Package background lets work continue after the command that asked for it has exited, without a service.
//
// Without a server, work runs in the node of a data folder, which is part of some command's process. A keeper is an
// ordinary command without a terminal. It attaches to that node or runs it, follows work as a waiting command does,
// and exits when that work has ended. A ticket is a private file that names the transfers and syncs of one command,
// and the shell command of its --then. Only work with a ticket continues unasked. This package has the files, the
// locks and the start of processes. The loop of a keeper is in cmd/godwit/internal/keeper. The packages handover and
// relay do for Go programs what --detach does for a command.
//
// docs/adr/background.md has the reasons for this design.
//
// # The folder
//
// Locks in the [Folder] tell which processes live, because a process id may belong to a zombie or another program.
//
//	start.lock        held while a keeper is started or retires, and while tickets are revived
//	groups.lock       held while the ticket of a completion group is written, and while a keeper looks for its end
//	KEY.lock          held by the keeper with that key, and has its cgroup
//	KEY.users         shared by the commands that are about to give this keeper a ticket
//	tickets/ID.OWNER  OWNER is the key of a keeper, or the reason why the ticket is parked
//	ID.then           held while the shell command of a ticket runs, and then holds its exit code
//	log, log.1        what the keepers and the shell commands print
//
// A keeper reads its settings once. Its key is therefore a hash of the program, the settings, and the variables that
// select credentials; with --then, of nearly all variables. Commands with the same key share a keeper. Another
// profile or a new version of godwit gets another keeper, which joins the same node. None is killed for being old. A
// keeper that is started for revived tickets has a random key instead, because it may lack secrets that a new command
// would count on.
//
// # Handing over
//
//  1. A command with --detach opens a [Handover]. That fails before anything is recorded if the folder has no room,
//     or if the command is process 1 of a container. The command now shares KEY.users, so its keeper cannot exit.
//  2. The command starts the keeper unless it runs. The keeper gets a new session, the folder /, and no open
//     descriptor of the command, so that neither a closed terminal ends it nor a pipe waits for it.
//  3. The command creates its work in the node, which never runs in the command's own process. Its requests count as
//     those of the keeper.
//  4. The command writes the ticket durably, and exits. If it cannot write the ticket, it pauses the work and fails. If
//     it is killed before, the keeper's node pauses the work. A repeated command replaces its earlier ticket.
//
// # Following
//
// The keeper looks for its tickets five times per second. It resumes their transfers and runs, but not those that a
// user has paused, and starts work again that has failed for want of a route. When each part of a ticket's work has
// ended or is paused, one of these follows:
//
//   - If a user has paused a part, the shell command does not run. The ticket is removed, or parked as [Paused] if it
//     has a shell command. When that work ends later, even in the foreground, a new keeper runs the shell command.
//   - If a part was denied access and its credentials are gone, the ticket is parked as [Waiting]. That part is
//     repeated when a command with the credentials revives the ticket.
//   - Otherwise the keeper runs the shell command, whether the work has succeeded or not, with the outcome in its
//     environment. It logs the result, shows it on the desktop if asked, and removes the ticket. A shell command that
//     fails is not repeated; its ticket is parked as [Failed] for a day, so that the user can see the failure.
//
// A keeper exits a second after its last ticket, unless other commands use its node or are about to give it a ticket.
// It also stays while a task has not finished its first attempt.
//
// A program's completion group has one ticket with all its members; see node/background/handover. The keeper enables the group,
// waits until the node has seen its end, and shows its notification before it runs the shell command. If that command has
// moved, the next program that joins the folder replaces it through [Folder.Reissue].
//
// # Crashes and signals
//
// Nothing restarts a keeper by itself. After a crash or a reboot its tickets are idle, because nobody holds their
// owner's lock. The next command that does work calls [Folder.Revive], which gives them to a new keeper. So does
// "godwit background", which also waits and replaces keepers that are killed. A command that only looks, such as
// status, revives nothing. A ticket that was written on another machine is not revived.
//
// A keeper that gets a signal to end parks its tickets as stopped. Ordinary commands leave those alone until the next
// boot, but "godwit background" resumes them at once. A logout is no such stop: it leaves them idle, as a crash does.
//
// The new keeper gets the settings that the ticket has stored, not those of the reviving command. Of each secret in
// the environment, a ticket has only a short hash, and the reviving command passes on only a secret with the same
// hash: keys of another account could deliver files to that account. If the work [Needs] a secret or an ssh agent's
// key that the command lacks, the ticket is not revived, and waits for a command that has it. No later command would
// have the cookies, so the ticket stores them encrypted.
//
// The shell command runs in a wrapper that outlives the keeper, holds ID.then, and writes the exit code there. The
// next keeper waits for that lock and takes the exit code. It runs the command again only if the wrapper was cut off
// too, as by a reboot.
//
// # Invariants
//
//   - At most one keeper runs with a key. It inherits its lock, so that no second one starts while it starts.
//   - A keeper retires only under the start lock, and only if it has neither a ticket nor a user.
//   - A ticket has one owner, which changes by a rename.
//   - A ticket is removed only after its shell command has ended, or when a repeated command replaces it.
//   - A ticket holds no readable credentials. The text of --then is stored as it is, however, with any secret in it.
//
// # Order of reading
//
// Read ticket.go and folder.go for the files, and then handover.go, process.go and keeper.go for the usual case. Go on
// with keep.go and follow.go in cmd/godwit/internal/keeper. revive.go has the recovery, with environment.go and needs.go for
// what a ticket keeps of its command; settings.go decides that for each setting. then.go runs the shell command.
package background
