// Package taskactor implements the actor for a background task, which is retried until it succeeds or fails
// permanently. The state machine is in package task.
//
// A [Deliverer] runs each attempt outside the actor. It calls a webhook, runs a command, creates transfers or sends a notification.
package taskactor
