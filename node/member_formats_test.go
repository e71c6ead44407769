package node

import (
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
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
	n.cfg.Logger = testLogger(t)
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

func TestHelloOfAnEarlierVersion(t *testing.T) {
	for _, tt := range []struct {
		cluster, sender uint32
		refused         bool
	}{
		{0, record.OldestFormat, false},
		{record.FormatSyncs, record.OldestFormat, true},
		{record.FormatSyncs, record.FormatSyncs, false},
		{record.NewestFormat, record.FormatSyncs, true},
	} {
		m := &member{node: nodeOfFormat(t, tt.cluster), formats: map[string]uint32{"life": tt.sender}}
		body, _ := proto.Marshal(&clusterpb.Hello{Roots: []string{"/files"}, Marker: markerPrefix + "life"})
		if refusal := m.refuseOutdated(t.Context(), "n2", body); (refusal != nil) != tt.refused {
			t.Errorf("%+v: %v", tt, refusal)
		}
	}
}
