package submit

import (
	"context"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// acknowledgeReplaced dismisses a failed upload that was replaced, so that the status command no longer reports it.
func (q *acquirer) acknowledgeReplaced(ctx context.Context, t, next *pb.Transfer) {
	if isObsoleteFailure(t, next) {
		_, _ = q.session.Acknowledge(ctx, t.GetId()) // on error, the user can still dismiss it manually
	}
}

// isObsoleteFailure reports whether the failed upload t is superseded by next.
func isObsoleteFailure(t, next *pb.Transfer) bool {
	// Two POST requests to one URL may carry different content, so one does not generally replace the other.
	puts := outgoing.Protocol(t.GetUpload().GetChosenProtocol()).AppendsName() && outgoing.Idempotent(t.GetMethod())
	writesFile := puts || !place.SchemeOf(t.GetDestination().GetUrl()).TakesHTTPOptions()
	awaited := t.GetCompletionGroup() != "" || t.GetLabels()[request.KeepLabel] != ""
	code := errcode.Code(t.GetError().GetCode())
	replaced := writesFile || sendsSameVersion(t, next)
	// Keep the failure visible if the server may have executed the request or a move may already have renamed its
	// source, because the user needs to know about that.
	return t.GetStatus() == pb.Transfer_FAILED && replaced && !awaited && code != errcode.MaybeDuplicate && code != errcode.NotRemoved
}

// sendsSameVersion reports whether t failed before sending anything and next uploads the same content.
func sendsSameVersion(t, next *pb.Transfer) bool {
	modified := t.GetUpload().GetSourceTime()
	return t.GetUpload().GetChosenProtocol() == "" && modified != nil && proto.Equal(modified, next.GetUpload().GetSourceTime())
}
