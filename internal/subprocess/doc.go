// Package subprocess runs the commands configured on a node for completion group tasks.
//
// A task can only select a command by name. Arguments and environment come from the configuration,
// no shell is involved, and task data is passed as JSON on standard input. The program is checked
// when the configuration is loaded and again before each run, and is not run if it was replaced.
//
// Each command runs in its own process group. When the command times out or the node stops, the group
// receives SIGTERM, followed by SIGKILL after five seconds. Processes still in the group when the
// command exits are also killed, but those that left it (setsid) are not. If the node itself is
// killed, the kernel kills the group.
//
// Commands run with the node's privileges and must drop them if needed. They are supported only on
// Linux.
package subprocess
