package syncid

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
)

// markSize is the length of the hash in a mark, in bytes.
const markSize = 8

// Mark returns the word by which the name of a partial file identifies the transfer of a large file, even
// if the record of that transfer is lost. cluster is the id of the state store.
func Mark(cluster, id string) string {
	sum := sha256.Sum256([]byte(cluster + "\x00" + id))
	return hex.EncodeToString(sum[:markSize])
}

// Marked returns the id of the transfer for a path that has a mark. It returns false if the mark is
// from another cluster, sync or path.
func Marked(cluster, sync, path, mark string) (id string, ok bool) {
	for variant := range math.MaxUint8 + 1 {
		id := Variant(sync, path, uint8(variant))
		if Mark(cluster, id) == mark {
			return id, true
		}
	}
	return "", false
}
