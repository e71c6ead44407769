package progress

import (
	"cmp"

	pb "godwit/protos/godwit/v1"
)

// Drained reports whether the drain of a node has finished. The API still calls such a node DRAINING.
func Drained(n *pb.Node) bool { return n.GetState() == pb.Node_DRAINING && n.GetShards() == 0 }

// NodeReason returns why a node is in its state.
func NodeReason(n *pb.Node) string {
	switch state := n.GetState(); {
	case state == pb.Node_DEAD, state == pb.Node_SUSPECT:
		return cmp.Or(n.GetCause(), "it stopped responding; check its process and network")
	case n.GetCause() != "":
		return n.GetCause()
	case Drained(n):
		return "it was drained, and can be stopped; it takes no jobs until it is uncordoned"
	case state == pb.Node_DRAINING:
		return "it is handing over its jobs for a drain or a shutdown"
	case n.GetCordoned():
		return "it was cordoned, and takes no jobs until it is uncordoned"
	case n.GetEpoch() > 1:
		return "it restarted, reconnected or was uncordoned"
	}
	return "it started, reconnected or was uncordoned"
}
