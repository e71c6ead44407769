package groups

// Crash points between a group's last member finishing and the delivery of the group's task. Tests stop a node at each
// point.
const (
	// PointMemberRecorded is reached after a member is recorded as finished.
	PointMemberRecorded = "member-recorded"
	// PointMemberReported is reached after the member's completion group is notified.
	PointMemberReported = "member-reported"
	// PointGroupDecided is reached just before the group creates its task.
	PointGroupDecided = "group-decided"
	// PointTaskCreated is reached after the task's record is written.
	PointTaskCreated = "task-created"
	// PointGroupTriggered is reached after the group is recorded as triggered.
	PointGroupTriggered = "group-triggered"
	// PointAttemptBegun is reached just before an attempt starts.
	PointAttemptBegun = "attempt-begun"
	// PointAttemptMade is reached after the attempt finishes but before it is recorded.
	PointAttemptMade = "attempt-made"
	// PointAttemptRecorded is reached after the attempt is saved in the task's record.
	PointAttemptRecorded = "attempt-recorded"
	// PointGroupEnded is reached after the task's outcome is saved in the group's record.
	PointGroupEnded = "group-ended"
)
