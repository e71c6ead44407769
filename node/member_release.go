package node

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/actors/record/upgrade"
	"godwit/cluster"
	"godwit/cluster/placement"
	"godwit/transfer/errcode"
)

// A cluster is upgraded one node at a time, so its members may run two consecutive releases; see [record.NewestFormat].

// newOptions lists the request fields that were added since [record.LastRelease], and that its nodes must not ignore,
// such as "godwit.v1.Sync.stable_for". They are refused while such a node is a member. Each release empties the list.
var newOptions = []protoreflect.FullName{"godwit.v1.Transfer.stable_for"}

// checkOptions returns an error if a request has an option that some member would ignore.
func (n *Node) checkOptions(request proto.Message) error {
	if len(newOptions) == 0 {
		return nil
	}
	return refuseOptions(request, newOptions, n.member.others())
}

func refuseOptions(request proto.Message, options []protoreflect.FullName, members []actors.Member) error {
	i := slices.IndexFunc(members, func(m actors.Member) bool { return m.Format < record.NewestFormat })
	if i < 0 {
		return nil
	}
	return protorange.Range(request.ProtoReflect(), func(path protopath.Values) error {
		field := path.Index(-1).Step.FieldDescriptor()
		if field == nil || !slices.Contains(options, field.FullName()) {
			return nil
		}
		return errcode.Errorf(errcode.NodeOutdated, "node %s runs version %s, which does not support the option %s: upgrade all nodes first",
			members[i].Name, members[i].Version, field.Name())
	})
}

// checkRelease returns an error if a member is too old for this node to join it.
func checkRelease(other actors.Member) error {
	if upgrade.MemberFormat(other.Format, other.Version) >= record.Format {
		return nil
	}
	return errcode.Errorf(errcode.NodeOutdated,
		"node %s runs incompatible version %s: upgrade all nodes to %s first, or stop all nodes before upgrading",
		other.Name, other.Version, record.LastRelease)
}

// markOutdated returns a copy of t in which the members that are too old for the cluster are marked, so that they get no
// shards.
func markOutdated(t cluster.Topology) cluster.Topology {
	t.Members = slices.Clone(t.Members)
	for i, m := range t.Members {
		t.Members[i].Format = upgrade.MemberFormat(m.Format, m.Version)
	}
	return placement.MarkOutdated(t)
}

// clusterFormat returns the record format that this node requires all members to support. A node requires none until it
// is admitted, so that a node that fails to join does not disturb the cluster. The caller must hold m.mu.
func (m *member) clusterFormat() uint32 {
	if !m.admitted {
		return 0
	}
	return record.Format
}
