package groupactor

// The steps between the end of a group's last member and the delivery of its task. Tests stop a
// node at each of them.
const (
	// PointMemberRecorded: a member's record says that it has ended.
	PointMemberRecorded = "member-recorded"
	// PointMemberReported: its completion group has been told.
	PointMemberReported = "member-reported"
	// pointGroupDecided: the group is about to create its task.
	pointGroupDecided = "group-decided"
	// pointTaskCreated: the task's record exists.
	pointTaskCreated = "task-created"
	// pointGroupTriggered: the group is recorded as triggered.
	pointGroupTriggered = "group-triggered"
	// pointAttemptBegun: an attempt is about to start.
	pointAttemptBegun = "attempt-begun"
	// pointAttemptMade: the attempt has ended, and is not recorded yet.
	pointAttemptMade = "attempt-made"
	// pointAttemptRecorded: the attempt is in the task's record.
	pointAttemptRecorded = "attempt-recorded"
	// pointGroupEnded: the group's record says how its task ended.
	pointGroupEnded = "group-ended"
)

// Points returns all points, in order.
func Points() []string {
	return []string{
		PointMemberRecorded, PointMemberReported, pointGroupDecided, pointTaskCreated, pointGroupTriggered,
		pointAttemptBegun, pointAttemptMade, pointAttemptRecorded, pointGroupEnded,
	}
}
