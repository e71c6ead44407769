package plan

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// A disk or a server that has no permissions usually reports this bit for each file.
const allMayWrite = 0o002

// hasModes reports whether the files of a kind of place have permission bits.
func hasModes(s place.Scheme) bool { return s.IsLocal() || s.SSH }

// SetsModes reports whether a run may change the permission bits of an existing copy.
func (r *Rules) SetsModes() bool {
	return r.Perms || (r.SourceScheme.IsLocal() && r.DestinationScheme.IsLocal())
}

// WatchesModes reports whether a run warns of the permission bits that it does not copy.
func (r *Rules) WatchesModes() bool {
	return !r.SetsModes() && !r.RemoveSource && !r.Outbox && hasModes(r.SourceScheme) && hasModes(r.DestinationScheme)
}

// leavesOtherMode reports whether the copy of a decided entry keeps other permissions than its source has, and no
// run has seen that yet. What a server does to a new file is in the index from the start; see [Counts.Narrowed].
func (r *Rules) leavesOtherMode(e *Entry, s, d *content.Version, last *Entry) bool {
	const (
		usualUmask  = 0o022
		ownerAccess = 0o700
	)
	if !r.WatchesModes() || s == nil || d == nil || s.Mode == 0 || d.Mode == 0 || (e.Action == NoAction && !e.IsInSync()) {
		return false
	}
	// A copy command keeps no index, and would warn of the same unchanged file each time.
	if r.CompareMode != CompareIfCheaper && e.Action != Copy {
		return false
	}
	differing := (s.Mode ^ d.Mode) &^ (s.Mode & usualUmask)
	if e.Action == Copy && r.DestinationScheme.IsLocal() { // the new file has no more than its source
		differing &= s.Mode &^ ownerAccess
	}
	if last != nil && last.Synced != nil && last.Synced.Source.Mode != 0 && last.Synced.Destination.Mode != 0 {
		return differing != 0 && !last.Synced.hasModes(s, d)
	}
	return differing != 0 && (s.Mode|d.Mode)&allMayWrite == 0
}

// isNarrowed reports whether a copy lacks permissions that the usual umask leaves, and that its users will miss.
func (s *Synced) isNarrowed() bool {
	const othersReadOrAnyExecute = 0o115
	if s == nil || s.Destination.Mode == 0 || (s.Source.Mode|s.Destination.Mode)&allMayWrite != 0 {
		return false
	}
	return s.Source.Mode&^s.Destination.Mode&othersReadOrAnyExecute != 0
}

func (s *Synced) hasModes(source, destination *content.Version) bool {
	return s.Source.Mode == source.Mode && s.Destination.Mode == destination.Mode
}

// Mode returns the permission bits for an existing copy. Without Perms, the copy keeps its bits, except those
// for group and others that its source lacks. These are removed only once for each mode of the source, so that
// the owner of the destination can grant them again.
func (r *Rules) Mode(source, destination uint32, was *Synced) uint32 {
	const notOwner = 0o077
	switch {
	case !r.SetsModes(), source == 0 && r.SourceScheme.SSH: // the server reports no permissions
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
