// Package syncid derives IDs for the transfers that copy a sync's large files. An ID contains the sync name and
// a hash of the path, so later runs can find the transfer and the transfer can identify its sync.
//
// [Variants] chooses among a file's possible IDs to spread transfers across a cluster. A [Mark] maps a partial
// file's name back to its transfer.
package syncid

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"godwit/transfer/namespace"
)

const (
	transferPrefix = "sync."
	// pathHashSize is the length in bytes of the path hash in a transfer ID.
	pathHashSize = 12
)

// Of returns the default ID of the transfer that copies one of a sync's large files. The ID is the same in every run,
// so that a later run resumes the transfer.
func Of(sync, path string) string { return Variant(sync, path, 0) }

// Variant returns one of the possible IDs for a file's transfer; see [Variants]. The IDs differ in the last byte of the
// hash.
func Variant(sync, path string, variant uint8) string {
	sum := sha256.Sum256([]byte(path))
	sum[pathHashSize-1] ^= variant
	return Prefix(sync) + hex.EncodeToString(sum[:pathHashSize])
}

// SameFile reports whether two transfer IDs are equal or variants of each other.
func SameFile(a, b string) bool { return stem(a) == stem(b) }

// stem returns the prefix shared by all variants of an ID.
func stem(id string) string { return id[:max(0, len(id)-hex.EncodedLen(1))] }

// Prefix returns the common prefix of a sync's transfer IDs.
func Prefix(sync string) string {
	return namespace.Derive(sync, func(name string) string { return transferPrefix + name + "." })
}

// SyncOf returns the name of the sync that a transfer ID belongs to. It returns false if the ID was not created by
// [Variant].
func SyncOf(id string) (name string, ok bool) {
	ns, id := namespace.Split(id)
	rest, ok := strings.CutPrefix(id, transferPrefix)
	name, hash, _ := strings.Cut(rest, ".")
	return namespace.Qualify(ns, name), ok && len(hash) == hex.EncodedLen(pathHashSize)
}
