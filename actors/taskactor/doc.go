// Package taskactor has the actor of a background task, which is retried until it succeeds or is given up.
// Package task makes the decisions.
//
// A [Deliverer] makes the attempts outside the actor: it calls webhooks, runs commands, creates
// transfers and sends notifications.
package taskactor
