package api

import (
	"cmp"
	"context"
	"slices"
	"time"
	"unicode/utf8"

	"godwit/actors"
	"godwit/internal/caller"
	"godwit/node/api/apigate"
	"godwit/node/api/auth"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/request"
)

// Cluster is the API's interface for managing nodes. Its errors are like those of [Engine]; an unknown node name
// returns node.not_found.
type Cluster interface {
	// Nodes returns the status and load of all members, sorted by name, followed by the former members.
	Nodes(ctx context.Context) ([]actors.NodeStatus, error)
	// Drain makes a node hand off all its jobs, and waits until it finishes. If ctx is done first, Drain returns but
	// the drain continues. Drain may be called again.
	Drain(ctx context.Context, name string) (actors.NodeStatus, error)
	// Cordon stops new jobs from being assigned to a node. If cordoned is false, it lifts the cordon and cancels any
	// drain.
	Cordon(ctx context.Context, name string, cordoned bool) (actors.NodeStatus, error)
	// RemoveNode removes a dead node from the result of Nodes.
	RemoveNode(ctx context.Context, name string) error
	// Hosts returns the servers and buckets that the cluster uses, ordered by name.
	Hosts(ctx context.Context) ([]hostlimit.Status, error)
	// Links returns this node's network links. OpenLink opens the named link to all users for duration d; by names the
	// requesting user. It fails with link.not_found if the node has no such link.
	Links() []actors.LinkStatus
	OpenLink(ctx context.Context, name string, d time.Duration, by string) (actors.LinkStatus, error)
}

var _ godwitv1connect.ClusterServiceHandler = (*service)(nil)

var nodes = kind[actors.NodeStatus, pb.Node]{checkNodeName, func(n actors.NodeStatus) string { return n.Name }, translate.ToNode}

func (s *service) ListNodes(ctx context.Context, _ *pb.ListNodesRequest) (*pb.ListNodesResponse, error) {
	members, err := s.members(ctx)
	if err != nil {
		return nil, err
	}
	out := &pb.ListNodesResponse{}
	for _, member := range members {
		if member.Former {
			out.DeadNodes = append(out.DeadNodes, translate.ToNode(member))
		} else {
			out.Nodes = append(out.Nodes, translate.ToNode(member))
		}
	}
	return out, nil
}

func (s *service) GetNode(ctx context.Context, req *pb.GetNodeRequest) (*pb.Node, error) {
	return nodes.call(ctx, req.GetName(), s.member)
}

// DrainNode responds once a node has handed off all its jobs. If the serving node stops in the meantime, the caller is
// told to retry on another node, which continues waiting.
func (s *service) DrainNode(ctx context.Context, req *pb.DrainNodeRequest) (*pb.Node, error) {
	ctx, cancel := s.untilClosing(ctx)
	defer cancel()
	return nodes.call(ctx, req.GetName(), s.Cluster.Drain)
}

func (s *service) CordonNode(ctx context.Context, req *pb.CordonNodeRequest) (*pb.Node, error) {
	return nodes.call(ctx, req.GetName(), s.cordon(true))
}

func (s *service) UncordonNode(ctx context.Context, req *pb.UncordonNodeRequest) (*pb.Node, error) {
	return nodes.call(ctx, req.GetName(), s.cordon(false))
}

func (s *service) DeleteNode(ctx context.Context, req *pb.DeleteNodeRequest) (*pb.DeleteNodeResponse, error) {
	return &pb.DeleteNodeResponse{}, nodes.remove(ctx, req.GetName(), s.Cluster.RemoveNode)
}

func (s *service) ListHosts(ctx context.Context, _ *pb.ListHostsRequest) (*pb.ListHostsResponse, error) {
	hosts, err := s.Cluster.Hosts(ctx)
	if err != nil {
		return nil, err
	}
	out := &pb.ListHostsResponse{}
	for _, host := range hosts {
		out.Hosts = append(out.Hosts, translate.ToHost(host))
	}
	return out, nil
}

// checkNodeName is request.CheckID with a different message. Node names have the same alphabet as
// ids.
func checkNodeName(name string) *errcode.Error {
	if request.CheckID(name) == nil {
		return nil
	}
	return errcode.FieldErrorf(errcode.ID, "name",
		"node name must contain only letters, digits, dots, hyphens and underscores and start with a letter or digit")
}

// members returns all nodes. Callers with the monitor role may see the nodes, but not the ids of their jobs.
func (s *service) members(ctx context.Context) ([]actors.NodeStatus, error) {
	members, err := s.Cluster.Nodes(ctx)
	if apigate.AccessOf(ctx).CheckAllNamespaces() != nil {
		members = slices.Clone(members)
		for i := range members {
			members[i].Finishing = nil
		}
	}
	return members, err
}

// member returns the node with the given name.
func (s *service) member(ctx context.Context, name string) (actors.NodeStatus, error) {
	members, err := s.members(ctx)
	if err != nil {
		return actors.NodeStatus{}, err
	}
	for _, member := range members {
		if member.Name == name && !member.Former {
			return member, nil
		}
	}
	return actors.NodeStatus{}, &errcode.Error{
		Code:    errcode.NodeNotFound,
		Op:      "find node",
		Subject: name,
		Message: "no such node: " + name,
	}
}

func (s *service) cordon(cordoned bool) func(context.Context, string) (actors.NodeStatus, error) {
	return func(ctx context.Context, name string) (actors.NodeStatus, error) {
		return s.Cluster.Cordon(ctx, name, cordoned)
	}
}

// longestOpening is the maximum duration for which OpenLink can override a network link's restrictions.
const longestOpening = 31 * 24 * time.Hour

func (s *service) ListLinks(context.Context, *pb.ListLinksRequest) (*pb.ListLinksResponse, error) {
	out := &pb.ListLinksResponse{}
	for _, l := range s.Cluster.Links() {
		out.Links = append(out.Links, translate.ToLink(l))
	}
	return out, nil
}

func (s *service) OpenLink(ctx context.Context, req *pb.OpenLinkRequest) (*pb.Link, error) {
	d := req.GetDuration().AsDuration()
	by := req.GetBy()
	switch {
	case d < 0 || d > longestOpening:
		return nil, &errcode.Error{Code: errcode.Duration, Field: "duration", Message: "cannot open a network link for more than 31 days"}
	case len(by) > maxReason || !utf8.ValidString(by):
		return nil, errcode.FieldErrorf(errcode.TooLarge, "by", "requester name must be at most 1024 bytes")
	}
	if name := caller.Name(ctx); name != "" && by != "" {
		by = name + " (" + by + ")"
	}
	by = cmp.Or(by, caller.Name(ctx), auth.Anonymous)
	opened, err := s.Cluster.OpenLink(ctx, req.GetName(), d, by)
	if err != nil {
		return nil, err
	}
	return translate.ToLink(opened), nil
}
