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

// mayBeProxyFailure reports whether a proxy may have caused a job's error. For a URL without TLS, a rejection by the
// proxy looks like a response from the server.
func mayBeProxyFailure(e *pb.Error, work *pb.Transfer) bool {
	isForwarded := func(end *pb.Endpoint) bool { return place.SchemeOf(end.GetUrl()).Proxy == place.HTTPProxy }
	isRefusal := slices.Contains([]string{"FORBIDDEN", "BAD_GATEWAY", "SERVICE_UNAVAILABLE", "GATEWAY_TIMEOUT"}, e.GetWebErrorStatus())
	mayBeForwarded := isForwarded(work.GetSource()) || isForwarded(work.GetDestination())
	isRefusedInTransit := isRefusal && mayBeForwarded
	return isRefusedInTransit || slices.Contains(proxyFailures, errcode.Code(e.GetCode()))
}

// RenewProxy applies this command's proxy environment variables to a local transfer that cannot reach its server, since
// the proxy password may have changed or the machine may be on a different network. A transfer that is working keeps
// its proxy, because this command may be running in a shell where the variables are not set.
func (s *Session) RenewProxy(ctx context.Context, a *cli.App, id string) {
	t, _ := s.Get(ctx, id) // the caller's next call reports any error
	if t.GetStatus() == pb.Transfer_CANCELED || !mayBeProxyFailure(cmp.Or(t.GetError(), t.GetAttention()), t) {
		return
	}
	variables := &pb.Network{}
	login.ReadProxyVariables(variables, a.Lookup)
	if _, err := s.Update(ctx, &pb.UpdateTransferRequest{Id: id, ProxyVariables: variables}); err != nil {
		a.Warn("transfer still uses its original proxy settings; to change them, run the original command again")
	}
}

// RenewSyncProxy is like RenewProxy, but for a sync. If no proxy variables are set, the sync's proxy is removed only if
// resumes is true, because runs started by cron usually lack the variables.
func (s *Session) RenewSyncProxy(ctx context.Context, a *cli.App, name string, resumes bool) {
	m, _ := s.Sync(ctx, name) // the caller's next call reports any error
	variables := &pb.Network{}
	login.ReadProxyVariables(variables, a.Lookup)
	mayRenew := resumes || proto.Size(variables) > 0
	if !mayRenew || !mayBeProxyFailure(cmp.Or(m.GetError(), m.GetAttention()), m.GetTemplate()) {
		return
	}
	if _, err := s.UpdateSync(ctx, &pb.Sync{Name: name, Template: &pb.Transfer{Network: variables}}, "proxy_variables"); err != nil {
		a.Warn("sync still uses its original proxy settings; to change them, run the original command again")
	}
}
