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

// acknowledgeReplaced dismisses a failed upload after it has been replaced, so that the status command no longer reports it. t
// may be nil.
func (q *acquirer) acknowledgeReplaced(ctx context.Context, t, next *pb.Transfer) {
	if isObsoleteFailure(t, next) {
		_, _ = q.session.Acknowledge(ctx, t.GetId()) // on error, the user can still dismiss it manually
	}
}

// isObsoleteFailure reports whether the failed upload t is superseded by next. POST requests are never superseded, since their
// content may differ. Neither are moves that may have already renamed the source.
func isObsoleteFailure(t, next *pb.Transfer) bool {
	puts := outgoing.Protocol(t.GetUpload().GetChosenProtocol()).AppendsName() && outgoing.Idempotent(t.GetMethod())
	writesFile := puts || !place.SchemeOf(t.GetDestination().GetUrl()).TakesHTTPOptions()
	awaited := t.GetCompletionGroup() != "" || t.GetLabels()[request.KeepLabel] != ""
	code := errcode.Code(t.GetError().GetCode())
	replaced := writesFile || sendsSameVersion(t, next)
	return t.GetStatus() == pb.Transfer_FAILED && replaced && !awaited && code != errcode.MaybeDuplicate && code != errcode.NotRemoved
}

// sendsSameVersion reports whether next uploads the same content as t, and t failed before negotiating a
// protocol (for example, due to an untrusted CA).
func sendsSameVersion(t, next *pb.Transfer) bool {
	modified := t.GetUpload().GetSourceTime()
	return t.GetUpload().GetChosenProtocol() == "" && modified != nil && proto.Equal(modified, next.GetUpload().GetSourceTime())
}
