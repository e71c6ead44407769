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

// This file checks whether an earlier upload or move is still up to date when a command is run again.

// slowComparison is the file size in bytes at which a status message is printed before comparing.
const slowComparison = 64 << 20

// compareRepeated asks the server whether the existing transfer t is still up to date for the request want.
func (q *acquirer) compareRepeated(ctx context.Context, t, want *pb.Transfer) (*pb.FindResultResponse, error) {
	same := proto.CloneOf(want)
	same.Id = t.GetId()
	return q.session.CompareResult(ctx, &pb.FindResultRequest{Transfer: same})
}

// isCurrent reports whether a completed upload or move is still up to date.
func (q *acquirer) isCurrent(ctx context.Context, done, want *pb.Transfer) (bool, error) {
	if want.GetRemoveSource() && !q.mayReportMove(done, want) {
		return false, nil
	}
	if done.GetProgress().GetBytesDone() >= slowComparison && !want.GetRemoveSource() {
		q.note(progress.Name(done) + ": verifying previous upload")
	}
	var found *pb.FindResultResponse
	err := q.withRetries(ctx, want, isTemporary, func() (err error) {
		found, err = q.compareRepeated(ctx, done, want)
		return err
	})
	return found.GetTransfer() != nil, err
}

// isOutdated reports whether t is an unfinished upload whose source has changed since it was created.
func (q *acquirer) isOutdated(ctx context.Context, t, want *pb.Transfer) (bool, error) {
	switch status := t.GetStatus(); {
	case t.GetDirection() != pb.Transfer_UPLOAD, status == pb.Transfer_COMPLETED, status == pb.Transfer_CANCELED:
		return false, nil
	case place.SchemeOf(t.GetSource().GetUrl()).HasHost(): // these uploads detect changes and restart themselves
		return false, nil
	}
	found, err := q.compareRepeated(ctx, t, want)
	return found.GetSourceChanged(), err
}

// readsLocalFile reports whether a copy has already started reading its local source file.
func readsLocalFile(t *pb.Transfer) bool {
	// Also include a copy that was interrupted after reading the whole file, since it will not read the file again.
	reads := t.GetStatus() == pb.Transfer_RUNNING || (session.Unattended(t) && hasAllBytes(t))
	return reads && t.GetResponse() != nil && place.SchemeOf(t.GetSource().GetUrl()).IsLocal()
}

// readsReplacedFile reports whether the source file was replaced after t opened it, so that t would copy the old content.
func (q *acquirer) readsReplacedFile(ctx context.Context, t, want *pb.Transfer) bool {
	if !readsLocalFile(t) || numberInSeries(t.GetId(), want.GetId()) == 0 {
		return false
	}
	now, _ := q.session.InspectSource(ctx, want, &pb.InspectSourceRequest{}) // a missing source counts as unchanged
	return now.GetEtag() != "" && slices.ContainsFunc(t.GetResponse().GetHeaders(), func(h *pb.Header) bool {
		return strings.EqualFold(h.GetName(), "ETag") && h.GetValue() != now.GetEtag()
	})
}

// cancelOutdated cancels a transfer whose source has changed, so that a new one can replace it.
func (q *acquirer) cancelOutdated(ctx context.Context, t *pb.Transfer) error {
	mayFinish := t.GetStatus() == pb.Transfer_RUNNING && !t.GetStalled() && (t.GetRemoveSource() || t.GetIgnoreSize())
	refusal := &cli.Error{
		Code:    string(errcode.IDConflict),
		Message: fmt.Sprintf("source changed after unfinished transfer %s was created", t.GetId()),
	}
	switch {
	case !q.derivedID:
		refusal.Advice = "Choose another --id."
		return refusal
	case mayFinish, unsafeToInterrupt(t):
		refusal.Advice = fmt.Sprintf("Wait for it with '%s', then run this command again.", q.session.CommandLine("transfer", "watch", t.GetId()))
		return refusal
	}
	canceled, err := q.session.Cancel(ctx, t.GetId(), "replaced by the same command after the source changed")
	if canceled.GetStatus() == pb.Transfer_RUNNING { // it holds the destination until finalizing succeeds or fails
		q.awaitPublishing(ctx, t)
	}
	if client.CodeOf(err) == string(errcode.State) { // it finished in the meantime
		return nil
	}
	return err
}
