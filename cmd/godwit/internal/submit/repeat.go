package submit

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// The node decides whether an existing upload or move is what a repeated command asks for.

// slowComparison is the size in bytes from which the command says that a file is being compared.
const slowComparison = 64 << 20

// compareRepeated asks the node about the transfer t, which has the ends of want.
func (q *acquirer) compareRepeated(ctx context.Context, t, want *pb.Transfer) (*pb.FindResultResponse, error) {
	same := proto.CloneOf(want)
	same.Id = t.GetId()
	return q.session.CompareResult(ctx, &pb.FindResultRequest{Transfer: same})
}

// isCurrent reports whether a completed upload or move has left nothing to do.
func (q *acquirer) isCurrent(ctx context.Context, done, want *pb.Transfer) (bool, error) {
	if want.GetRemoveSource() && !q.mayReportMove(done, want) {
		return false, nil
	}
	if done.GetProgress().GetBytesDone() >= slowComparison && !want.GetRemoveSource() {
		q.note(progress.Name(done) + ": checking the earlier upload")
	}
	var found *pb.FindResultResponse
	err := q.withRetries(ctx, want, isTemporary, func() (err error) {
		found, err = q.compareRepeated(ctx, done, want)
		return err
	})
	return found.GetTransfer() != nil, err
}

// isOutdated reports whether t is an unfinished upload that was created for another version of its source.
func (q *acquirer) isOutdated(ctx context.Context, t, want *pb.Transfer) (bool, error) {
	switch status := t.GetStatus(); {
	case t.GetDirection() != pb.Transfer_UPLOAD, status == pb.Transfer_COMPLETED, status == pb.Transfer_CANCELED:
		return false, nil
	case place.SchemeOf(t.GetSource().GetUrl()).HasHost(): // such an upload starts over when it meets the change
		return false, nil
	}
	found, err := q.compareRepeated(ctx, t, want)
	return found.GetSourceChanged(), err
}

// readsLocalFile reports whether a copy has its local source open, or has read all of it. A copy that was interrupted
// while it published its file does not look at its source again.
func readsLocalFile(t *pb.Transfer) bool {
	reads := t.GetStatus() == pb.Transfer_RUNNING || (session.Unattended(t) && hasAllBytes(t))
	return reads && t.GetResponse() != nil && place.SchemeOf(t.GetSource().GetUrl()).IsLocal()
}

// readsReplacedFile reports whether the running copy t of the same command has opened another version of its source.
// A file that was replaced stays readable, so a command that joined that copy would succeed with the old content.
func (q *acquirer) readsReplacedFile(ctx context.Context, t, want *pb.Transfer) bool {
	if !readsLocalFile(t) || numberInSeries(t.GetId(), want.GetId()) == 0 {
		return false
	}
	now, _ := q.session.InspectSource(ctx, want, &pb.InspectSourceRequest{}) // a source that is gone has no new version
	return now.GetEtag() != "" && slices.ContainsFunc(t.GetResponse().GetHeaders(), func(h *pb.Header) bool {
		return strings.EqualFold(h.GetName(), "ETag") && h.GetValue() != now.GetEtag()
	})
}

// cancelOutdated cancels a transfer of another version of the source, so that a new one can take its place.
// It refuses to interrupt an upload that may still have a result that its user wants.
func (q *acquirer) cancelOutdated(ctx context.Context, t *pb.Transfer) error {
	mayFinish := t.GetStatus() == pb.Transfer_RUNNING && !t.GetStalled() && (t.GetRemoveSource() || t.GetIgnoreSize())
	refusal := &cli.Error{
		Code:    string(errcode.IDConflict),
		Message: fmt.Sprintf("transfer %s is unfinished, and its source has changed since it was created", t.GetId()),
	}
	switch {
	case !q.derivedID:
		refusal.Advice = "Choose another --id."
		return refusal
	case mayFinish, interruptsUnrepeatable(t):
		refusal.Advice = fmt.Sprintf("Wait for it with 'godwit transfer watch %s', then run this command again.", cli.Quote(t.GetId()))
		return refusal
	}
	canceled, err := q.session.Cancel(ctx, t.GetId(), "replaced by the same command, because the source has changed")
	if canceled.GetStatus() == pb.Transfer_RUNNING { // it keeps its destination until publishing has succeeded or failed
		q.awaitPublishing(ctx, t)
	}
	if client.CodeOf(err) == string(errcode.State) { // it has ended meanwhile
		return nil
	}
	return err
}
