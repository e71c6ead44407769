package record

import (
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"
)

// Shards is the number of shards in a state store. It is fixed when the store is created.
const Shards = 1024

// ClusterKey is the key of the record that describes the state store. MemberPrefix is the key prefix for records that
// list completion group members.
const (
	ClusterKey   = "cluster"
	MemberPrefix = "members/"
)

// shardsPrefix is the key prefix for records that are stored in shards.
const shardsPrefix = "shards/"

// Kind is a record type, and also a segment of the record's key. The values must never change, because they appear in
// keys and messages.
type Kind string

// Record kinds.
const (
	KindTransfer   Kind = "t"
	KindCompletion Kind = "g"
	KindGroup      Kind = "q"
	KindTask       Kind = "k"
	KindSync       Kind = "s"
	KindBatch      Kind = "b"
	// KindWarm records are assigned to a shard by name, but are stored outside the shard's key prefix and are not
	// wrapped in an envelope.
	KindWarm Kind = "warm"
	// KindRemote records do not belong to any shard and are not wrapped in an envelope.
	KindRemote Kind = "remotes"
)

// Address identifies a record by kind and ID.
type Address struct {
	Kind Kind
	ID   string
}

// Key returns the record's key in the state store.
func (a Address) Key() string {
	if a.Kind == KindWarm || a.Kind == KindRemote {
		return a.String()
	}
	return ShardFolder(ShardOf(a.ID)) + string(a.Kind) + "/" + a.ID
}

func (a Address) String() string { return string(a.Kind) + "/" + a.ID }

// TransferAt returns a transfer's address.
func TransferAt(id string) Address { return Address{KindTransfer, id} }

// TransferKey returns the key of a transfer's record.
func TransferKey(id string) string { return TransferAt(id).Key() }

// ShardOf returns the shard that an ID hashes to. The mapping never changes.
func ShardOf(id string) int { return int(xxhash.Sum64String(id) % Shards) }

// ShardFolder returns the key prefix for a shard's records.
func ShardFolder(shard int) string {
	const digits = "0123456789abcdef"
	return shardsPrefix + string([]byte{digits[shard>>8&15], digits[shard>>4&15], digits[shard&15], '/'})
}

// FolderOf returns the key prefix for the shard that id belongs to.
func FolderOf(id string) string { return ShardFolder(ShardOf(id)) }

// ShardOfKey returns the shard that a key belongs to, or -1 if there is none.
func ShardOfKey(key string) int {
	number, _, _ := strings.Cut(strings.TrimPrefix(key, shardsPrefix), "/")
	n, err := strconv.ParseUint(number, 16, 16)
	if err != nil || n >= Shards {
		return -1
	}
	return int(n)
}

// AddressOf is the inverse of Address.Key.
func AddressOf(key string) Address {
	id := IDOfKey(key)
	folder := strings.TrimSuffix(key, "/"+id)
	return Address{Kind(IDOfKey(folder)), id}
}

// IDOfKey returns the last segment of a key.
func IDOfKey(key string) string { return key[strings.LastIndexByte(key, '/')+1:] }
