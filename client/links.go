package client

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "godwit/protos/godwit/v1"
)

// Links returns the network links of the responding server, ordered by name.
func (c *Client) Links(ctx context.Context) ([]*pb.Link, error) {
	res, err := call[*pb.ListLinksResponse](ctx, c, operation{name: "list links"}, &pb.ListLinksRequest{})
	return res.GetLinks(), err
}

// OpenLink lets all transfers use a network link for the duration d, regardless of the link's
// schedule and of the transfers' cost policies. A duration of 0 ends such a period early. The
// argument by is recorded as the name of the requester.
func (c *Client) OpenLink(ctx context.Context, name string, d time.Duration, by string) (*pb.Link, error) {
	req := &pb.OpenLinkRequest{Name: name, Duration: durationpb.New(d), By: by}
	return call[*pb.Link](ctx, c, operation{name: "open link", id: name}, req)
}
