// Package background runs transfers and syncs after the command that started them has exited, without a service.
//
// Without a server, each command runs its jobs in a node of its own. A background worker is a godwit process with no
// terminal. It runs such a node for the commands that hand it their jobs, watches those jobs like a
// foreground command, and exits when they finish. A ticket is a private file that lists one command's transfers and
// syncs and its --then command. Only jobs with a ticket continue automatically. This package manages the files, locks
// and processes; the worker's main loop is in cmd/godwit/internal/worker. Packages handover and relay provide the
// equivalent of --detach for Go programs.
//
// See docs/adr/background.md for the design rationale.
//
// # Files
//
// Liveness is tracked with file locks in the [Folder], since a PID may belong to a zombie or may have been reused.
//
//	start.lock        held while a worker starts or exits, and while tickets are resumed
//	groups.lock       held while writing a completion group's ticket or checking whether the group finished
//	KEY.lock          held by the worker with that key; contains its cgroup
//	KEY.users         shared lock held by commands that are about to give this worker a ticket
//	tickets/ID.OWNER  OWNER is a worker's key, or the reason the ticket is parked
//	ID.then           held while a ticket's shell command runs; then contains its exit code
//	log, log.1        output of workers and shell commands
//
// A worker reads its settings only at startup, so its key is a hash of the executable, the settings, and the environment
// variables that select credentials (with --then, almost all variables). Commands with the same key share a worker. A
// different profile or godwit version gets its own worker; old workers are never killed. A
// worker started for resumed tickets gets a random key instead, since it may be missing secrets that a new command needs.
//
// # Handoff
//
//  1. A command with --detach opens a [Handover]. This fails before anything is saved if the disk is full or the
//     command is PID 1 in a container. The command takes a shared lock on KEY.users to keep its worker from exiting.
//  2. The command starts the worker if it is not running. The worker runs in a new session, in /, and inherits none of
//     the command's open files, so it survives a closed terminal and does not keep pipes open.
//  3. The command creates its jobs in the worker's node, and has no node itself.
//  4. The command writes the ticket durably and exits. If the write fails, it pauses the jobs and returns an error. If
//     it is killed first, the jobs stop when the worker exits. Running a command again replaces its previous ticket.
//
// # Running jobs
//
// The worker polls for tickets, less often while they stay the same. It resumes their transfers and sync runs, except those paused by
// the user, and restarts jobs that failed because the network was unreachable. Once all jobs in a ticket are finished
// or paused, one of the following happens:
//
//   - If the user paused a job, the shell command does not run. The ticket is removed, or parked as [Paused] if it
//     has a shell command. When the job later finishes, even in the foreground, a new worker runs the shell command.
//   - If a job was denied access and its credentials are unavailable, the ticket is parked as [Waiting]. The job is
//     retried when a command that has the credentials resumes the ticket.
//   - Otherwise the worker runs the shell command, on success or failure, passing the result in its environment. It
//     logs the result, shows a desktop notification if requested, and removes the ticket. A failed shell command is
//     not retried; its ticket is parked as [Failed] for a day so that the user can see the failure.
//
// A worker exits one second after finishing its last ticket, unless a command is about to give it
// another. It also waits for each task to finish its first attempt.
//
// A Go program's completion group has a single ticket for all members; see node/background/handover. The worker enables
// the group, waits for it to finish, shows its notification, and runs the shell command. If that command's path has
// changed, the next program that opens the folder updates it with [Folder.Reissue].
//
// # Crashes and signals
//
// Workers are not restarted automatically. After a crash or reboot, their tickets are idle because the owner's lock is
// not held. The next command that runs a job calls [Folder.Resume], which assigns them to a new worker. So does
// "godwit background", which also waits and replaces killed workers. Read-only commands such as status do not resume
// anything. Tickets written on another machine are never resumed.
//
// On a termination signal, a worker parks its tickets as stopped. Other commands ignore them until the next boot, but
// "godwit background" resumes them immediately. Logging out leaves tickets idle instead, as a crash does.
//
// A new worker uses the settings stored in the ticket, not those of the resuming command. For each secret in the
// environment, the ticket stores only a short hash, and the resuming command passes on only secrets that match it, since
// another account's keys could send files to that account. If a job [Needs] a secret or ssh agent key that the command
// does not have, the ticket waits for a command that does. Cookies would not be available to a later command, so the
// ticket stores them encrypted.
//
// The shell command runs in a wrapper that outlives the worker, locks ID.then, and writes the exit code to it. The
// next worker waits for that lock and reads the exit code. It reruns the command only if the wrapper was also killed,
// for example by a reboot.
//
// # Invariants
//
//   - At most one worker runs per key. It inherits its lock from its parent, which prevents a race at startup.
//   - A worker decides to exit only while holding the start lock, and only if it has no tickets and no users.
//   - A ticket has exactly one owner, which is changed by renaming the file.
//   - A ticket is removed only after its shell command exits, or when running the command again replaces it.
//   - A ticket contains no plaintext credentials. However, the --then command is stored verbatim, including any secrets.
//
// # Source layout
//
// Start with ticket.go and folder.go for the file formats, then handover.go, process.go and worker.go for the common case,
// followed by keep.go and follow.go in cmd/godwit/internal/worker. resume.go implements recovery. environment.go and
// needs.go define what a ticket stores, and settings.go classifies each setting. then.go runs the shell command.
package background
