package shardactor

import "testing"

func TestShardStaysWhileARecordIsCreated(t *testing.T) {
	row := &transferRow{writing: true}
	s := &shard{transfers: map[string]*transferRow{"a": row}}
	if s.mayMove(&MayMove{}) {
		t.Error("the shard may move during the write")
	}
	row.writing = false
	if !s.mayMove(&MayMove{}) {
		t.Error("the shard may not move after the write")
	}
}
