// Package completion implements the state machine of a completion group. It tracks the group's members and
// decides, exactly once, when to run the group's task. Like package transfer, it is pure.
//
//	      Enable, or by itself           policy met            task succeeded
//	OPEN ─────────────────────► ENABLED ───────────► TRIGGERED ─────────────► DONE
//	                               │ │   without a task            │           ▲
//	                               │ └─────────────────────────────┼──────────►│
//	                               │ policy cannot be met          │ given up  │ delivered
//	                               └───────────────► FAILED ◄──────┘           │ again
//	                                                   └───────────────────────┘
//
// Cancel moves OPEN and ENABLED to FAILED, without a task or notifications.
//
// The group's record holds the IDs of all members. A join is acknowledged after the record is written, and
// joins that arrive during a write are batched into the next one. Member phases are persisted only with the
// decision; until then, a new owner reloads them.
//
// A rollback of the state store can lose a join, so a group that was open at the time fails instead of firing.
//
// Membership cannot shrink and the policy cannot change until the task has run. A retry inherits both, and the
// group prevents its members' records from expiring; see [State.HoldsMember]. A retry leaves out only a failed member
// whose file another member writes.
//
// The task is created before the TRIGGERED phase is recorded. Its ID is derived from the group's ID, so
// concurrent owners create only one task.
//
// See docs/adr/groups.md for the design rationale.
package completion
