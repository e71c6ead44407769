package api

import (
	"context"
	"slices"

	"godwit/actors/record"
	"godwit/node/api/apigate"
	"godwit/node/api/auth"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

var _ godwitv1connect.TeamServiceHandler = (*service)(nil)

func (s *service) GetCaller(ctx context.Context, _ *pb.GetCallerRequest) (*pb.Caller, error) {
	snapshot, err := s.Teams.Current(ctx)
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
	if s.ClusterID != nil {
		m.ClusterId = s.ClusterID()
	}
	if slices.Contains(m.GetMethods(), "PlaceService/ListEntries") {
		m.Roots = s.Roots(access.Namespace)
	}
	return m, nil
}

func selectable(access apigate.Access, snapshot *auth.Snapshot) []string {
	return slices.DeleteFunc(snapshot.Names(), func(name string) bool { return !access.MaySelect(name) })
}

func (s *service) CreateNamespace(ctx context.Context, req *pb.CreateNamespaceRequest) (*pb.Namespace, error) {
	return s.Teams.CreateNamespace(ctx, req.GetNamespace())
}

func (s *service) GetNamespace(ctx context.Context, req *pb.GetNamespaceRequest) (*pb.Namespace, error) {
	name := req.GetName()
	if e := namespace.CheckName(name); e != nil {
		return nil, e
	}
	if !apigate.AccessOf(ctx).MaySelect(name) {
		return nil, auth.NamespaceNotFound(name)
	}
	snapshot, err := s.Teams.Latest(ctx)
	if err != nil {
		return nil, err
	}
	return snapshot.Namespace(name)
}

func (s *service) ListNamespaces(ctx context.Context, _ *pb.ListNamespacesRequest) (*pb.ListNamespacesResponse, error) {
	snapshot, err := s.Teams.Latest(ctx)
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
	return out, nil
}

func (s *service) UpdateNamespace(ctx context.Context, req *pb.UpdateNamespaceRequest) (*pb.Namespace, error) {
	return s.Teams.UpdateNamespace(ctx, req.GetNamespace(), req.GetUpdateMask().GetPaths())
}

func (s *service) DeleteNamespace(ctx context.Context, req *pb.DeleteNamespaceRequest) (*pb.DeleteNamespaceResponse, error) {
	return &pb.DeleteNamespaceResponse{}, s.Teams.DeleteNamespace(ctx, req.GetName())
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

func (s *service) CreateToken(ctx context.Context, req *pb.CreateTokenRequest) (*pb.Token, error) {
	access := apigate.AccessOf(ctx)
	switch role := auth.Role(req.GetRole()); {
	case s.Tokens == nil:
		return nil, errcode.Errorf(errcode.TokenInvalid, "cannot create token: authentication is disabled on this server; start the server with --api-token-file")
	case role.OfCluster() && access.Role != auth.Root:
		return nil, errcode.Errorf(errcode.Denied, "%s has role %s and can only grant the viewer, writer and admin roles", access.Name, access.Role)
	}
	return s.Teams.CreateToken(ctx, access.Namespace, access.Name, req)
}

func (s *service) ListTokens(ctx context.Context, _ *pb.ListTokensRequest) (*pb.ListTokensResponse, error) {
	snapshot, err := s.Teams.Latest(ctx)
	if err != nil {
		return nil, err
	}
	return &pb.ListTokensResponse{Tokens: snapshot.Tokens(listScope(ctx))}, nil
}

func (s *service) RevokeToken(ctx context.Context, req *pb.RevokeTokenRequest) (*pb.RevokeTokenResponse, error) {
	return &pb.RevokeTokenResponse{}, s.Teams.RevokeToken(ctx, changeScope(ctx), req.GetName())
}

func (s *service) CreateBinding(ctx context.Context, req *pb.CreateBindingRequest) (*pb.Binding, error) {
	if req.GetBinding() == nil {
		return nil, translate.Missing("binding")
	}
	return s.Teams.CreateBinding(ctx, apigate.AccessOf(ctx).Namespace, req.GetBinding())
}

func (s *service) ListBindings(ctx context.Context, _ *pb.ListBindingsRequest) (*pb.ListBindingsResponse, error) {
	snapshot, err := s.Teams.Latest(ctx)
	if err != nil {
		return nil, err
	}
	return &pb.ListBindingsResponse{Bindings: snapshot.Bindings(listScope(ctx))}, nil
}

// DeleteBinding finds a binding in any namespace unless the call names one, because ids are unique.
func (s *service) DeleteBinding(ctx context.Context, req *pb.DeleteBindingRequest) (*pb.DeleteBindingResponse, error) {
	return &pb.DeleteBindingResponse{}, s.Teams.DeleteBinding(ctx, listScope(ctx), req.GetId())
}
