package node

import (
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/node/nodetest"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

// nodeOfFormat returns enough of a node to check formats, in a cluster with the given one.
func nodeOfFormat(t *testing.T, format uint32) *Node {
	store := storagetest.NewMemory()
	body, _ := proto.Marshal(&recordpb.Cluster{Format: format})
	if _, err := store.Create(t.Context(), record.ClusterKey, body); err != nil {
		t.Fatal(err)
	}
	n := &Node{formats: record.NewFormats(store, func() {})}
	n.cfg.Logger = nodetest.Logger(t)
	return n
}

func TestNodeRefusesNewerRecords(t *testing.T) {
	if err := nodeOfFormat(t, record.NewestFormat).checkFormat(t.Context()); err != nil {
		t.Error(err)
	}
	err := nodeOfFormat(t, record.NewestFormat+1).checkFormat(t.Context())
	if !errors.Is(err, &errcode.Error{Code: errcode.NodeOutdated}) || !strings.Contains(err.Error(), "upgrade this node") {
		t.Errorf("with newer records: %v", err)
	}
}

func TestNodesBeforeTheLastReleaseAreRefused(t *testing.T) {
	m := &member{node: nodeOfFormat(t, 0)}
	for format, want := range map[uint32]bool{0: true, record.LastReleaseFormat - 1: true, record.LastReleaseFormat: false} {
		body, _ := proto.Marshal(&clusterpb.Hello{Roots: []string{"/files"}, Format: format})
		if refusal := m.refuseOutdated(t.Context(), "n2", body); (refusal != nil) != want {
			t.Errorf("a starting node of format %d got the refusal %v, want one: %t", format, refusal, want)
		}
		if err := checkRelease(actors.Member{Name: "n2", Format: format}); errcode.Has(err, errcode.NodeOutdated) != want {
			t.Errorf("joining a node of format %d returned %v, want a refusal: %t", format, err, want)
		}
	}
}

func TestOutdatedVersionWithTheLastFormatIsRefused(t *testing.T) {
	for version, want := range map[string]bool{"0.8.0": true, "0.9.0+devel": true, "0.10.0": false, "0.10.8": false, "embedded": false} {
		err := checkRelease(actors.Member{Name: "n2", Format: record.LastReleaseFormat, Version: version})
		if errcode.Has(err, errcode.NodeOutdated) != want {
			t.Errorf("joining a node of version %s returned %v, want a refusal: %t", version, err, want)
		}
	}
}

func TestOnlyAnAdmittedNodeTakesShardsFromOutdatedNodes(t *testing.T) {
	for admitted, want := range map[bool]uint32{false: 0, true: record.LastReleaseFormat} {
		m := &member{node: nodeOfFormat(t, 0), admitted: admitted}
		if got := m.clusterFormat(); got != want {
			t.Errorf("admitted: %t: the node asks for format %d, want %d", admitted, got, want)
		}
	}
}
