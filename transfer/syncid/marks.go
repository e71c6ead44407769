package syncid

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
)

// markSize is the length of the hash in a mark, in bytes.
const markSize = 8

// Mark returns the tag that is embedded in a large file's partial file name to identify its transfer, even if that
// transfer's record is lost. cluster is the state store's ID.
func Mark(cluster, id string) string {
	sum := sha256.Sum256([]byte(cluster + "\x00" + id))
	return hex.EncodeToString(sum[:markSize])
}

// Marked returns the ID of the transfer that mark identifies for path. It returns false if the mark belongs to another
// cluster, sync or path.
func Marked(cluster, sync, path, mark string) (id string, ok bool) {
	for variant := range math.MaxUint8 + 1 {
		id := Variant(sync, path, uint8(variant))
		if Mark(cluster, id) == mark {
			return id, true
		}
	}
	return "", false
}
