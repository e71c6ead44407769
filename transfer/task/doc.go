// Package task implements the state machine of a background task: when to attempt it, when to give up, and what
// to record. Like package transfer, it is pure: the caller executes the attempts.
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
// Cancel moves PENDING and RUNNING to DEAD_LETTER. TryAgain and Insist move PENDING and DEAD_LETTER to RUNNING.
//
// A task gets ten attempts over 75.5 hours, or five for a command. Almost all errors are retried, even those
// that are permanent for a transfer, because certificates, DNS names and receivers are usually fixed within
// three days.
//
// # Invariants
//
//   - Only Apply modifies a State, and it is deterministic.
//   - A command attempt is recorded before it starts, so it counts even if it crashes the node. Other attempts
//     are recorded only with their outcome, so a request may be resent with the same ID after a crash. A task
//     therefore writes its record at most four times, plus once per attempt.
//   - A task that waits for a permit is PENDING. The wait counts neither as an attempt nor toward a timeout.
//   - SUCCEEDED and DEAD_LETTER are final, except for Redeliver, TryAgain, Insist and Update. The transfer or group
//     that triggered the task is notified when the task finishes and whenever a finished task is loaded.
//   - Errors never contain URL queries, secrets or bodies.
package task
