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

// A command may find a download of another source at its destination. If that download took the new source, whoever
// waits for it would be told of success for a file that has never arrived. The command therefore creates its own
// transfer, and the node either cancels the earlier one or refuses; see transfer.State.DisplacementBy.

// mayContinue reports whether last, an unfinished or failed download to the same destination, may get the settings of want.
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
		// On a server, the download of an interrupted command keeps trying its mistyped host.
		want = withHostOf(last, want)
	}
	return q.hasSameSource(ctx, last, want)
}

// isStopped reports whether a transfer stays as it is until somebody asks for it.
func isStopped(t *pb.Transfer) bool {
	reasons := t.GetPauseReasons()
	paused := slices.Contains(reasons, pb.Transfer_APPLICATION) || slices.Contains(reasons, pb.Transfer_RECOVERABLE_ERROR)
	return paused || session.Unattended(t) || t.GetStatus() == pb.Transfer_FAILED || t.GetStatus() == pb.Transfer_IDLE
}

// withHostOf returns want with its source on the server of last.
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

// hasSameSource reports whether want asks for the file of last, perhaps with a renewed signature.
func (q *acquirer) hasSameSource(ctx context.Context, last, want *pb.Transfer) (bool, error) {
	if place.RedactURL(last.GetSource().GetUrl()) != place.RedactURL(want.GetSource().GetUrl()) {
		return false, nil
	}
	if last.GetStatus() == pb.Transfer_FAILED {
		return true, nil
	}
	found, err := q.compareRepeated(ctx, last, want) // only the node knows the query
	if err != nil {
		return false, err
	}
	return !found.GetSourceChanged(), nil
}

// explainRefusal returns the error of a command whose download was refused beside last, which may be nil.
func (q *acquirer) explainRefusal(ctx context.Context, last *pb.Transfer, err error) error {
	conflicts := []errcode.Code{errcode.DestBusy, errcode.DestExists, errcode.NameCollision}
	if last == nil || client.Terminal(last.GetStatus()) || !slices.Contains(conflicts, errcode.Code(client.CodeOf(err))) {
		return err
	}
	q.awaitPublishing(ctx, last)
	return &cli.Error{
		Code:    string(errcode.DestBusy),
		Advice:  "Choose another destination, or cancel that transfer: godwit transfer cancel " + cli.Quote(last.GetId()),
		Message: fmt.Sprintf("%s is already the destination of unfinished transfer %s, which has another source", cli.ShownPlace(last.GetDestination().GetUrl()), last.GetId()),
	}
}

// takeName is whileBusy for a call that submits want. If another URL has the name that the server has chosen, --if-newer
// replaces that file, because the URL of a nightly script may have a new time stamp or session. A list does not, or
// repeating its failed lines would destroy the files of the others.
func (q *acquirer) takeName(ctx context.Context, want *pb.Transfer, call func() (*pb.Transfer, error)) (*pb.Transfer, error) {
	t, err := q.whileBusy(ctx, want, call)
	isListed := want.GetRefusePage()
	if client.CodeOf(err) != string(errcode.NameCollision) || !q.onlyNewer || isListed {
		return t, err
	}
	want.ReplaceOtherUrl = new(true)
	return q.whileBusy(ctx, want, call)
}

// createTransfer creates a transfer, and says so if the node has canceled another one for it.
func (q *acquirer) createTransfer(ctx context.Context, want *pb.Transfer) (*pb.Transfer, error) {
	t, err := q.takeName(ctx, want, func() (*pb.Transfer, error) { return q.session.Create(ctx, want, q.start) })
	if earlier := t.GetDisplaced(); earlier != "" {
		q.note(fmt.Sprintf("%s: canceled the unfinished transfer %s, which had the same destination", progress.Name(t), cli.Printable(earlier)))
	}
	return t, err
}
