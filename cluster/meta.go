package cluster

import (
	"fmt"
	"math"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	clusterv1 "godwit/protos/godwit/cluster/v1"
)

// maxMeta is the maximum size of node metadata in bytes. memberlist panics if it is exceeded.
const maxMeta = 512

// Meta.Cause is truncated to maxCause bytes, or to the space left by the other fields. Its protobuf tag and length take
// causeOverhead bytes.
const (
	maxCause      = 250
	causeOverhead = 4
)

// Meta is the metadata that a node announces. Fields shared with [Member] are documented there.
type Meta struct {
	Incarnation              string
	Epoch                    uint64
	APIAddr, RemoteAddr      string
	Version                  string
	Weight                   int
	Draining, Cordoned, Held bool
	Impairment               placement.Impairment
	Cause                    string
	Format, ClusterFormat    uint32
	Warnings                 string
	HostLimits               uint32
	Settings                 placement.Settings

	// ClusterID is the identity of the state store, and Shards is its number of shards. Protocol
	// distinguishes incompatible versions. Nodes that differ in any of these fields reject each
	// other.
	ClusterID        string
	Shards, Protocol uint32
}

// encode encodes the metadata for gossip, in at most maxMeta bytes. joining marks a node that is
// not a member yet.
func (m Meta) encode(joining bool) ([]byte, error) {
	wire := &clusterv1.Meta{
		Incarnation:   m.Incarnation,
		Epoch:         m.Epoch,
		ApiAddr:       m.APIAddr,
		RemoteAddr:    m.RemoteAddr,
		Version:       m.Version,
		Weight:        uint32(min(max(m.Weight, 0), math.MaxInt32)),
		Draining:      m.Draining,
		Cordoned:      m.Cordoned,
		Held:          m.Held,
		Joining:       joining,
		ClusterId:     m.ClusterID,
		Shards:        m.Shards,
		Protocol:      m.Protocol,
		Impairment:    string(m.Impairment),
		Format:        m.Format,
		ClusterFormat: m.ClusterFormat,
		Warnings:      m.Warnings,
		HostLimits:    m.HostLimits,
		Settings:      m.Settings[:],
	}
	room := min(maxCause, max(0, maxMeta-proto.Size(wire)-causeOverhead))
	if len(m.Cause) > room { // drop the hint after "; ", since a truncated command could be harmful
		m.Cause, _, _ = strings.Cut(m.Cause, "; ")
	}
	wire.Cause = strings.ToValidUTF8(m.Cause[:min(len(m.Cause), room)], "")
	body, err := proto.Marshal(wire)
	if err != nil {
		return nil, fmt.Errorf("encode node metadata: %w", err)
	}
	if len(body) > maxMeta {
		return nil, fmt.Errorf("%w: %d bytes (maximum %d); shorten the addresses, incarnation or version", ErrMetaTooLong, len(body), maxMeta)
	}
	return body, nil
}

// decodeMeta decodes the metadata of another node.
func decodeMeta(body []byte) (m Meta, joining bool, err error) {
	var wire clusterv1.Meta
	if err := proto.Unmarshal(body, &wire); err != nil {
		return Meta{}, false, fmt.Errorf("decode node metadata: %w", err)
	}
	var settings placement.Settings
	copy(settings[:], wire.GetSettings())
	return Meta{
		Incarnation:   wire.GetIncarnation(),
		Epoch:         wire.GetEpoch(),
		APIAddr:       wire.GetApiAddr(),
		RemoteAddr:    wire.GetRemoteAddr(),
		Version:       wire.GetVersion(),
		Weight:        int(min(wire.GetWeight(), math.MaxInt32)),
		Draining:      wire.GetDraining(),
		Cordoned:      wire.GetCordoned(),
		Held:          wire.GetHeld(),
		ClusterID:     wire.GetClusterId(),
		Shards:        wire.GetShards(),
		Protocol:      wire.GetProtocol(),
		Impairment:    placement.Impairment(wire.GetImpairment()),
		Cause:         wire.GetCause(),
		Format:        wire.GetFormat(),
		ClusterFormat: wire.GetClusterFormat(),
		Warnings:      wire.GetWarnings(),
		HostLimits:    wire.GetHostLimits(),
		Settings:      settings,
	}, wire.GetJoining(), nil
}

// differs returns an error naming the field in which a peer's metadata is incompatible with m, or
// nil.
func (m Meta) differs(theirs Meta, node, addr string) *ForeignError {
	foreign := func(field Field, theirs, ours any) *ForeignError {
		return &ForeignError{Node: node, Addr: addr, Field: field, Theirs: fmt.Sprint(theirs), Ours: fmt.Sprint(ours)}
	}
	switch {
	case theirs.ClusterID != m.ClusterID:
		return foreign(FieldClusterID, theirs.ClusterID, m.ClusterID)
	case theirs.Shards != m.Shards:
		return foreign(FieldShards, theirs.Shards, m.Shards)
	case theirs.Protocol != m.Protocol:
		return foreign(FieldProtocol, theirs.Protocol, m.Protocol)
	}
	return nil
}

// encodeLeaving encodes the message with which a node announces that it is leaving.
func encodeLeaving(id string) ([]byte, error) {
	body, err := proto.Marshal(&clusterv1.Note{Kind: &clusterv1.Note_Leaving{Leaving: id}})
	if err != nil {
		return nil, fmt.Errorf("encode leave message: %w", err)
	}
	return body, nil
}

// decodeLeaving returns the id of the leaving instance, or "" for a different kind of message.
func decodeLeaving(body []byte) string {
	var note clusterv1.Note
	if err := proto.Unmarshal(body, &note); err != nil {
		return ""
	}
	return note.GetLeaving()
}

// encodeLeft encodes the IDs of the node processes that have left the cluster.
func encodeLeft(ids []string) []byte {
	body, err := proto.Marshal(&clusterv1.State{Left: ids})
	if err != nil {
		return nil // fails only if a name is not valid UTF-8
	}
	return body
}

// decodeLeft is the inverse of encodeLeft. It returns no ids for invalid input.
func decodeLeft(body []byte) []string {
	var state clusterv1.State
	if err := proto.Unmarshal(body, &state); err != nil {
		return nil
	}
	return state.GetLeft()
}
