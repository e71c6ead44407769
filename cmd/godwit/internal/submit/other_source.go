package submit

import (
	"context"
	"fmt"
	"net/url"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// A running download is never switched to a different URL, since anyone waiting for it would get the wrong file. Instead, a new
// transfer is created, and the server decides which of the two gets the destination.

// mayContinue reports whether an unfinished or failed download can be resumed with the options in want.
func (q *acquirer) mayContinue(ctx context.Context, last, want *pb.Transfer) (bool, error) {
	otherUser := place.OtherUser(last.GetSourceUserKey(), sourceUserKey(want))
	if !otherUser && numberInSeries(last.GetId(), want.GetId()) > 0 {
		return true, nil
	}
	wasDetached := q.session.WasDetached(last.GetId())
	switch {
	case isStopped(last) && !wasDetached:
		return true, nil
	case otherUser:
		return false, nil
	case !q.detached && !wasDetached && last.GetError() != nil:
		// The old download is failing, and the user may be running the command again to correct a mistyped host name.
		// Ignore the host when comparing the sources.
		want = withHostOf(last, want)
	}
	return q.hasSameSource(ctx, last, want)
}

// isStopped reports whether t will make no progress until it is explicitly started or resumed.
func isStopped(t *pb.Transfer) bool {
	reasons := t.GetPauseReasons()
	paused := slices.Contains(reasons, pb.Transfer_APPLICATION) || slices.Contains(reasons, pb.Transfer_RECOVERABLE_ERROR)
	return paused || session.Unattended(t) || t.GetStatus() == pb.Transfer_FAILED || t.GetStatus() == pb.Transfer_IDLE
}

// withHostOf returns want with the scheme and host of its source URL replaced by those of last.
func withHostOf(last, want *pb.Transfer) *pb.Transfer {
	earlier, earlierErr := url.Parse(last.GetSource().GetUrl())
	source, err := url.Parse(want.GetSource().GetUrl())
	if err != nil || earlierErr != nil || earlier.Host == "" || source.Host == "" {
		return want
	}
	source.Scheme = earlier.Scheme
	source.Host = earlier.Host
	moved := proto.CloneOf(want)
	moved.Source.Url = source.String()
	return moved
}

// hasSameSource reports whether want and last refer to the same file, ignoring renewed URL signatures.
func (q *acquirer) hasSameSource(ctx context.Context, last, want *pb.Transfer) (bool, error) {
	if place.RedactURL(last.GetSource().GetUrl()) != place.RedactURL(want.GetSource().GetUrl()) {
		return false, nil
	}
	if last.GetStatus() == pb.Transfer_FAILED {
		return true, nil
	}
	found, err := q.compareRepeated(ctx, last, want) // only the node has the unredacted query string
	if err != nil {
		return false, err
	}
	return !found.GetSourceChanged(), nil
}

// explainRefusal returns a more helpful error if the destination is in use by another download.
func (q *acquirer) explainRefusal(ctx context.Context, last *pb.Transfer, err error) error {
	conflicts := []errcode.Code{errcode.DestBusy, errcode.DestExists, errcode.NameCollision}
	if last == nil || client.Terminal(last.GetStatus()) || !slices.Contains(conflicts, errcode.Code(client.CodeOf(err))) {
		return err
	}
	q.awaitPublishing(ctx, last)
	return &cli.Error{
		Code:    string(errcode.DestBusy),
		Advice:  "Choose another destination, or cancel that transfer: " + q.session.CommandLine("transfer", "cancel", last.GetId()),
		Message: fmt.Sprintf("%s is already being downloaded from a different source by transfer %s", cli.ShownPlace(last.GetDestination().GetUrl()), last.GetId()),
	}
}

// withNameConflictRetry invokes call, and retries it with overwriting enabled if the existing file came from a different URL.
func (q *acquirer) withNameConflictRetry(ctx context.Context, want *pb.Transfer, call func() (*pb.Transfer, error)) (*pb.Transfer, error) {
	t, err := q.submitWithRetries(ctx, want, call)
	isListed := want.GetRefusePage()
	// Overwrite only with --if-newer, where the old and new URLs may differ just by a session ID. Never do so for a
	// list, where one entry could overwrite another's file.
	if client.CodeOf(err) != string(errcode.NameCollision) || !q.onlyNewer || isListed {
		return t, err
	}
	want.ReplaceOtherUrl = new(true)
	return q.submitWithRetries(ctx, want, call)
}

// createTransfer creates a transfer and prints a message if the node canceled a conflicting one.
func (q *acquirer) createTransfer(ctx context.Context, want *pb.Transfer) (*pb.Transfer, error) {
	t, err := q.withNameConflictRetry(ctx, want, func() (*pb.Transfer, error) { return q.session.Create(ctx, want, q.start) })
	switch earlier := t.GetDisplaced(); earlier {
	case "":
	case t.GetId():
		q.note(fmt.Sprintf("%s: replaced unfinished transfer %s and deleted its input", progress.Name(t), cli.Printable(earlier)))
	default:
		q.note(fmt.Sprintf("%s: canceled unfinished transfer %s to the same destination", progress.Name(t), cli.Printable(earlier)))
	}
	return t, err
}
