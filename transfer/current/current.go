// Package current decides whether a destination holds the content that its source has now.
//
// A destination is current if the version at the source equals the version that was copied (see
// [content.Version.Compare]), and the destination has not changed since. If equality cannot be proven,
// the content is copied again.
//
// This package is not a supported API, and may change in any release.
package current

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// Source describes the content at a source.
type Source struct {
	// Missing: the source does not exist. The other fields are empty.
	Missing   bool
	Validator content.Validator
	// Requested identifies the source that the download names, ignoring any signature. URL is the
	// final URL after redirects, without query and userinfo. Both are "" if they are not known.
	Requested, URL string
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Changed is when a file or object in a store was last changed in any way; zero for servers.
	Changed time.Time
	// Checksums has the CRC-64 of the content, once the source was read.
	Checksums []content.Checksum
}

// Destination describes the file or object at a destination.
type Destination struct {
	// Missing: the destination does not exist. Hidden: its place does not describe it. In both cases
	// the other fields are empty.
	Missing, Hidden bool
	// Unreadable: the place describes the destination, but does not send its content.
	Unreadable bool
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Modified is the modification time, Changed the time of the last change of any kind.
	Modified, Changed time.Time
	// ETag changes whenever the content changes, and may also change at other times. Token is the
	// token of the transfer that published the content, or "".
	ETag, Token string
	// Checksums are the known digests of the content.
	Checksums []content.Checksum
}

// Remembered describes the last transfer to a destination.
type Remembered struct {
	// Source is what was copied. Its Size is the number of bytes stored.
	Source
	// Stored is the ETag of the destination after the download. If a record has no Stored, only
	// Token and Finished identify the result. Finished is the time at which the download ended.
	Stored, Token string
	Finished      time.Time
	// Checksums are the known digests of the content.
	Checksums []content.Checksum
	// Adopted: the destination was not downloaded, but accepted under [Policy.Adopt].
	Adopted bool
	// Upload is nil for a download.
	Upload *Upload
}

// Upload describes a transfer to a server. A server keeps no mark of the transfer, and another file may
// have the same size and time, so only the content identifies the result.
type Upload struct {
	// Created is when the upload was created, and Modified the time that it gave to the file.
	Created, Modified time.Time
	// Skipped: the upload has kept a file that existed, whatever its content.
	Skipped bool
}

// Strictness is the proof that a caller requires. It follows from what another copy would do.
type Strictness int

// The levels of strictness.
const (
	// ByVersion is for a copy that can simply be made again. Only a stable version proves the source.
	ByVersion Strictness = iota
	// ByContent is for a copy that would be refused, or would be a duplicate. A source whose version is in
	// doubt is read. An uploaded file that cannot be read is accepted by its size and time.
	ByContent
	// Lenient is for a transfer that cannot be repeated: a move, or one with an id of the user. It
	// is like ByContent, but also accepts a source that is gone and a destination that nothing contradicts.
	Lenient
)

// Policy specifies which destinations the caller accepts as current.
type Policy struct {
	Strictness Strictness
	// Adopt accepts a destination without a remembered download if it has the size of the source
	// and is not older than the source.
	Adopt bool
	// Overwrite means that the user has asked for the destination to be replaced. Then the size and the time
	// of a source on a file server, which its writer can set, do not prove it under [ByVersion].
	Overwrite bool
	// TrustHidden assumes that a destination that cannot be read (see [Destination.Hidden]) still
	// holds the remembered content.
	TrustHidden bool
	// Checksums are the declared digests, which the destination must have.
	Checksums []content.Checksum
}

// Status is the result of [Compare].
type Status int

// The statuses.
const (
	// Unproven: nothing proves that the destination is current.
	Unproven Status = iota
	// Different: the destination is not current.
	Different
	// Unchanged: the destination is current.
	Unchanged
	// NeedsSource: the status depends on the source, which was not given.
	NeedsSource
	// NeedsChecksums means that the status depends on digests of the destination that were not
	// given. The caller must supply the CRC-64 and a digest for each algorithm in
	// [Policy.Checksums].
	NeedsChecksums
	// NeedsSourceChecksum: the status depends on the CRC-64 of the source, which was not given.
	NeedsSourceChecksum
)

// String returns the name of the status.
func (v Status) String() string {
	return [...]string{"unproven", "different", "unchanged", "needs source", "needs checksums", "needs source checksum"}[v]
}

// Compare reports whether the destination holds the current content of the source. Source is nil if
// the source has not been queried, and remembered is nil if no earlier transfer is known. Compare
// asks for the source and for digests only when the status depends on them.
func Compare(source *Source, destination Destination, remembered *Remembered, policy Policy) Status {
	trustsHidden := policy.TrustHidden || policy.Strictness == Lenient
	switch {
	case destination.Missing:
		return Different
	case destination.Hidden && (remembered == nil || !trustsHidden):
		return Unproven
	case !policy.Adopt && (remembered == nil || remembered.Adopted):
		return Unproven
	case remembered == nil:
		return adopt(source, destination, policy)
	case remembered.Upload != nil && remembered.Upload.Skipped:
		return compareSkipped(source, remembered, policy)
	case !destination.Hidden && destination.Size >= 0 && destination.Size != remembered.Size:
		return Different
	}
	if v := compareSource(source, remembered, policy); v != Unchanged {
		return v
	}
	if v := compareContent(destination, remembered, policy); v != Unproven || policy.Strictness != Lenient {
		return v
	}
	return Unchanged
}

// compareSkipped judges an upload that has kept an existing file. Another upload would keep it too, and
// is needed only to report that the source was not sent.
func compareSkipped(source *Source, remembered *Remembered, policy Policy) Status {
	if policy.Strictness == Lenient {
		return Unchanged
	}
	return compareSource(source, remembered, Policy{Strictness: ByVersion})
}

// compareSource reports whether the source still has the content that was copied.
func compareSource(source *Source, remembered *Remembered, policy Policy) Status {
	copied := remembered.Validator.Version(remembered.Size)
	switch {
	case policy.Strictness == ByVersion && copied.ETag == "" && !copied.Stable(place.Scheme{}):
		return Unproven
	case source == nil:
		return NeedsSource
	case source.Missing && policy.Strictness == Lenient:
		return Unchanged
	case source.Missing:
		return Different
	case policy.Strictness == ByVersion && policy.Overwrite && source.hasOnlySizeAndTime():
		return Unproven
	}
	status := compareVersions(&remembered.Source, source)
	crc := remembered.crc64()
	switch {
	case status == Unchanged, policy.Strictness == ByVersion, crc == nil, !worthReading(&remembered.Source, source):
		return status
	case source.Checksums == nil:
		return NeedsSourceChecksum
	}
	return compareChecksums(crc, source.Checksums)
}

// hasOnlySizeAndTime reports whether the source is on a file server that has no entity tags.
func (s *Source) hasOnlySizeAndTime() bool {
	return s.Validator.ETag == "" && (place.SchemeOf(s.Requested).ServesFiles() || s.Validator.FromFileServer())
}

// worthReading reports whether a source has the name, the size and the date of what was copied. A file
// without a date on an SFTP or FTP server is not read: it may be a new one that is delivered only once.
func worthReading(copied, source *Source) bool {
	modified := source.Validator.Modified()
	if modified.IsZero() && place.SchemeOf(source.Requested).ReadsUnchecked() {
		return false
	}
	sameSize := source.Size < 0 || source.Size == copied.Size
	return sameSize && !differ(copied.Requested, source.Requested) && modified.Equal(copied.Validator.Modified())
}

// crc64 returns a list with the CRC-64 of the content, or nil if it is not known.
func (r *Remembered) crc64() []content.Checksum {
	i := slices.IndexFunc(r.Checksums, func(c content.Checksum) bool { return c.Algorithm == content.CRC64 })
	if i < 0 {
		return nil
	}
	return r.Checksums[i : i+1]
}

// adopt judges a destination of unknown origin by size and time.
func adopt(source *Source, destination Destination, policy Policy) Status {
	if source == nil {
		return NeedsSource
	}
	changed := source.Changed
	if changed.IsZero() {
		changed = source.Validator.Modified()
	}
	if destination.Modified.Nanosecond() == 0 {
		changed = changed.Truncate(time.Second) // S3 and some file systems keep whole seconds
	}
	switch {
	case source.Size >= 0 && source.Size != destination.Size, changed.After(destination.Modified):
		return Different
	case source.Size < 0 || changed.IsZero():
		return Unproven
	}
	return compareChecksums(policy.Checksums, destination.Checksums)
}

// compareVersions compares the version that was fetched with the one that the source has now.
func compareVersions(fetched, source *Source) Status {
	if differ(fetched.Requested, source.Requested) || differ(fetched.URL, source.URL) {
		return Different // tags and dates say nothing about two resources
	}
	was := fetched.Validator.Version(fetched.Size)
	now := source.Validator.Version(source.Size)
	if now.ETag == "" {
		was.ETag = "" // the date alone must be stable
	}
	switch match := was.Compare(&now); {
	case match == content.Unequal, fetched.Validator.Contradicts(source.Validator):
		return Different
	case match == content.Incomparable:
		return Unproven
	case was.Stable(place.SchemeOf(source.Requested)):
		return Unchanged
	case was.ETag != "" && now.ModTime.After(was.ModTime):
		return Unchanged // the tag has outlasted the date, so it is not derived from it
	}
	return Unproven
}

// differ reports whether two values are known and unequal.
func differ(a, b string) bool { return a != "" && b != "" && a != b }

// compareContent reports whether the destination still holds the remembered content, and whether
// that content has the declared digests. A destination that was only touched, by chmod for example,
// is recognized by its CRC-64.
func compareContent(destination Destination, remembered *Remembered, policy Policy) Status {
	if !destination.Hidden && !untouched(destination, remembered) {
		if v := compareTouched(destination, remembered, policy); v != Unchanged {
			return v
		}
	}
	return compareChecksums(policy.Checksums, slices.Concat(destination.Checksums, remembered.Checksums))
}

// compareTouched judges a destination that may have been changed or replaced.
func compareTouched(destination Destination, remembered *Remembered, policy Policy) Status {
	crc := remembered.crc64()
	switch {
	case crc != nil && !destination.Unreadable:
		return compareChecksums(crc, destination.Checksums)
	case remembered.Upload == nil, policy.Strictness == ByVersion, destination.Size < 0, destination.Modified.IsZero():
		return Unproven
	case remembered.Upload.HasSet(destination.Modified, remembered.Finished):
		return Unchanged
	}
	return Different
}

// clockTolerance is how far the clock of a server may be from that of the node.
const clockTolerance = 2 * time.Second

// HasSet reports whether a modification time is that of the upload's source or, as on servers that keep no
// times, is from the time of the upload, which has ended at finished.
func (u *Upload) HasSet(modified, finished time.Time) bool {
	during := modified.After(u.Created.Add(-clockTolerance)) && modified.Before(finished.Add(clockTolerance))
	return during || modified.Unix() == u.Modified.Unix()
}

// untouched reports whether nothing has happened to the destination since it was published.
func untouched(destination Destination, remembered *Remembered) bool {
	if remembered.Upload != nil {
		return false
	}
	if remembered.Stored != "" {
		return destination.ETag == remembered.Stored
	}
	return destination.Token == remembered.Token && !destination.Changed.After(remembered.Finished)
}

// compareChecksums compares each wanted digest with the first known digest in its algorithm.
func compareChecksums(wanted, known []content.Checksum) Status {
	status := Unchanged
	for _, want := range wanted {
		switch i := slices.IndexFunc(known, func(c content.Checksum) bool { return c.Algorithm == want.Algorithm }); {
		case i < 0:
			status = NeedsChecksums
		case known[i] != want:
			return Different
		}
	}
	return status
}
