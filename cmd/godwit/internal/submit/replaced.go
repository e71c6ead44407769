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

// acknowledgeReplaced dismisses a failed upload once its replacement has been created, so that status does not
// suggest a command that was already run. t may be nil.
func (q *acquirer) acknowledgeReplaced(ctx context.Context, t, next *pb.Transfer) {
	if isObsoleteFailure(t, next) {
		_, _ = q.session.Acknowledge(ctx, t.GetId()) // on error, the user can still dismiss it manually
	}
}

// isObsoleteFailure reports whether t is a failed upload that can be ignored because next rewrites the same file. This
// excludes POST requests, which may carry different content, and failed moves, which may have renamed the source.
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
