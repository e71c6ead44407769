package api

import (
	"context"
	"time"

	"connectrpc.com/connect"

	"godwit/actors"
	"godwit/node/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Cluster is what the API needs of the system that knows the nodes. Its errors
// are those of an [Engine]; a name that no member has is node.not_found.
type Cluster interface {
	// Nodes are all members with what they run, ordered by name.
	Nodes(ctx context.Context) ([]actors.NodeStatus, error)
	// Drain makes a node give away all that it has and waits until that is done.
	// When ctx ends first, only the wait does. It may be called again.
	Drain(ctx context.Context, name string) (actors.NodeStatus, error)
	// Cordon keeps new work from a node. With cordoned false it takes that back,
	// and ends a drain.
	Cordon(ctx context.Context, name string, cordoned bool) (actors.NodeStatus, error)
	// Links are the network links of this node. OpenLink opens one for everybody, on behalf
	// of somebody; link.not_found if this node does not have it.
	Links() []actors.LinkStatus
	OpenLink(ctx context.Context, name string, d time.Duration, by string) (actors.LinkStatus, error)
}

var _ godwitv1connect.ClusterServiceHandler = (*service)(nil)

var nodes = kind[actors.NodeStatus, pb.Node]{checkNodeName, func(n actors.NodeStatus) string { return n.Name }, translate.ToNode}

func (s *service) ListNodes(ctx context.Context, _ *connect.Request[pb.ListNodesRequest]) (*connect.Response[pb.ListNodesResponse], error) {
	members, err := s.cluster.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	out := &pb.ListNodesResponse{Nodes: make([]*pb.Node, len(members))}
	for i, member := range members {
		out.Nodes[i] = translate.ToNode(member)
	}
	return connect.NewResponse(out), nil
}

func (s *service) GetNode(ctx context.Context, req *connect.Request[pb.GetNodeRequest]) (*connect.Response[pb.Node], error) {
	return nodes.call(ctx, req.Msg.GetName(), s.member)
}

// DrainNode answers when a node has given away all that it had. A node that
// stops meanwhile sends the caller to another one, which waits on.
func (s *service) DrainNode(ctx context.Context, req *connect.Request[pb.DrainNodeRequest]) (*connect.Response[pb.Node], error) {
	ctx, cancel := s.untilClosing(ctx)
	defer cancel()
	return nodes.call(ctx, req.Msg.GetName(), s.cluster.Drain)
}

func (s *service) CordonNode(ctx context.Context, req *connect.Request[pb.CordonNodeRequest]) (*connect.Response[pb.Node], error) {
	return nodes.call(ctx, req.Msg.GetName(), s.cordon(true))
}

func (s *service) UncordonNode(ctx context.Context, req *connect.Request[pb.UncordonNodeRequest]) (*connect.Response[pb.Node], error) {
	return nodes.call(ctx, req.Msg.GetName(), s.cordon(false))
}

// checkNodeName is request.CheckID, whose alphabet is the same, in other words.
func checkNodeName(name string) *errcode.Error {
	if request.CheckID(name) == nil {
		return nil
	}
	return &errcode.Error{
		Code: errcode.ID, Field: "name",
		Message: "a node's name is letters, digits, dots, hyphens and underscores, the first a letter or a digit",
	}
}

// member finds one node among all.
func (s *service) member(ctx context.Context, name string) (actors.NodeStatus, error) {
	members, err := s.cluster.Nodes(ctx)
	if err != nil {
		return actors.NodeStatus{}, err
	}
	for _, member := range members {
		if member.Name == name {
			return member, nil
		}
	}
	return actors.NodeStatus{}, &errcode.Error{
		Code: errcode.NodeNotFound, Op: "find node", Subject: name, Message: "there is no node named " + name,
	}
}

func (s *service) cordon(cordoned bool) func(context.Context, string) (actors.NodeStatus, error) {
	return func(ctx context.Context, name string) (actors.NodeStatus, error) {
		return s.cluster.Cordon(ctx, name, cordoned)
	}
}
