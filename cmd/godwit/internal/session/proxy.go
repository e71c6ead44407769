package session

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// proxyFailures are the errors that a wrong, missing or unreachable proxy causes.
var proxyFailures = []errcode.Code{
	errcode.ProxyAuth, errcode.Network, errcode.Connect, errcode.Offline, errcode.Timeout, errcode.DNS, errcode.DNSTemporary,
}

// mayBeProxyFailure reports whether a proxy may have caused the error of some work. For a URL without TLS, the proxy's
// own refusal looks like a response of the server.
func mayBeProxyFailure(e *pb.Error, work *pb.Transfer) bool {
	isForwarded := func(end *pb.Endpoint) bool { return place.SchemeOf(end.GetUrl()).Proxy == place.HTTPProxy }
	isRefusal := slices.Contains([]string{"FORBIDDEN", "BAD_GATEWAY", "SERVICE_UNAVAILABLE", "GATEWAY_TIMEOUT"}, e.GetWebErrorStatus())
	return slices.Contains(proxyFailures, errcode.Code(e.GetCode())) || (isRefusal && (isForwarded(work.GetSource()) || isForwarded(work.GetDestination())))
}

// RenewProxy gives a transfer of the data folder the proxy variables of this command, if the transfer cannot reach its
// server. Its password may have changed, or the laptop may have left the office. Any other transfer keeps its proxy,
// because this command may run in a shell that lacks the variables.
func (s *Session) RenewProxy(ctx context.Context, a *cli.App, id string) {
	t, _ := s.Get(ctx, id) // the call that follows reports any error
	if t.GetStatus() == pb.Transfer_CANCELED || !mayBeProxyFailure(cmp.Or(t.GetError(), t.GetAttention()), t) {
		return
	}
	variables := &pb.Network{}
	login.ReadProxyVariables(variables, a.Lookup)
	if _, err := s.Update(ctx, &pb.UpdateTransferRequest{Id: id, ProxyVariables: variables}); err != nil {
		a.Warn("transfer still uses its original proxy settings; to change them, run the original command again")
	}
}

// RenewSyncProxy is like RenewProxy, for a sync. Only a command that resumes the sync may leave it without a proxy,
// because cron starts runs without the variables.
func (s *Session) RenewSyncProxy(ctx context.Context, a *cli.App, name string, resumes bool) {
	m, _ := s.Sync(ctx, name) // the call that follows reports any error
	variables := &pb.Network{}
	login.ReadProxyVariables(variables, a.Lookup)
	if !mayBeProxyFailure(cmp.Or(m.GetError(), m.GetAttention()), m.GetTemplate()) || (!resumes && proto.Size(variables) == 0) {
		return
	}
	if _, err := s.UpdateSync(ctx, &pb.Sync{Name: name, Template: &pb.Transfer{Network: variables}}, "proxy_variables"); err != nil {
		a.Warn("sync still uses its original proxy settings; to change them, run the original command again")
	}
}
