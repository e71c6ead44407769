// Package groups has the commands for sets of transfers and for what follows them: group, completion, task
// and warm. A file is named after its command.
package groups
