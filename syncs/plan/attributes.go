package plan

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"godwit/transfer/content"
)

// SetsModes reports whether the sync may change the permissions of existing destination files.
func (r *Rules) SetsModes() bool {
	canChmod := r.DestinationScheme.IsLocal() || r.DestinationScheme.Chmods
	return r.Perms || (r.SourceScheme.HasModes() && canChmod)
}

// SourceModeChanged reports whether a source file's permissions differ from those that an earlier run recorded.
func (r *Rules) SourceModeChanged(source uint32, was *Synced) bool {
	if was == nil || was.Source.Mode == 0 {
		return false
	}
	return r.SetsModes() && was.Source.Mode != source
}

// Mode returns the permissions to set on an existing destination file. By default it only revokes group and other access.
func (r *Rules) Mode(source, destination uint32, was *Synced) uint32 {
	const notOwner = 0o077
	isLocal := r.SourceScheme.IsLocal() && r.DestinationScheme.IsLocal()
	switch {
	case !r.SetsModes(), source == 0 && r.SourceScheme.SSH: // the server reports no permissions
		return destination
	case r.Perms:
		return source
	case was != nil && was.Source.Mode == source:
		// The source's permissions have not changed. If the user has since granted more access to the copy, keep it.
		return destination
	case !isLocal && !r.SourceModeChanged(source, was):
		// Web pages are often deployed from private temporary files, and must stay public.
		return destination
	}
	return destination &^ (notOwner &^ source)
}

// needsModeCheck reports whether the mode of a file that is in sync must be corrected or recorded. A listing may lack
// the destination's mode, as on FTP.
func (r *Rules) needsModeCheck(s, d *content.Version, was *Synced) bool {
	sourceChanged := s.Mode != 0 && r.SourceModeChanged(s.Mode, was)
	return sourceChanged || r.Mode(s.Mode, d.Mode, was) != d.Mode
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
	verified := e.Synced != nil && e.Synced.Verified == declared
	return declared != 0 && !verified
}

// MarkVerified records that a successfully synced file matches its expected checksum.
func (r *Rules) MarkVerified(e *Entry) {
	confirmed := r.IsFeed() && e.Outcome == Unchanged
	if e.IsInSync() && e.Synced.Source.Kind == content.Regular && !confirmed {
		e.Synced = clone(e.Synced)
		e.Synced.Verified = r.checksumID(e.Path)
	}
}
