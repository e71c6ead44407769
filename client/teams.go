package client

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "godwit/protos/godwit/v1"
)

// Caller returns the client's name, role and namespace, as seen by the server.
func (c *Client) Caller(ctx context.Context) (*pb.Caller, error) {
	return call[*pb.Caller](ctx, c, operation{name: "identify caller"}, &pb.GetCallerRequest{})
}

// CreateNamespace creates a namespace. If one with the same name exists, the call succeeds if the settings match and
// fails with "namespace.exists" otherwise.
func (c *Client) CreateNamespace(ctx context.Context, n *pb.Namespace) (*pb.Namespace, error) {
	return call[*pb.Namespace](ctx, c, operation{name: "create namespace", id: n.GetName()}, &pb.CreateNamespaceRequest{Namespace: n})
}

// Namespace returns the named namespace. It fails with "namespace.not_found" if the namespace does not exist or the
// client may not use it.
func (c *Client) Namespace(ctx context.Context, name string) (*pb.Namespace, error) {
	return call[*pb.Namespace](ctx, c, operation{name: "get namespace", id: name}, &pb.GetNamespaceRequest{Name: name})
}

// Namespaces returns the namespaces that the client may use, ordered by name.
func (c *Client) Namespaces(ctx context.Context) ([]*pb.Namespace, error) {
	list, err := call[*pb.ListNamespacesResponse](ctx, c, operation{name: "list namespaces"}, &pb.ListNamespacesRequest{})
	return list.GetNamespaces(), err
}

// UpdateNamespace copies the named fields, such as "weight" or "max_running", from n to the stored namespace.
func (c *Client) UpdateNamespace(ctx context.Context, n *pb.Namespace, fields ...string) (*pb.Namespace, error) {
	req := &pb.UpdateNamespaceRequest{Namespace: n, UpdateMask: &fieldmaskpb.FieldMask{Paths: fields}}
	return call[*pb.Namespace](ctx, c, operation{name: "update namespace", id: n.GetName()}, req)
}

// DeleteNamespace removes a namespace along with its tokens and bindings. It does not delete any files. It fails with
// "namespace.in_use" if the namespace still owns any other resources.
func (c *Client) DeleteNamespace(ctx context.Context, name string) error {
	_, err := call[*pb.DeleteNamespaceResponse](ctx, c, operation{name: "delete namespace", id: name}, &pb.DeleteNamespaceRequest{Name: name})
	return err
}

// CreateToken creates a token with the given role. The token belongs to the client's namespace,
// except that tokens with the role "monitor" or "operator" belong to the cluster. With a ttl of 0
// the token does not expire. No other call returns the token's secret.
func (c *Client) CreateToken(ctx context.Context, name, role string, ttl time.Duration) (*pb.Token, error) {
	req := &pb.CreateTokenRequest{Name: name, Role: role}
	if ttl != 0 {
		req.Ttl = durationpb.New(ttl)
	}
	return call[*pb.Token](ctx, c, operation{name: "create token", nonIdempotent: true}, req)
}

// Tokens returns the tokens of the client's namespace. If the client has the role "root" and
// [Config.Namespace] is empty, it returns the tokens of all namespaces.
func (c *Client) Tokens(ctx context.Context) ([]*pb.Token, error) {
	list, err := call[*pb.ListTokensResponse](ctx, c, operation{name: "list tokens"}, &pb.ListTokensRequest{})
	return list.GetTokens(), err
}

// RevokeToken removes the named token. All nodes reject the token within 10 seconds.
func (c *Client) RevokeToken(ctx context.Context, name string) error {
	_, err := call[*pb.RevokeTokenResponse](ctx, c, operation{name: "revoke token"}, &pb.RevokeTokenRequest{Name: name})
	return err
}

// CreateBinding grants a role in the client's namespace to OIDC tokens that match b. It is idempotent.
func (c *Client) CreateBinding(ctx context.Context, b *pb.Binding) (*pb.Binding, error) {
	return call[*pb.Binding](ctx, c, operation{name: "create binding"}, &pb.CreateBindingRequest{Binding: b})
}

// Bindings returns the role bindings in the client's namespace. Like [Client.Tokens], it covers all namespaces for a
// root client with no namespace configured.
func (c *Client) Bindings(ctx context.Context) ([]*pb.Binding, error) {
	list, err := call[*pb.ListBindingsResponse](ctx, c, operation{name: "list bindings"}, &pb.ListBindingsRequest{})
	return list.GetBindings(), err
}

// DeleteBinding removes a binding.
func (c *Client) DeleteBinding(ctx context.Context, id string) error {
	_, err := call[*pb.DeleteBindingResponse](ctx, c, operation{name: "delete binding", id: id}, &pb.DeleteBindingRequest{Id: id})
	return err
}
