package node

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster"
	"godwit/cluster/placement"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func TestOnlyAdjacentReleasesShareACluster(t *testing.T) {
	self := actors.Member{Name: "n1", State: cluster.StateAlive, Format: record.NewestFormat, ClusterFormat: record.Format}
	for _, tc := range []struct {
		format  uint32
		version string
		refused bool
	}{
		{0, "0.3.0", true},
		{13, "0.7.0", true},
		{14, "0.9.0", true},
		{record.Format, record.LastRelease, false},
		{record.NewestFormat, "embedded", false},
		{record.NewestFormat + 1, "99.0.0", false},
	} {
		other := actors.Member{Name: "n2", State: cluster.StateAlive, Format: tc.format, Version: tc.version}
		if err := checkRelease(other); errcode.Has(err, errcode.NodeOutdated) != tc.refused {
			t.Errorf("joining a node of version %s returned %v, want a refusal: %t", tc.version, err, tc.refused)
		}
		marked := markOutdated(cluster.Topology{Members: []actors.Member{self, other}}).Members
		if marked[0].Impairment != "" || (marked[1].Impairment == placement.Outdated) != tc.refused {
			t.Errorf("with a member of version %s, the members are %+v, want it outdated: %t", tc.version, marked, tc.refused)
		}
	}
}

func TestOnlyAnAdmittedNodeTakesShardsFromOutdatedNodes(t *testing.T) {
	for admitted, want := range map[bool]uint32{false: 0, true: record.Format} {
		m := &member{admitted: admitted}
		if got := m.clusterFormat(); got != want {
			t.Errorf("admitted: %t: the node asks for format %d, want %d", admitted, got, want)
		}
	}
}

func TestNewOptionsAreRefusedBesideAnOlderMember(t *testing.T) {
	options := []protoreflect.FullName{"godwit.v1.Transfer.no_metadata"}
	current := actors.Member{Name: "n2", Format: record.NewestFormat}
	older := actors.Member{Name: "n3", Format: record.Format, Version: record.LastRelease}
	for name, tc := range map[string]struct {
		template *pb.Transfer
		members  []actors.Member
		refused  bool
	}{
		"new option":          {&pb.Transfer{NoMetadata: true}, []actors.Member{current, older}, true},
		"known option":        {&pb.Transfer{Labels: map[string]string{"a": "b"}}, []actors.Member{current, older}, false},
		"after the upgrade":   {&pb.Transfer{NoMetadata: true}, []actors.Member{current}, false},
		"without other nodes": {&pb.Transfer{NoMetadata: true}, nil, false},
	} {
		err := refuseOptions(&pb.CreateSyncRequest{Sync: &pb.Sync{Template: tc.template}}, options, tc.members)
		if errcode.Has(err, errcode.NodeOutdated) != tc.refused {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, tc.refused)
		} else if tc.refused && (!strings.Contains(err.Error(), "n3") || !strings.Contains(err.Error(), "no_metadata")) {
			t.Errorf("%s: %q does not name the node and the option", name, err)
		}
	}
}

func TestNewOptionsExist(t *testing.T) {
	for _, name := range newOptions {
		if _, err := protoregistry.GlobalFiles.FindDescriptorByName(name); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
