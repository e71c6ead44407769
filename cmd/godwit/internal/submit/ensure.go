package submit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// The node decides whether a request needs a new transfer; see [client.Client.Ensure]. This file sends the requests.

// ensurer sends the requests of one command.
type ensurer struct {
	session *session.Session
	// note prints a status message.
	note    func(line string)
	options *pb.EnsureOptions
	// inScript is true if the command runs without a terminal.
	inScript bool
	// outage lets the files of a list fail fast once one of them has found a server to be down. It is nil for a single
	// file.
	outage *sharedOutage
}

func (r *Runner) newEnsurer(s *session.Session, note func(line string)) *ensurer {
	return &ensurer{
		session:  s,
		note:     note,
		options:  &pb.EnsureOptions{Start: new(!r.NoStart), Detached: r.Detached(), IfNewer: r.OnlyNewer, ContinueFile: r.ContinueFile},
		inScript: !cli.IsTerminal(r.App.Stderr),
	}
}

// isCurrent reports whether nothing had to be copied.
func isCurrent(found *pb.EnsureTransferResponse) bool {
	return found.GetOutcome() == pb.EnsureTransferResponse_CURRENT
}

// ensure finds or creates the requested transfer and starts it. It retries while a server is unavailable.
func (q *ensurer) ensure(ctx context.Context, want *pb.Transfer) (found *pb.EnsureTransferResponse, err error) {
	ctx, cancel := withGrace(ctx, callGrace)
	defer cancel()
	want = q.prepare(want)
	err = q.whileUnavailable(ctx, want, func() (err error) {
		found, err = q.session.Ensure(ctx, want, q.options)
		return err
	})
	return q.accept(ctx, want, found, err)
}

// prepare returns the request as the node needs it.
func (q *ensurer) prepare(want *pb.Transfer) *pb.Transfer {
	if want.GetRetries() > 0 {
		// If the bucket is down, let the node queue the transfer only with --detach. A foreground command retries the
		// call instead, because a queued transfer could wait for a day just because of a mistyped port.
		want.QueueIfUnavailable = new(q.options.GetDetached())
	}
	if q.options.GetIfNewer() {
		return resolveAbsoluteLink(q.session, want)
	}
	return want
}

// accept handles the node's response to a request, or its error.
func (q *ensurer) accept(ctx context.Context, want *pb.Transfer, found *pb.EnsureTransferResponse, err error) (*pb.EnsureTransferResponse, error) {
	if err != nil {
		return nil, q.explainRefusal(want, err)
	}
	t := found.GetTransfer()
	if earlier := found.GetCanceled(); earlier.GetCancelReason() == request.ReasonOtherDisk {
		q.note("transfer " + earlier.GetId() + " was canceled: " + needsOtherDisk + ".")
	}
	if found.GetRestarted() {
		q.note(restartNote(t))
	}
	switch earlier := t.GetDisplaced(); earlier {
	case "":
	case t.GetId():
		q.note(fmt.Sprintf("%s: replaced unfinished transfer %s and deleted its input", progress.Name(t), cli.Printable(earlier)))
	default:
		q.note(fmt.Sprintf("%s: canceled unfinished transfer %s to the same destination", progress.Name(t), cli.Printable(earlier)))
	}
	if isCurrent(found) && want.GetDirection() != pb.Transfer_UPLOAD {
		err = addDigest(ctx, q.session, t, want)
	}
	return found, err
}

// explainRefusal adds the way out to an error about an earlier transfer or its file.
func (q *ensurer) explainRefusal(want *pb.Transfer, err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	command := func(verb string) string { return q.session.CommandLine("transfer", verb, e.Transfer) }
	code := errcode.Code(e.Code)
	reason := errcode.Reason(e.Reason)
	named := !request.IsDerivedID(want.GetId())
	explained := &cli.Error{Code: e.Code, Message: e.Message}
	switch {
	case reason == errcode.OtherSource:
		explained.Advice = "Choose another destination, or cancel that transfer: " + command("cancel")
	case reason == errcode.OtherVersion && named:
		explained.Advice = "Choose another --id."
	case reason == errcode.OtherVersion:
		explained.Advice = fmt.Sprintf("Wait for it with '%s', then run this command again.", command("watch"))
	case reason == errcode.OtherOptions && code == errcode.DestBusy:
		explained.Advice = fmt.Sprintf("To watch it: %s; to resume with these options: %s, then run this command again.", command("watch"), command("pause"))
	case reason == errcode.OtherOptions:
		explained.Advice = fmt.Sprintf("Use the original options, or change the transfer with '%s',\n  or delete its partial data with '%s'.",
			command("set"), command("cancel"))
	case code == errcode.IDConflict && named && e.Field != "transfer."+request.OtherDiskField:
		explained.Message = errcode.WithoutAdvice(e.Message) + "; choose another --id"
	case code == errcode.Mismatch && named:
		explained.Advice = "To download the file again, choose another --id and add --if-exists overwrite."
	case code == errcode.Mismatch:
		explained.Advice = "To download the file again, add --if-exists overwrite."
	default:
		return err
	}
	return explained
}

// localFile returns the destination path if it is a local file written by the embedded node, or "" otherwise.
func localFile(s *session.Session, t *pb.Transfer) string {
	path, isFile := place.FilePath(t.GetDestination().GetUrl())
	if !isFile || !s.Embedded() {
		return ""
	}
	return path
}

// resolveAbsoluteLink resolves the destination if it is an absolute symlink, since transfers do not follow those.
func resolveAbsoluteLink(s *session.Session, t *pb.Transfer) *pb.Transfer {
	link := localFile(s, t)
	if target, err := os.Readlink(link); err != nil || !filepath.IsAbs(target) {
		return t
	}
	file, err := filepath.EvalSymlinks(link)
	if err != nil {
		return t // the transfer will report the broken symlink
	}
	t = proto.CloneOf(t)
	t.Destination.Url = place.FileURL(file)
	return t
}

// callGrace is how long a call that creates transfers may continue after an interrupt. Otherwise a transfer could be
// started without the command knowing about it, and would not be paused on exit.
const callGrace = time.Second

// withGrace returns a context that is canceled a grace period after its parent is.
func withGrace(parent context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() {
		time.AfterFunc(grace, func() { cancel(context.Cause(parent)) })
	})
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
