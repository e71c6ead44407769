package syncs

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"godwit/transfer/namespace"
)

const (
	transferPrefix = "sync."
	// pathHashSize is the length in bytes of the hash in the id of a transfer.
	pathHashSize = 12
)

// TransferID returns the id of the transfer that copies a large file of a sync. The id is the same in
// every run, so that a later run resumes the transfer.
func TransferID(sync, path string) string {
	sum := sha256.Sum256([]byte(path))
	return TransferPrefix(sync) + hex.EncodeToString(sum[:pathHashSize])
}

// TransferPrefix returns the beginning of the ids of a sync's transfers.
func TransferPrefix(sync string) string {
	return namespace.Derive(sync, func(name string) string { return transferPrefix + name + "." })
}

// SyncOfTransfer returns the name of the sync in a [TransferID], and false for other ids.
func SyncOfTransfer(id string) (name string, ok bool) {
	ns, id := namespace.Split(id)
	rest, ok := strings.CutPrefix(id, transferPrefix)
	name, hash, _ := strings.Cut(rest, ".")
	return namespace.Qualify(ns, name), ok && len(hash) == hex.EncodedLen(pathHashSize)
}
