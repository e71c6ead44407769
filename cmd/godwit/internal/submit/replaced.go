package submit

import (
	"cmp"
	"context"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// acknowledgeReplaced acknowledges a failed upload after the next one of its series has been created. Otherwise the status
// would still advise a command that has already run. The argument may be nil.
func (q *acquirer) acknowledgeReplaced(ctx context.Context, t *pb.Transfer) {
	if isObsoleteFailure(t) {
		_, _ = q.session.Acknowledge(ctx, t.GetId()) // after an error, the user can still dismiss it
	}
}

// isObsoleteFailure reports whether an upload has failed, and nobody needs to know that once its file is written again.
// A later POST does not deliver the content of an earlier one, and a failed move may have renamed its source.
func isObsoleteFailure(t *pb.Transfer) bool {
	protocol := outgoing.Protocol(cmp.Or(t.GetUpload().GetChosenProtocol(), t.GetUpload().GetProtocol()))
	undecided := protocol == outgoing.ProtocolAuto // it has failed before it could choose, as at an unknown CA
	puts := (undecided || protocol.AppendsName()) && outgoing.Idempotent(t.GetMethod())
	writesFile := puts || !place.SchemeOf(t.GetDestination().GetUrl()).TakesHTTPOptions()
	awaited := t.GetCompletionGroup() != "" || t.GetLabels()[request.KeepLabel] != ""
	code := errcode.Code(t.GetError().GetCode())
	return t.GetStatus() == pb.Transfer_FAILED && writesFile && !awaited && code != errcode.MaybeDuplicate && code != errcode.NotRemoved
}
