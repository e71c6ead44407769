package client

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
)

// Links returns the network links configured on the server that handles the call, ordered by name.
func (c *Client) Links(ctx context.Context) ([]*pb.Link, error) {
	res, err := call[*pb.ListLinksResponse](ctx, c, operation{name: "list links"}, &pb.ListLinksRequest{})
	return res.GetLinks(), err
}

// OpenLink allows all transfers to use a network link for the duration d, overriding the link's schedule and the
// transfers' cost policies. A duration of 0 cancels an earlier override. by identifies the requester.
func (c *Client) OpenLink(ctx context.Context, name string, d time.Duration, by string) (*pb.Link, error) {
	req := &pb.OpenLinkRequest{Name: name, Duration: durationpb.New(d), By: by}
	return call[*pb.Link](ctx, c, operation{name: "open link", id: name}, req)
}
