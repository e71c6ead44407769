package submit

import (
	"godwit/client"
	"godwit/cmd/godwit/progress"
	pb "godwit/protos/godwit/v1"
)

// outcome is the result of one transfer of a list.
type outcome struct {
	want *Request
	// index is the request's place in the list.
	index int
	// id is "" until the transfer is found or created. status and position are those of its last state.
	id       string
	position int64
	status   pb.Transfer_Status
	// done reports that the transfer had already completed and its result still exists. skipped
	// reports that the transfer has kept its destination.
	done, skipped bool
	// resumed is the number of bytes that earlier commands have transferred.
	resumed int64
	// last is the last state. It is nil if the other fields have all that the command needs.
	last *pb.Transfer
	err  error
	// why describes what the transfer waits for; see [lastReason].
	why string
}

// update records a state of the transfer.
func (o *outcome) update(t *pb.Transfer) {
	if t.GetProgress().GetRestarts() > o.last.GetProgress().GetRestarts() {
		o.resumed = 0
	}
	o.status = t.GetStatus()
	o.position = progress.Position(t)
	o.skipped = t.GetSkipped()
	o.last = t
}

// isRoutine reports whether a transfer has not begun, or has completed with nothing to report or to do.
func isRoutine(t *pb.Transfer) bool {
	switch t.GetStatus() {
	case pb.Transfer_IDLE, pb.Transfer_QUEUED:
		return t.GetAttempts() == 0 && progress.Position(t) == 0 && progress.Reason(t) == ""
	case pb.Transfer_COMPLETED:
		return len(t.GetWarnings()) == 0 && t.GetWebhook() == nil && !t.GetRemoveSource()
	}
	return false
}

func (o *outcome) unfinished() bool { return o.id != "" && !client.Terminal(o.status) }

func (o *outcome) failure() error {
	if o.err != nil {
		return o.err
	}
	return client.ErrorOf(o.last)
}
