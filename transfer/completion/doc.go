// Package completion implements the state machine of a completion group. It tracks the group's
// members, decides when the group fires (runs its task), and ensures that this decision is made
// only once. Like package transfer, it is pure.
//
//	      Enable, or by itself           policy met            task succeeded
//	OPEN ─────────────────────► ENABLED ───────────► TRIGGERED ─────────────► DONE
//	                               │ │   without a task            │           ▲
//	                               │ └─────────────────────────────┼──────────►│
//	                               │ policy cannot be met          │ given up  │ delivered
//	                               └───────────────► FAILED ◄──────┘           │ again
//	                                                   └───────────────────────┘
//
// The group's record has the ids of all members. A transfer that joins gets its response after the
// record is written. Transfers that join during a write share the next write. The phases of members
// are recorded only with the decision; until then, a new owner reads them again.
//
// Until the task has run, no member leaves the group and the policy does not change. A retry takes
// over both, and the group keeps its members' records from expiring; see [State.HoldsMember].
//
// The group creates its task before it records the phase TRIGGERED. The task's id is derived from
// the group's id, so that two owners create only one task.
//
// docs/adr/groups.md has the reasons for this design.
package completion
