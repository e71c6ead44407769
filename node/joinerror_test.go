package node

import (
	"errors"
	"testing"

	"godwit/cluster"
	"godwit/node/config"
	"godwit/node/nodetest"
)

func TestJoinErrorsNameTheSetting(t *testing.T) {
	for key, err := range map[string]error{
		"name":            &cluster.NameTakenError{Name: "n1", Addr: "10.0.0.1:7482"},
		"state-store":     &cluster.ForeignError{Node: "n2", Field: cluster.FieldClusterID, Theirs: "a", Ours: "b"},
		"join":            &cluster.ForeignError{Node: "n2", Field: cluster.FieldProtocol, Theirs: "1", Ours: "2"},
		"gossip-key-file": &cluster.KeyMismatchError{Seed: "10.0.0.1:7482", Err: errors.New("no")},
		"gossip-addr":     &cluster.ListenError{Err: errors.New("address already in use")},
	} {
		nodetest.WantConfigError(t, joinError(err), key)
	}
	if e, ok := errors.AsType[*config.Error](joinError(errors.New("another"))); ok {
		t.Errorf("joinError of an unrelated error is the configuration error %v, want none", e)
	}
}
