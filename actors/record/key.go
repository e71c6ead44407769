package record

import (
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"
)

// Shards is the number of shards of a state store, fixed when it is created.
const Shards = 1024

// ClusterKey is the key of the record that describes the state store. MemberPrefix is the prefix
// for records with members of completion groups.
const (
	ClusterKey   = "cluster"
	MemberPrefix = "members/"
)

// shardsPrefix begins the keys of the records in shards.
const shardsPrefix = "shards/"

// Kind is the kind of a record, and a segment of its key. The values must never change, because
// they appear in keys and messages.
type Kind string

// The kinds.
const (
	KindTransfer   Kind = "t"
	KindCompletion Kind = "g"
	KindGroup      Kind = "q"
	KindTask       Kind = "k"
	KindSync       Kind = "s"
	KindBatch      Kind = "b"
	// KindWarm belongs to the shard of its name, but is stored outside the shard's folder and
	// without an envelope.
	KindWarm Kind = "warm"
	// KindRemote belongs to no shard, and has no envelope either.
	KindRemote Kind = "remotes"
)

// Address identifies a record by kind and id.
type Address struct {
	Kind Kind
	ID   string
}

// Key returns the key of the record.
func (a Address) Key() string {
	if a.Kind == KindWarm || a.Kind == KindRemote {
		return a.String()
	}
	return ShardFolder(ShardOf(a.ID)) + string(a.Kind) + "/" + a.ID
}

func (a Address) String() string { return string(a.Kind) + "/" + a.ID }

// TransferAt returns the address of a transfer.
func TransferAt(id string) Address { return Address{KindTransfer, id} }

// TransferKey returns the key of a transfer.
func TransferKey(id string) string { return TransferAt(id).Key() }

// ShardOf returns the shard of an id, which never changes.
func ShardOf(id string) int { return int(xxhash.Sum64String(id) % Shards) }

// ShardFolder returns the folder of a shard.
func ShardFolder(shard int) string {
	const digits = "0123456789abcdef"
	return shardsPrefix + string([]byte{digits[shard>>8&15], digits[shard>>4&15], digits[shard&15], '/'})
}

// FolderOf returns the folder of the shard of an id.
func FolderOf(id string) string { return ShardFolder(ShardOf(id)) }

// ShardOfKey returns the shard of a key, -1 for none.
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
