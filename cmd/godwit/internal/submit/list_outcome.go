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

// outcome is the result of one transfer in a list.
type outcome struct {
	want *Request
	// index is the request's position in the list.
	index  int
	*state // shared and read-only until activate is called, to save memory
}

// notBegun is the shared, read-only state of all list entries that have not started.
var notBegun = new(state)

// activate gives the outcome its own state in place of the shared, read-only notBegun. It must be called before the
// state is modified.
func (o *outcome) activate() {
	if o.state == notBegun {
		o.state = new(state)
	}
}

// state tracks the progress of one transfer in a list.
type state struct {
	id       string // transfer ID, or "" if the transfer has not been created yet
	position int64
	status   pb.Transfer_Status
	done     bool  // the transfer had already completed and its output still exists
	skipped  bool  // the existing destination was left unchanged
	logged   bool  // the result has been written to the report
	printed  bool  // the error has been printed
	resumed  int64 // bytes transferred by previous commands
	// last is the latest state of the transfer. It is set to nil to save memory when it is no longer needed.
	last *pb.Transfer
	err  error
	// why is the reason that the transfer is waiting; see [lastReason].
	why string
	// limit, if not nil, limits how long to wait for the transfer.
	limit *waitLimit
}

// update records the latest state of the transfer.
func (o *outcome) update(t *pb.Transfer) {
	if t.GetProgress().GetRestarts() > o.last.GetProgress().GetRestarts() {
		o.resumed = 0
	}
	o.status = t.GetStatus()
	o.position = progress.Position(t)
	o.skipped = t.GetSkipped()
	o.last = t
}

// isRoutine reports whether there is nothing to report about t, because it has not started yet or it completed without
// warnings or follow-up actions.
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

// lostAccess reports whether the transfer was submitted but the command is no longer authorized to watch it.
func (o *outcome) lostAccess() bool { return o.unfinished() && cli.LostAccess(o.err) }

func (o *outcome) failure() error {
	if o.err != nil {
		return o.err
	}
	return TransferResult(o.last).Err
}

// ended reports whether the request completed or failed, as opposed to being pending or interrupted.
func (o *outcome) ended() bool {
	if o.err != nil {
		return !cli.StoppedWaiting(o.err) && !o.lostAccess()
	}
	return client.Terminal(o.status)
}

// refused reports whether the request failed with an HTTP status that a missing cookie could cause.
func (o *outcome) refused() bool {
	statuses := []string{"BAD_REQUEST", "UNAUTHORIZED", "FORBIDDEN"}
	return o.err == nil && slices.Contains(statuses, o.last.GetError().GetWebErrorStatus())
}

// path returns the destination, or "" if the request was not submitted because its file name is unknown.
func (o *outcome) path() string {
	if o.want.notes().Err != nil {
		return ""
	}
	if path, isFile := place.FilePath(o.want.Destination()); isFile {
		return path
	}
	return place.RedactLocation(o.want.Destination()) + o.want.Options.GetUpload().GetName()
}

// message returns the transfer to include in JSON output, or nil. Failed entries from an input file are always included.
func (o *outcome) message() *pb.Transfer {
	t := o.last
	if o.done && o.err == nil {
		t = asSkipped(t)
	}
	if o.want.Line == 0 {
		return t
	}
	if o.ended() && o.failure() != nil && client.ErrorOf(t) == nil {
		t = cmp.Or(proto.CloneOf(t), &pb.Transfer{Source: translate.RedactedEndpoint(o.want.Source)})
		t.Status = pb.Transfer_FAILED
		t.Error = cli.Describe(o.failure())
	}
	if t != nil {
		t.Line = new(o.want.Line)
	}
	return t
}
