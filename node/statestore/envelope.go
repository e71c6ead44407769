package statestore

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/syncs/pages"
)

// Record kinds. For sharded records, the value is the name of the subfolder within the shard. Cluster and node records
// are not sharded.
const (
	kindTransfer   = "t"
	kindCompletion = "g"
	kindGroup      = "q"
	kindTask       = "k"
	kindSync       = "s"
	kindBatch      = "b"
	kindCluster    = "cluster"
	kindLease      = "node"
	kindProbe      = "probe"
	kindMember     = "member"
	kindLink       = "link"
	kindWarm       = "warm"
	kindRemote     = "remote"
	kindTeams      = "teams"
	kindUnknown    = "unknown"
)

// shardsPrefix is the key prefix for records in shards, and probePrefix is the key prefix for probes.
//
// An export omits probes, the owner table, summaries of finished records and mirror pages, because nodes recreate them.
const (
	shardsPrefix = "shards/"
	probePrefix  = "probe/"
)

// keyInfo is a record's kind and id, as parsed from its key.
type keyInfo struct {
	kind, id string
	// folder is the shard's folder.
	folder string
}

func parseKey(key string) keyInfo {
	switch {
	case key == record.ClusterKey:
		return keyInfo{kind: kindCluster}
	case key == record.TeamsKey:
		return keyInfo{kind: kindTeams}
	case strings.HasPrefix(key, actors.LeasePrefix):
		return keyInfo{kind: kindLease, id: strings.TrimPrefix(key, actors.LeasePrefix)}
	case key == actors.OwnersKey, strings.HasPrefix(key, record.EndedPrefix), strings.HasPrefix(key, probePrefix), strings.HasPrefix(key, pages.Root):
		return keyInfo{kind: kindProbe}
	case strings.HasPrefix(key, record.MemberPrefix):
		return keyInfo{kind: kindMember}
	case strings.HasPrefix(key, record.LinkPrefix):
		return keyInfo{kind: kindLink}
	case strings.HasPrefix(key, record.WarmPrefix):
		return keyInfo{kind: kindWarm}
	case strings.HasPrefix(key, record.RemotePrefix):
		return keyInfo{kind: kindRemote, id: strings.TrimPrefix(key, record.RemotePrefix)}
	}
	parts := strings.Split(key, "/")
	if len(parts) != 4 || parts[0]+"/" != shardsPrefix {
		return keyInfo{kind: kindUnknown}
	}
	switch parts[2] {
	case kindTransfer, kindCompletion, kindGroup, kindTask, kindSync, kindBatch:
		return keyInfo{kind: parts[2], id: parts[3], folder: parts[0] + "/" + parts[1] + "/"}
	}
	return keyInfo{kind: kindUnknown}
}

// fault describes an invalid record. newer is set if the only problem is that a newer version of godwit wrote the
// record.
type fault struct {
	why   string
	newer bool
}

// Error implements error.
func (f *fault) Error() string { return f.why }

// Is reports whether the fault is [record.ErrLaterFormat].
func (f *fault) Is(target error) bool { return f.newer && target == record.ErrLaterFormat }

// openEnvelope decodes and checks the envelope of a record.
func openEnvelope(body []byte) (*recordpb.Envelope, *fault) {
	env, err := record.OpenEnvelope(body)
	if err != nil {
		return nil, &fault{why: err.Error(), newer: env.GetFormat() > record.NewestFormat}
	}
	return env, nil
}

// checkStored decodes a record and returns any fault in its envelope, body or key. The message is nil for kinds that
// are not decoded here.
func checkStored(key string, body []byte) (proto.Message, *fault) {
	if !storage.ValidKey(key) || len(body) > storage.MaxRecordSize {
		return nil, &fault{why: "invalid record key or size"}
	}
	info := parseKey(key)
	switch info.kind {
	case kindCluster:
		m := &recordpb.Cluster{}
		if proto.Unmarshal(body, m) != nil || m.GetId() == "" {
			return nil, &fault{why: "cannot decode record"}
		}
		return m, nil
	case kindLease:
		m := &recordpb.Lease{}
		if proto.Unmarshal(body, m) != nil || m.GetNode() != info.id {
			return nil, &fault{why: "record is corrupt or belongs to another node"}
		}
		return m, nil
	case kindRemote:
		m := &recordpb.Remote{}
		if proto.Unmarshal(body, m) != nil || m.GetAccount().GetRemote() != info.id {
			return nil, &fault{why: "record is corrupt or belongs to another remote"}
		}
		return m, nil
	case kindTeams:
		m, err := record.DecodeTeams(body)
		if err != nil {
			return nil, &fault{why: "cannot decode record"}
		}
		return m, nil
	case kindProbe, kindMember, kindLink, kindWarm, kindUnknown:
		return nil, nil
	}
	env, wrong := openEnvelope(body)
	if wrong != nil {
		return nil, wrong
	}
	return checkBody(info, env.GetBody())
}

type identified interface {
	proto.Message
	GetId() string
}

// checkBody decodes the message of a shard's record.
func checkBody(info keyInfo, body []byte) (proto.Message, *fault) {
	m := record.NewBody(record.Kind(info.kind))
	id := func() string { return m.(identified).GetId() }
	switch info.kind {
	case kindBatch:
		id = func() string { return info.id }
	case kindGroup:
		id = m.(*recordpb.Group).GetName
	}
	switch {
	case proto.Unmarshal(body, m) != nil:
		return nil, &fault{why: "cannot decode record body"}
	case id() != info.id:
		return nil, &fault{why: fmt.Sprintf("record belongs to %q", id())}
	case info.folder != record.FolderOf(info.id):
		return nil, &fault{why: "record is in the wrong folder; nodes look for it in " + record.FolderOf(info.id)}
	}
	return m, nil
}
