package manage

import (
	"cmp"
	"context"
	"slices"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/login"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// proxyFailures are the errors that a wrong, missing or unreachable proxy causes.
var proxyFailures = []errcode.Code{
	errcode.ProxyAuth, errcode.Network, errcode.Connect, errcode.Offline, errcode.Timeout, errcode.DNS, errcode.DNSTemporary,
}

// renewProxy gives a transfer of the data folder the proxy variables of this command, if the transfer cannot reach its
// server. Its password may have changed, or the laptop may have left the office. Any other transfer keeps its proxy,
// because this command may run in a shell that lacks the variables.
func renewProxy(ctx context.Context, a *cli.App, s *session.Session, id string) {
	t, _ := s.Get(ctx, id) // the call that follows reports any error
	if t.GetStatus() == pb.Transfer_CANCELED || !slices.Contains(proxyFailures, errcode.Code(cmp.Or(t.GetError(), t.GetAttention()).GetCode())) {
		return
	}
	variables := &pb.Network{}
	login.ReadProxyVariables(variables, a.Lookup)
	if _, err := s.Update(ctx, &pb.UpdateTransferRequest{Id: id, ProxyVariables: variables}); err != nil {
		a.Warn("the transfer keeps its old proxy variables; to change them, repeat its command")
	}
}
