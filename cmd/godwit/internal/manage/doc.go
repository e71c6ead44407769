// Package manage has the commands that show and control existing transfers and syncs: status, transfer, and
// the subcommands of sync. Package create has the command sync itself. A file is named after its command.
package manage
