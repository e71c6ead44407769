// Package subprocess runs the commands that a node's configuration names, for tasks of completion
// groups.
//
// A task can only choose the name of a command. The arguments and the environment come from the
// configuration, there is no shell, and the task's data is passed as JSON on standard input. The
// program is checked when the configuration is loaded and again before each run, and is not run if
// it has been replaced.
//
// Each command has its own process group. When the command times out or its node stops, the group
// gets SIGTERM, and five seconds later SIGKILL. Processes that remain in the group when the command
// ends are killed too. A process that leaves the group (setsid) is not killed. If the node itself
// is killed, the kernel kills the command, but not its children.
//
// Commands run with the permissions of the node, and must drop them themselves. Commands run on
// Linux only.
package subprocess
