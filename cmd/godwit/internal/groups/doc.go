// Package groups has the commands for sets of transfers: group, completion (for completion groups) and warm (for warm
// sets). It also has the command task, for the webhooks and commands that follow work. A file is named after its command.
package groups
