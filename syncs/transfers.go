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

// TransferID returns the usual id of the transfer that copies a large file of a sync. The id is the same in
// every run, so that a later run resumes the transfer.
func TransferID(sync, path string) string { return TransferVariant(sync, path, 0) }

// TransferVariant returns one of the ids that the transfer of a file can have; see [Variants]. They differ in
// the last byte of the hash.
func TransferVariant(sync, path string, variant uint8) string {
	sum := sha256.Sum256([]byte(path))
	sum[pathHashSize-1] ^= variant
	return TransferPrefix(sync) + hex.EncodeToString(sum[:pathHashSize])
}

// SameFile reports whether two ids of transfers are equal, or variants of each other.
func SameFile(a, b string) bool { return transferStem(a) == transferStem(b) }

// transferStem returns what the variants of an id have in common.
func transferStem(id string) string { return id[:max(0, len(id)-hex.EncodedLen(1))] }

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
