package syncs

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"godwit/transfer/content"
)

// HasModes reports whether both ends are local, so that files have permission bits.
func (r *Rules) HasModes() bool { return r.SourceScheme.IsLocal() && r.DestinationScheme.IsLocal() }

// Mode returns the permission bits for an existing copy. Without Perms, the copy keeps its bits, except those
// for group and others that its source lacks. These are removed only once for each mode of the source, so that
// the owner of the destination can grant them again.
func (r *Rules) Mode(source, destination uint32, was *Synced) uint32 {
	const notOwner = 0o077
	switch {
	case !r.HasModes():
		return destination
	case r.Perms:
		return source
	case was != nil && was.Source.Mode == source:
		return destination
	}
	return destination &^ (notOwner &^ source)
}

// StoredAgain reports whether the source of an entry is an object that has kept its ETag but was stored
// again, perhaps with other headers or another modification time, and whether its copy may be replaced.
func (r *Rules) StoredAgain(e *Entry) bool {
	if !r.SourceScheme.HasBuckets() || !r.MayReplace() || e.Synced == nil {
		return false
	}
	was := &e.Synced.Source
	now := e.Source
	return was.Same(now) && !was.ModTime.IsZero() && now.ModTime.Sub(was.ModTime) >= time.Second
}

// fingerprint identifies the declared checksum of a path. It returns 0 if there is none.
func (r *Rules) fingerprint(path string) uint64 {
	sum, declared := r.Checksums[path]
	if !declared {
		return 0
	}
	hash := sha256.Sum256([]byte(sum.String()))
	return binary.BigEndian.Uint64(hash[:]) | 1
}

// Unverified reports whether an entry has a declared checksum that its synced content has not been
// checked against.
func (r *Rules) Unverified(e *Entry) bool {
	declared := r.fingerprint(e.Path)
	return declared != 0 && (e.Synced == nil || e.Synced.Verified != declared)
}

// MarkVerified records that the content of an entry whose action has succeeded has its declared
// checksum. Every action checks that checksum, unless an earlier run has done so, or a feed has only
// confirmed the version that it has delivered.
func (r *Rules) MarkVerified(e *Entry) {
	confirmed := r.IsFeed() && e.Outcome == Unchanged
	if e.IsInSync() && e.Synced.Source.Kind == content.Regular && !confirmed {
		e.Synced = clone(e.Synced)
		e.Synced.Verified = r.fingerprint(e.Path)
	}
}
