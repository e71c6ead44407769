// Package subprocess runs the commands configured on a node for completion group tasks.
//
// A task can only select a command by name. Arguments and environment come from the configuration,
// no shell is involved, and task data is passed as JSON on standard input. The program is checked
// when the configuration is loaded and again before each run, and is not run if it was replaced.
//
// Each command runs in its own session and process group. When the command times out or the node stops, the group
// receives SIGTERM, and the whole session SIGKILL after at most five seconds. If the node itself is killed, a watcher
// process kills the session. When the command exits on its own, only its group is killed. A process that left the
// session (setsid) is never killed.
//
// Commands run with the node's privileges and must drop them if needed. They are supported only on
// Linux.
package subprocess
