// Package manage implements the commands that inspect and control existing jobs: status, transfer and the sync
// subcommands. The sync command itself is in package create. Files are named after their commands.
package manage
