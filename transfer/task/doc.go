// Package task has the state machine of a background task: when it is attempted, when it is
// abandoned, and what is recorded of its attempts. Like package transfer, it is pure: the caller
// executes the attempts.
//
// # Phases
//
//	             Due                  Delivered
//	PENDING ───────────► RUNNING ───────────────► SUCCEEDED
//	   ▲                  │   │ no attempts left,      │
//	   └── failed, or ────┘   │ or a permanent error   │
//	       interrupted        └──────► DEAD_LETTER     │
//	   ▲                                   │           │
//	   └──────── Redeliver, Update ────────┴───────────┘
//
// Cancel leads from PENDING and RUNNING to DEAD_LETTER, and TryAgain from PENDING and DEAD_LETTER to RUNNING.
//
// A plan is ten attempts in 75.5 hours, or five for a command. Almost all errors are retried, even
// those that are permanent for a transfer, because certificates, names and receivers tend to be
// repaired within three days.
//
// # Invariants
//
//   - Apply is the only function that changes a State; equal states, events and
//     contexts give equal results.
//   - An attempt to run a command is recorded before it starts, so that it counts even if it
//     crashes its node. Other attempts are recorded only with their outcome, so after a crash a
//     request may be repeated, under the same id. A task therefore writes its record at most four
//     times, plus once for each attempt.
//   - SUCCEEDED and DEAD_LETTER are final, except for Redeliver, TryAgain and Update. The transfer or
//     group that triggered the task gets a report when the task ends, and when an ended task is loaded.
//   - No error of this package holds a URL's query, a secret or a body.
package task
