// Package groups implements the group, completion and warm commands, which manage sets of transfers, and the task command,
// which manages the webhooks and commands triggered when a job finishes. Files are named after their commands.
package groups
