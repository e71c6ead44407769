package syncid

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
)

// markSize is the length of the hash in a mark, in bytes.
const markSize = 8

// Mark returns a tag to embed in the name of a large file's partial file. It identifies the transfer with the given ID
// even if the transfer's record is lost. cluster is the ID of the state store.
func Mark(cluster, id string) string {
	sum := sha256.Sum256([]byte(cluster + "\x00" + id))
	return hex.EncodeToString(sum[:markSize])
}

// Marked returns the ID of the transfer of path whose [Mark] equals mark. It returns false if the mark belongs to
// another cluster, sync or path.
func Marked(cluster, sync, path, mark string) (id string, ok bool) {
	for variant := range math.MaxUint8 + 1 {
		id := Variant(sync, path, uint8(variant))
		if Mark(cluster, id) == mark {
			return id, true
		}
	}
	return "", false
}
