package progress

import (
	"cmp"

	pb "godwit/protos/godwit/v1"
)

// Drained reports whether a node has finished draining. The API still reports such a node as DRAINING.
func Drained(n *pb.Node) bool { return n.GetState() == pb.Node_DRAINING && n.GetShards() == 0 }

// NodeReason explains a node's current state.
func NodeReason(n *pb.Node) string {
	switch state := n.GetState(); {
	case state == pb.Node_DEAD:
		return cmp.Or(n.GetCause(), "node stopped responding; check its process and network, or remove it with 'godwit node rm'")
	case state == pb.Node_SUSPECT:
		return cmp.Or(n.GetCause(), "node stopped responding; check its process and network")
	case n.GetCause() != "":
		return n.GetCause()
	case Drained(n):
		return "node is drained and can be stopped; uncordon it to accept jobs again"
	case state == pb.Node_DRAINING:
		return "node is handing off its jobs to drain or shut down"
	case n.GetCordoned():
		return "node is cordoned and accepts no jobs until uncordoned"
	}
	return "node is running and accepts jobs"
}
