package submit

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// outcome is the result of one transfer of a list.
type outcome struct {
	want *Request
	// index is the request's place in the list.
	index int
	// state is notBegun until [outcome.activate] is called, so that a line that waits takes little memory.
	*state
}

// notBegun is shared, and must not be changed.
var notBegun = new(state)

// activate lets the state be changed.
func (o *outcome) activate() {
	if o.state == notBegun {
		o.state = new(state)
	}
}

// state is what the command knows about a transfer of a list.
type state struct {
	// id is "" until the transfer is found or created. status and position are those of its last state.
	id       string
	position int64
	status   pb.Transfer_Status
	// done reports that the transfer had already completed and its result still exists. skipped
	// reports that the transfer has kept its destination.
	done, skipped bool
	// unchanged reports that, according to the server, the source has not changed.
	unchanged bool
	// leftRunning is [acquired.leftRunning].
	leftRunning bool
	// logged reports that the result is final, and was passed to the [resultLog].
	// printed reports that the failure was printed.
	logged, printed bool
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
	return JudgeTransfer(o.last).Err
}

// ended reports whether the request has completed or failed. An interruption is no failure.
func (o *outcome) ended() bool {
	if o.err != nil {
		return !cli.StoppedWaiting(o.err)
	}
	return client.Terminal(o.status)
}

// refused reports whether the transfer has failed with a status that a missing cookie may cause.
func (o *outcome) refused() bool {
	statuses := []string{"BAD_REQUEST", "UNAUTHORIZED", "FORBIDDEN"}
	return o.err == nil && slices.Contains(statuses, o.last.GetError().GetWebErrorStatus())
}

// path returns the destination, or "" if the request was not submitted for lack of a name.
func (o *outcome) path() string {
	if o.want.notes().Err != nil {
		return ""
	}
	if path, isFile := place.FilePath(o.want.Destination()); isFile {
		return path
	}
	return place.ShownLocation(o.want.Destination()) + o.want.Options.GetUpload().GetName()
}

// message returns the transfer for -o json, or nil. A line of an input file that has failed always has one.
func (o *outcome) message() *pb.Transfer {
	t := o.last
	if o.done && o.err == nil {
		t = asSkipped(t)
	}
	if o.want.Line == 0 {
		return t
	}
	if o.ended() && o.failure() != nil && client.ErrorOf(t) == nil {
		t = cmp.Or(proto.CloneOf(t), &pb.Transfer{Source: translate.ShownEndpoint(o.want.Source)})
		t.Status = pb.Transfer_FAILED
		t.Error = cli.Describe(o.failure())
	}
	if t != nil {
		t.Line = new(o.want.Line)
	}
	return t
}
