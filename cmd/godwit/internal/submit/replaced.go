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

// acknowledgeReplaced acknowledges a failed upload after the next one of its series has been created. Otherwise the status
// would still advise a command that has already run. The argument t may be nil.
func (q *acquirer) acknowledgeReplaced(ctx context.Context, t, next *pb.Transfer) {
	if isObsoleteFailure(t, next) {
		_, _ = q.session.Acknowledge(ctx, t.GetId()) // after an error, the user can still dismiss it
	}
}

// isObsoleteFailure reports whether an upload has failed, and nobody needs to know that once its file is written again.
// A later POST does not deliver the content of an earlier one, and a failed move may have renamed its source.
func isObsoleteFailure(t, next *pb.Transfer) bool {
	puts := outgoing.Protocol(t.GetUpload().GetChosenProtocol()).AppendsName() && outgoing.Idempotent(t.GetMethod())
	writesFile := puts || !place.SchemeOf(t.GetDestination().GetUrl()).TakesHTTPOptions()
	awaited := t.GetCompletionGroup() != "" || t.GetLabels()[request.KeepLabel] != ""
	code := errcode.Code(t.GetError().GetCode())
	replaced := writesFile || sendsSameVersion(t, next)
	return t.GetStatus() == pb.Transfer_FAILED && replaced && !awaited && code != errcode.MaybeDuplicate && code != errcode.NotRemoved
}

// sendsSameVersion reports whether next sends the content of an upload that has failed before it could choose its
// protocol, as at an unknown CA.
func sendsSameVersion(t, next *pb.Transfer) bool {
	modified := t.GetUpload().GetSourceTime()
	return t.GetUpload().GetChosenProtocol() == "" && modified != nil && proto.Equal(modified, next.GetUpload().GetSourceTime())
}
