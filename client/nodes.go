package client

import (
	"context"

	pb "godwit/protos/godwit/v1"
)

// Nodes returns the cluster's members, as seen by the server that handles the call, ordered by name.
func (c *Client) Nodes(ctx context.Context) ([]*pb.Node, error) {
	res, err := c.AllNodes(ctx)
	return res.GetNodes(), err
}

// AllNodes is like [Client.Nodes], but also returns dead nodes that were dropped from the cluster.
func (c *Client) AllNodes(ctx context.Context) (*pb.ListNodesResponse, error) {
	return call[*pb.ListNodesResponse](ctx, c, operation{name: "list nodes"}, &pb.ListNodesRequest{})
}

// DeleteNode removes a dead node from the node list. It fails for a running node, and is idempotent.
func (c *Client) DeleteNode(ctx context.Context, name string) error {
	_, err := call[*pb.DeleteNodeResponse](ctx, c, operation{name: "delete node", id: name}, &pb.DeleteNodeRequest{Name: name})
	return err
}

// Node returns the named cluster member. It fails with "node.not_found" if there is no such node.
func (c *Client) Node(ctx context.Context, name string) (*pb.Node, error) {
	return call[*pb.Node](ctx, c, operation{name: "get node", id: name}, &pb.GetNodeRequest{Name: name})
}

// Drain moves all of a node's jobs to other nodes, and returns when none are left. Use ctx to limit the wait; the drain
// itself continues until [Client.Uncordon]. If the server becomes unreachable, the call is retried on another server
// and waits for the same drain.
func (c *Client) Drain(ctx context.Context, name string) (*pb.Node, error) {
	op := operation{name: "drain node", id: name, noTimeout: true}
	return call[*pb.Node](ctx, c, op, &pb.DrainNodeRequest{Name: name})
}

// Cordon stops a node from receiving new jobs, and moves its jobs to other nodes if any can take them. Unlike
// [Client.Drain], it does not wait. It is idempotent.
func (c *Client) Cordon(ctx context.Context, name string) (*pb.Node, error) {
	return call[*pb.Node](ctx, c, operation{name: "cordon node", id: name}, &pb.CordonNodeRequest{Name: name})
}

// Uncordon undoes [Client.Cordon] and [Client.Drain]. It is idempotent.
func (c *Client) Uncordon(ctx context.Context, name string) (*pb.Node, error) {
	return call[*pb.Node](ctx, c, operation{name: "uncordon node", id: name}, &pb.UncordonNodeRequest{Name: name})
}

// Hosts returns the servers and buckets that the cluster uses, with their limits, ordered by name.
func (c *Client) Hosts(ctx context.Context) ([]*pb.Host, error) {
	res, err := call[*pb.ListHostsResponse](ctx, c, operation{name: "list hosts"}, &pb.ListHostsRequest{})
	return res.GetHosts(), err
}
