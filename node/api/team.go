package api

import (
	"context"
	"slices"

	"connectrpc.com/connect"

	"godwit/actors/record"
	"godwit/node/api/apigate"
	"godwit/node/api/auth"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// teamService implements TeamService.
type teamService struct {
	teams *auth.Registry
	roots func(namespace string) []string
	// authenticates reports whether authentication is enabled on the node.
	authenticates bool
	clusterID     func() string
}

var _ godwitv1connect.TeamServiceHandler = teamService{}

func respond[M any](m *M, err error) (*connect.Response[M], error) {
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(m), nil
}

func (t teamService) GetCaller(ctx context.Context, _ *connect.Request[pb.GetCallerRequest]) (*connect.Response[pb.Caller], error) {
	snapshot, err := t.teams.Current(ctx)
	if err != nil {
		return nil, err
	}
	access := apigate.AccessOf(ctx)
	m := &pb.Caller{
		Name:       access.Name,
		Role:       string(access.Role),
		Namespace:  access.Namespace,
		Namespaces: selectable(access, snapshot),
		Methods:    access.Methods(),
		ExpireTime: record.Timestamp(access.Expires),
	}
	if access.User != "" {
		m.User = new(access.User)
	}
	if t.clusterID != nil {
		m.ClusterId = t.clusterID()
	}
	if slices.Contains(m.GetMethods(), "PlaceService/ListEntries") {
		m.Roots = t.roots(access.Namespace)
	}
	return connect.NewResponse(m), nil
}

func selectable(access apigate.Access, snapshot *auth.Snapshot) []string {
	return slices.DeleteFunc(snapshot.Names(), func(name string) bool { return !access.MaySelect(name) })
}

func (t teamService) CreateNamespace(ctx context.Context, req *connect.Request[pb.CreateNamespaceRequest]) (*connect.Response[pb.Namespace], error) {
	return respond(t.teams.CreateNamespace(ctx, req.Msg.GetNamespace()))
}

func (t teamService) GetNamespace(ctx context.Context, req *connect.Request[pb.GetNamespaceRequest]) (*connect.Response[pb.Namespace], error) {
	name := req.Msg.GetName()
	if e := namespace.CheckName(name); e != nil {
		return nil, e
	}
	if !apigate.AccessOf(ctx).MaySelect(name) {
		return nil, auth.NamespaceNotFound(name)
	}
	snapshot, err := t.teams.Latest(ctx)
	if err != nil {
		return nil, err
	}
	return respond(snapshot.Namespace(name))
}

func (t teamService) ListNamespaces(ctx context.Context, _ *connect.Request[pb.ListNamespacesRequest]) (*connect.Response[pb.ListNamespacesResponse], error) {
	snapshot, err := t.teams.Latest(ctx)
	if err != nil {
		return nil, err
	}
	out := &pb.ListNamespacesResponse{}
	for _, name := range selectable(apigate.AccessOf(ctx), snapshot) {
		n, err := snapshot.Namespace(name)
		if err != nil {
			return nil, err
		}
		out.Namespaces = append(out.Namespaces, n)
	}
	return connect.NewResponse(out), nil
}

func (t teamService) UpdateNamespace(ctx context.Context, req *connect.Request[pb.UpdateNamespaceRequest]) (*connect.Response[pb.Namespace], error) {
	return respond(t.teams.UpdateNamespace(ctx, req.Msg.GetNamespace(), req.Msg.GetUpdateMask().GetPaths()))
}

func (t teamService) DeleteNamespace(ctx context.Context, req *connect.Request[pb.DeleteNamespaceRequest]) (*connect.Response[pb.DeleteNamespaceResponse], error) {
	return respond(&pb.DeleteNamespaceResponse{}, t.teams.DeleteNamespace(ctx, req.Msg.GetName()))
}

// changeScope returns the scope of the tokens and bindings that a call may remove.
func changeScope(ctx context.Context) auth.Scope {
	access := apigate.AccessOf(ctx)
	return auth.Scope{Namespace: access.Namespace, Cluster: access.Role == auth.Root}
}

// listScope is like changeScope, but lets the root role see all namespaces unless the request specifies one.
func listScope(ctx context.Context) auth.Scope {
	if access := apigate.AccessOf(ctx); access.Role == auth.Root && !access.Explicit {
		return auth.Scope{Cluster: true}
	}
	return changeScope(ctx)
}

func (t teamService) CreateToken(ctx context.Context, req *connect.Request[pb.CreateTokenRequest]) (*connect.Response[pb.Token], error) {
	access := apigate.AccessOf(ctx)
	switch role := auth.Role(req.Msg.GetRole()); {
	case !t.authenticates:
		return nil, errcode.Errorf(errcode.TokenInvalid, "cannot create token: authentication is disabled on this server; start the server with --api-token-file")
	case role.OfCluster() && access.Role != auth.Root:
		return nil, errcode.Errorf(errcode.Denied, "%s has role %s and can only grant the viewer, writer and admin roles", access.Name, access.Role)
	}
	return respond(t.teams.CreateToken(ctx, access.Namespace, access.Name, req.Msg))
}

func (t teamService) ListTokens(ctx context.Context, _ *connect.Request[pb.ListTokensRequest]) (*connect.Response[pb.ListTokensResponse], error) {
	snapshot, err := t.teams.Latest(ctx)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&pb.ListTokensResponse{Tokens: snapshot.Tokens(listScope(ctx))}), nil
}

func (t teamService) RevokeToken(ctx context.Context, req *connect.Request[pb.RevokeTokenRequest]) (*connect.Response[pb.RevokeTokenResponse], error) {
	return respond(&pb.RevokeTokenResponse{}, t.teams.RevokeToken(ctx, changeScope(ctx), req.Msg.GetName()))
}

func (t teamService) CreateBinding(ctx context.Context, req *connect.Request[pb.CreateBindingRequest]) (*connect.Response[pb.Binding], error) {
	if req.Msg.GetBinding() == nil {
		return nil, translate.Missing("binding")
	}
	return respond(t.teams.CreateBinding(ctx, apigate.AccessOf(ctx).Namespace, req.Msg.GetBinding()))
}

func (t teamService) ListBindings(ctx context.Context, _ *connect.Request[pb.ListBindingsRequest]) (*connect.Response[pb.ListBindingsResponse], error) {
	snapshot, err := t.teams.Latest(ctx)
	if err != nil {
		return nil, err
	}
	return connect.NewResponse(&pb.ListBindingsResponse{Bindings: snapshot.Bindings(listScope(ctx))}), nil
}

// DeleteBinding finds a binding in any namespace unless the call names one, because ids are unique.
func (t teamService) DeleteBinding(ctx context.Context, req *connect.Request[pb.DeleteBindingRequest]) (*connect.Response[pb.DeleteBindingResponse], error) {
	return respond(&pb.DeleteBindingResponse{}, t.teams.DeleteBinding(ctx, listScope(ctx), req.Msg.GetId()))
}
