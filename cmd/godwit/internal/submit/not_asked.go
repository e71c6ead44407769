package submit

import (
	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// Messages shown when an existing download is kept without checking the server for changes.

const (
	notAskedText    = "the server was not asked for changes"
	useIfNewer      = " (use --if-newer)"
	alreadyComplete = "already complete; " + notAskedText + useIfNewer
	stillRunning    = "still downloading; " + notAskedText + " to avoid restarting the download"
)

// skipsServer reports whether an existing download is kept without checking the server for changes.
func (r *Runner) skipsServer(want *pb.Transfer) bool {
	fromServer := want.GetDirection() != pb.Transfer_UPLOAD && place.SchemeOf(want.GetSource().GetUrl()).HasHost()
	asks := r.CheckRemote || r.OnlyNewer || (overwrites(want) && !r.CustomID)
	return fromServer && !asks && !declaresChecksum(want)
}

// notAsked returns the note to append to a status line if the server was not checked for changes.
func (r *Runner) notAsked(want *pb.Transfer) string {
	if !r.skipsServer(want) {
		return ""
	}
	if r.CustomID {
		return "; " + notAskedText + " (use another --id)"
	}
	return "; " + notAskedText + useIfNewer
}

// noteNotAsked prints a note that a file was not checked for changes.
func (r *Runner) noteNotAsked(what, why string) {
	if !r.App.Structured() {
		r.note(what + ": " + why)
	}
}

// WithNotAsked returns a copy of t with a warning that the server was not checked for changes. The warning applies only to the
// current command and is not stored.
func WithNotAsked(t *pb.Transfer) *pb.Transfer {
	t = proto.CloneOf(t)
	t.SourceNotAsked = new(true)
	t.Warnings = append(t.Warnings, &pb.Error{Code: cli.CodeNotAsked, Message: notAskedText})
	return t
}

// reportNotAsked adds a warning to each download that was kept without checking the server for changes.
func (r *Runner) reportNotAsked(s *session.Session, all []*outcome, printed *pb.ListTransfersResponse) {
	ids := map[string]bool{}
	running := 0
	for _, o := range all {
		leftRunning := o.leftRunning && o.err == nil && r.Detached()
		if leftRunning {
			running++
		}
		if leftRunning || (o.done && !o.unchanged && o.err == nil && r.skipsServer(o.want.Message())) {
			ids[o.id] = true
			s.KeepNotAsked(o.id)
		}
	}
	for i, t := range printed.GetTransfers() {
		if ids[t.GetId()] {
			printed.Transfers[i] = WithNotAsked(t)
		}
	}
	if running > 0 {
		r.noteNotAsked(cli.Counted(running, "file", "files"), stillRunning)
	} else if len(ids) > 0 && (r.Detached() || r.NoStart) {
		r.noteNotAsked(cli.Counted(len(ids), "file", "files"), alreadyComplete)
	}
}
