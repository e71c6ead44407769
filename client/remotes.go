package client

import (
	"context"
	"iter"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "godwit/protos/godwit/v1"
)

// CreateRemote creates a remote, so that transfers can name their source or destination as
// NAME:PATH. It is idempotent by name, and fails with "remote.exists" if the remote has other
// settings. No response ever contains the secret.
func (c *Client) CreateRemote(ctx context.Context, r *pb.Remote) (*pb.Remote, error) {
	return call[*pb.Remote](ctx, c, operation{name: "create remote", id: r.GetName()}, &pb.CreateRemoteRequest{Remote: r})
}

// Remote returns the named remote. An unknown name fails with "remote.not_found".
func (c *Client) Remote(ctx context.Context, name string) (*pb.Remote, error) {
	return call[*pb.Remote](ctx, c, operation{name: "get remote", id: name}, &pb.GetRemoteRequest{Name: name})
}

// Remotes yields all remotes, ordered by name. An error ends the sequence.
func (c *Client) Remotes(ctx context.Context) iter.Seq2[*pb.Remote, error] {
	return pages("", func(token string) ([]*pb.Remote, string, error) {
		page, err := call[*pb.ListRemotesResponse](ctx, c, operation{name: "list remotes"}, &pb.ListRemotesRequest{PageSize: pageSize, PageToken: token})
		return page.GetRemotes(), page.GetNextPageToken(), err
	})
}

// UpdateRemote sets the named fields of a remote, such as "secret" or "s3.region", to those of r.
// Running transfers use the new values within a few seconds.
func (c *Client) UpdateRemote(ctx context.Context, r *pb.Remote, fields ...string) (*pb.Remote, error) {
	req := &pb.UpdateRemoteRequest{Remote: r, UpdateMask: &fieldmaskpb.FieldMask{Paths: fields}}
	return call[*pb.Remote](ctx, c, operation{name: "update remote", id: r.GetName()}, req)
}

// DeleteRemote removes a remote, but none of its files. Without force it fails with "remote.in_use"
// while unfinished transfers use the remote.
func (c *Client) DeleteRemote(ctx context.Context, name string, force bool) error {
	_, err := call[*pb.DeleteRemoteResponse](ctx, c, operation{name: "delete remote", id: name}, &pb.DeleteRemoteRequest{Name: name, Force: force})
	return err
}
