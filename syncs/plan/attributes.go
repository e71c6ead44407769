package plan

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// allMayWrite is the world-writable bit, which file systems and servers without permissions usually report for every file.
const allMayWrite = 0o002

// hasModes reports whether files with scheme s have permission bits.
func hasModes(s place.Scheme) bool { return s.IsLocal() || s.SSH }

// SetsModes reports whether the sync may change the permissions of existing destination files.
func (r *Rules) SetsModes() bool {
	return r.Perms || (r.SourceScheme.IsLocal() && r.DestinationScheme.IsLocal())
}

// WatchesModes reports whether the sync does not copy permissions and should therefore warn when they differ.
func (r *Rules) WatchesModes() bool {
	return !r.SetsModes() && !r.RemoveSource && !r.Outbox && hasModes(r.SourceScheme) && hasModes(r.DestinationScheme)
}

// hasNewModeMismatch reports whether to warn that the source and destination have different permissions.
func (r *Rules) hasNewModeMismatch(e *Entry, s, d *content.Version, last *Entry) bool {
	const (
		usualUmask  = 0o022
		ownerAccess = 0o700
	)
	if !r.WatchesModes() || s == nil || d == nil || s.Mode == 0 || d.Mode == 0 || (e.Action == NoAction && !e.IsInSync()) {
		return false
	}
	// Commands such as cp do not remember earlier warnings, so warn only when a file is copied. Otherwise every
	// invocation would repeat the warning.
	if r.CompareMode != CompareIfCheaper && e.Action != Copy {
		return false
	}
	differing := (s.Mode ^ d.Mode) &^ (s.Mode & usualUmask)
	if e.Action == Copy && r.DestinationScheme.IsLocal() { // a new file never gets more permissions than its source
		differing &= s.Mode &^ ownerAccess
	}
	if last != nil && last.Synced != nil && last.Synced.Source.Mode != 0 && last.Synced.Destination.Mode != 0 {
		return differing != 0 && !last.Synced.hasModes(s, d)
	}
	return differing != 0 && (s.Mode|d.Mode)&allMayWrite == 0
}

// lostPermissions reports whether the copy lost read or execute permissions that a typical umask would preserve.
func (s *Synced) lostPermissions() bool {
	const othersReadOrAnyExecute = 0o115
	if s == nil || s.Destination.Mode == 0 || (s.Source.Mode|s.Destination.Mode)&allMayWrite != 0 {
		return false
	}
	return s.Source.Mode&^s.Destination.Mode&othersReadOrAnyExecute != 0
}

func (s *Synced) hasModes(source, destination *content.Version) bool {
	return s.Source.Mode == source.Mode && s.Destination.Mode == destination.Mode
}

// Mode returns the permissions to set on an existing destination file. By default it only revokes group and other access.
func (r *Rules) Mode(source, destination uint32, was *Synced) uint32 {
	const notOwner = 0o077
	switch {
	case !r.SetsModes(), source == 0 && r.SourceScheme.SSH: // the server reports no permissions
		return destination
	case r.Perms:
		return source
	case was != nil && was.Source.Mode == source:
		// The source's permissions have not changed. If the user has since granted more access to the copy, keep it.
		return destination
	}
	return destination &^ (notOwner &^ source)
}

// StoredAgain reports whether the source object was uploaded again with the same content since it was last synced. Its
// metadata may have changed, so the copy may need updating.
func (r *Rules) StoredAgain(e *Entry) bool {
	if !r.SourceScheme.HasBuckets() || !r.MayReplace() || e.Synced == nil {
		return false
	}
	was := &e.Synced.Source
	now := e.Source
	return was.Same(now) && !was.ModTime.IsZero() && now.ModTime.Sub(was.ModTime) >= time.Second
}

// checksumID returns a hash of the expected checksum for path, or 0 if there is none.
func (r *Rules) checksumID(path string) uint64 {
	sum, declared := r.Checksums[path]
	if !declared {
		return 0
	}
	hash := sha256.Sum256([]byte(sum.String()))
	return binary.BigEndian.Uint64(hash[:]) | 1
}

// Unverified reports whether e has an expected checksum that has not been verified yet.
func (r *Rules) Unverified(e *Entry) bool {
	declared := r.checksumID(e.Path)
	return declared != 0 && (e.Synced == nil || e.Synced.Verified != declared)
}

// MarkVerified records that a successfully synced file matches its expected checksum.
func (r *Rules) MarkVerified(e *Entry) {
	confirmed := r.IsFeed() && e.Outcome == Unchanged
	if e.IsInSync() && e.Synced.Source.Kind == content.Regular && !confirmed {
		e.Synced = clone(e.Synced)
		e.Synced.Verified = r.checksumID(e.Path)
	}
}
