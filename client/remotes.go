package client

import (
	"context"
	"iter"

	"google.golang.org/protobuf/types/known/fieldmaskpb"

	pb "godwit/protos/godwit/v1"
)

// CreateRemote creates a remote, which lets transfers specify their source or destination as NAME:PATH. If a remote
// with the same name exists, the call succeeds if the settings match and fails with "remote.exists" otherwise. The
// secret is never included in responses.
func (c *Client) CreateRemote(ctx context.Context, r *pb.Remote) (*pb.Remote, error) {
	return call[*pb.Remote](ctx, c, operation{name: "create remote", id: r.GetName()}, &pb.CreateRemoteRequest{Remote: r})
}

// Remote returns the named remote. It fails with "remote.not_found" if there is no such remote.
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

// UpdateRemote copies the named fields, such as "secret" or "s3.region", from r to the stored remote. Running transfers
// pick up the new values within a few seconds.
func (c *Client) UpdateRemote(ctx context.Context, r *pb.Remote, fields ...string) (*pb.Remote, error) {
	req := &pb.UpdateRemoteRequest{Remote: r, UpdateMask: &fieldmaskpb.FieldMask{Paths: fields}}
	return call[*pb.Remote](ctx, c, operation{name: "update remote", id: r.GetName()}, req)
}

// DeleteRemote removes a remote without deleting any of its files. Unless force is true, it fails with "remote.in_use"
// if unfinished transfers use the remote.
func (c *Client) DeleteRemote(ctx context.Context, name string, force bool) error {
	_, err := call[*pb.DeleteRemoteResponse](ctx, c, operation{name: "delete remote", id: name}, &pb.DeleteRemoteRequest{Name: name, Force: force})
	return err
}
