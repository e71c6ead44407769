package groups

// The steps between the end of a group's last member and the delivery of its task. Tests stop a
// node at each of them.
const (
	// PointMemberRecorded: a member's record says that it has ended.
	PointMemberRecorded = "member-recorded"
	// PointMemberReported: its completion group has been told.
	PointMemberReported = "member-reported"
	// PointGroupDecided: the group is about to create its task.
	PointGroupDecided = "group-decided"
	// PointTaskCreated: the task's record exists.
	PointTaskCreated = "task-created"
	// PointGroupTriggered: the group is recorded as triggered.
	PointGroupTriggered = "group-triggered"
	// PointAttemptBegun: an attempt is about to start.
	PointAttemptBegun = "attempt-begun"
	// PointAttemptMade: the attempt has ended, and is not recorded yet.
	PointAttemptMade = "attempt-made"
	// PointAttemptRecorded: the attempt is in the task's record.
	PointAttemptRecorded = "attempt-recorded"
	// PointGroupEnded: the group's record says how its task ended.
	PointGroupEnded = "group-ended"
)
