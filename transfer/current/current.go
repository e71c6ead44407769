// Package current decides whether a destination is up to date with its source. Nodes use it when a download,
// upload or move is run again, to skip unnecessary copies. See docs/adr/copying.md for the design.
//
// A destination is current if the source still has the copied version (see [content.Version.Compare]) and the
// destination is unmodified. A false positive leaves stale data, while a false negative usually costs only a
// copy. When in doubt, the file is therefore copied again, unless the [Strictness] rules out another copy.
//
// [Compare] does no I/O. It returns either a final [Status] (Unchanged, Different or Unproven) or one that
// requests more information. The caller fetches it and calls Compare again. [Decide] works in the same way, and uses such
// comparisons to choose between creating, joining, resuming, keeping and refusing.
package current

import (
	"cmp"
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/evidence"
	"godwit/transfer/place"
)

// Source describes the content at a source.
type Source struct {
	// Missing is set if the source does not exist. The other fields are then empty.
	Missing   bool
	Validator content.Validator
	// Requested identifies the requested source, ignoring any URL signature. URL is the final URL after redirects,
	// without query and userinfo. Both are "" if unknown.
	Requested, URL string
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Changed is the last time the source was changed in any way. It is set only for local files and objects in a
	// store.
	Changed time.Time
	// Checksums holds the content's CRC-64 once the source has been read.
	Checksums []content.Checksum
}

// Destination describes the file or object at a destination.
type Destination struct {
	// Missing is set if the destination does not exist. Hidden is set if the server denies access to its metadata, as
	// upload-only servers do. In both cases the other fields are empty.
	Missing, Hidden bool
	// Unreadable is set if the destination's metadata is available but its content cannot be read, or would take too
	// long to read.
	Unreadable bool
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Modified is the modification time. Changed is the time of the last change of any kind, including to metadata.
	Modified, Changed time.Time
	// ETag changes whenever the content changes, and may also change at other times. Token identifies the transfer that
	// wrote the content, or is "" if unknown.
	ETag, Token string
	// Rewritten is set if another program may have written to the file since that transfer.
	Rewritten bool
	// Checksums are the known digests of the content.
	Checksums []content.Checksum
}

// Remembered describes the last transfer to a destination.
type Remembered struct {
	// Source describes the content that was copied. Its Size is the number of bytes stored.
	Source
	// Stored is the destination's ETag after the download. Token identifies the transfer that wrote the destination. If
	// Stored is empty, only Token and Finished identify the result. Created and Finished are the download's creation
	// and finish times.
	Stored, Token     string
	Created, Finished time.Time
	// Checksums are the known digests of the content.
	Checksums []content.Checksum
	// Adopted is set if the destination was not downloaded but accepted under [Policy.Adopt].
	Adopted bool
	// Upload is nil for a download.
	Upload *Upload
}

// Upload describes a completed upload. Its result can be identified only by content, because the server does not record
// which transfer wrote a file, and another file may have the same size and modification time.
type Upload struct {
	// Created is the upload's creation time, and Modified is the modification time that it set on the file.
	Created, Modified time.Time
	// Skipped is set if the upload sent nothing because it was configured to keep an existing file.
	Skipped bool
}

// Strictness controls how [Compare] treats inconclusive evidence. The caller chooses a level based on the consequences
// of copying the file again.
type Strictness int

// Strictness levels.
const (
	// ByVersion is for a file that can safely be copied again. The source counts as unchanged only if its version
	// matches and is stable (see [content.Version.Stable]). Its content is read only if it is a local file with a
	// placeholder timestamp.
	ByVersion Strictness = iota
	// ByContent is for cases where copying the file again would fail or create a duplicate. If the source's version is
	// inconclusive, the source is read and its checksum is compared. An uploaded file that cannot be read back is
	// accepted based on its size and modification time.
	ByContent
	// Lenient is for a transfer that cannot be run again, such as a move or a transfer with a user-chosen ID. It is
	// like ByContent, but also accepts a missing source and any destination that is not known to differ.
	Lenient
)

// Policy specifies which destinations the caller accepts as current.
type Policy struct {
	Strictness Strictness
	// Adopt accepts an existing destination file that no known transfer wrote, provided that it has the same size as
	// the source and is not older.
	Adopt bool
	// Overwrite is set if the user asked to replace the destination. With [ByVersion], a source on a file server is
	// then not considered unchanged based on size and modification time alone, since a writer can preserve both.
	Overwrite bool
	// TrustHidden assumes that a destination that cannot be read (see [Destination.Hidden]) still
	// holds the remembered content.
	TrustHidden bool
	// WantsProof is for a caller that keeps the destination unless it is Different. The source is then asked even if no
	// response could prove that it is unchanged.
	WantsProof bool
	// Checksums are the declared digests, which the destination must have.
	Checksums []content.Checksum
}

// Status is the result of [Compare].
type Status int

// Status values.
const (
	// Unproven indicates that the destination may be current, but this cannot be verified.
	Unproven Status = iota
	// Different indicates that the destination is not current.
	Different
	// Unchanged indicates that the destination is current.
	Unchanged
	// NeedsSource indicates that the caller must supply the source.
	NeedsSource
	// NeedsChecksums indicates that the caller must supply the destination's digests: the CRC-64 and one for each
	// algorithm in [Policy.Checksums].
	NeedsChecksums
	// NeedsSourceChecksum indicates that the caller must supply the source's CRC-64.
	NeedsSourceChecksum
)

// Compare reports whether the destination holds the current content of the source. Source is nil if
// the source has not been queried, and remembered is nil if no earlier transfer is known. Compare
// asks for the source and for digests only when the status depends on them.
func Compare(source *Source, destination Destination, remembered *Remembered, policy Policy) Status {
	trustsHidden := policy.TrustHidden || policy.Strictness == Lenient
	written := remembered != nil && !remembered.Adopted
	trusted := remembered != nil && trustsHidden
	switch {
	case destination.Missing:
		return Different
	case destination.Hidden && !trusted:
		return Unproven
	case !policy.Adopt && !written:
		return Unproven
	case remembered == nil:
		return adopt(source, destination, policy)
	case remembered.Upload != nil && remembered.Upload.Skipped:
		return compareSkipped(source, remembered, policy)
	case !destination.Hidden && destination.Size >= 0 && destination.Size != remembered.Size:
		return Different
	}
	if v := compareSource(source, destination, remembered, policy); v != Unchanged {
		return v
	}
	if v := compareContent(destination, remembered, policy); v != Unproven || policy.Strictness != Lenient {
		return v
	}
	return Unchanged
}

// compareSkipped handles an upload that was skipped because the destination existed. Repeating the upload would skip it
// again, so it is reported as out of date only if the source has changed, to let the user know that the new version was
// not sent.
func compareSkipped(source *Source, remembered *Remembered, policy Policy) Status {
	if policy.Strictness == Lenient {
		return Unchanged
	}
	return compareSource(source, Destination{}, remembered, Policy{Strictness: ByVersion})
}

// compareSource reports whether the source still has the content that was copied.
func compareSource(source *Source, destination Destination, remembered *Remembered, policy Policy) Status {
	copied := remembered.Validator.Version(remembered.Size)
	mayShowChange := policy.WantsProof && !remembered.Validator.Empty()
	switch {
	// The version that was copied had neither an ETag nor a reliable date, so no response could prove that the source
	// is unchanged. Skip the request.
	case policy.Strictness == ByVersion && copied.ETag == "" && !copied.Stable(place.Scheme{}) && !mayShowChange:
		return Unproven
	case source == nil:
		return NeedsSource
	// A missing source is expected when a finished move is repeated, for example because its response was lost. The
	// repeated move must not fail. See "missing source, lenient" in TestCompare.
	case source.Missing && policy.Strictness == Lenient:
		return Unchanged
	case source.Missing:
		return Different
	// An FTP or SFTP server cannot reveal that a file was rewritten with the same size and modification time. With
	// --if-exists overwrite, copy it again rather than report stale content as current. See "overwrite from FTP" in
	// TestCompare.
	case policy.Strictness == ByVersion && policy.Overwrite && source.hasOnlySizeAndTime():
		return Unproven
	}
	status := compareVersions(&remembered.Source, source)
	crc := remembered.crc64()
	switch {
	// A device without a clock can write different files with the same name, size and date to different memory cards.
	// Compare the content, or the copy from the first card would be considered up to date. See "card without dates" in
	// TestCompare.
	case status == Unchanged && crc != nil && source.isUndated(remembered.Finished):
	case status == Unchanged, policy.Strictness == ByVersion, !worthReading(&remembered.Source, source):
		return status
	// No CRC may have been recorded, for example if a download found its own finished file after a crash. The
	// destination's CRC is then used instead, if it is unmodified. Skip this for a source on a file server, which may
	// delete a file once it is read. See "found result" in TestCompare.
	case crc == nil && (status == Different || !untouched(destination, remembered) || source.hasOnlySizeAndTime()):
		return status
	}
	if source.Checksums == nil {
		return NeedsSourceChecksum
	}
	if crc == nil {
		return compareChecksums(source.Checksums, destination.Checksums)
	}
	return compareChecksums(crc, source.Checksums)
}

// isUndated reports whether the source is a local file with placeholder timestamps; see [evidence.IsUndated]. Uploads
// do not record a ctime, so the modification time is used instead.
func (s *Source) isUndated(now time.Time) bool {
	modified := s.Validator.Modified()
	return place.SchemeOf(s.Requested).IsLocal() && evidence.IsUndated(modified, cmp.Or(s.Changed, modified), now)
}

// hasOnlySizeAndTime reports whether the source is on a file server that has no entity tags.
func (s *Source) hasOnlySizeAndTime() bool {
	onFileServer := place.SchemeOf(s.Requested).ServesFiles() || s.Validator.FromFileServer()
	return s.Validator.ETag == "" && onFileServer
}

// worthReading reports whether reading the source could still prove it unchanged, that is, whether its name, size and
// date match the copied version as far as they are known.
func worthReading(copied, source *Source) bool {
	modified := source.Validator.Modified()
	// If an SFTP or FTP server reports no date, this may be a new file with the same name and size. Some of these
	// servers delete a file once it is read, so reading it for a checksum would leave nothing to copy. See "no date on
	// SFTP, by content" in TestCompare.
	if modified.IsZero() && place.SchemeOf(source.Requested).ReadsUnchecked() {
		return false
	}
	sameSize := source.Size < 0 || source.Size == copied.Size
	// If the copied version is unknown, accept any date, unless the source is on a file server, which may delete a file
	// once it is read.
	acceptsAnyDate := copied.Validator.Empty() && !source.hasOnlySizeAndTime()
	sameDate := modified.Equal(copied.Validator.Modified()) || acceptsAnyDate
	return sameSize && sameDate && !differ(copied.Requested, source.Requested)
}

// crc64 returns a list with the CRC-64 of the content, or nil if it is not known.
func (r *Remembered) crc64() []content.Checksum {
	i := slices.IndexFunc(r.Checksums, func(c content.Checksum) bool { return c.Algorithm == content.CRC64 })
	if i < 0 {
		return nil
	}
	return r.Checksums[i : i+1]
}

// adopt checks a destination that no known transfer wrote. It counts as current if it has the source's size, is not
// older than the source, and matches the declared checksums.
func adopt(source *Source, destination Destination, policy Policy) Status {
	if source == nil {
		return NeedsSource
	}
	changed := source.Changed
	if changed.IsZero() {
		changed = source.Validator.Modified()
	}
	// S3 and some file systems store times with one-second precision. Truncate the source's time too, or a copy made in
	// the same second would look older than its source.
	if destination.Modified.Nanosecond() == 0 {
		changed = changed.Truncate(time.Second)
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
	// The request names or redirects to a different URL than before, as when "latest" points to a new release. ETags
	// and dates are comparable only for the same URL, since two files can share them by chance. Without this check, the
	// old release could count as current. See "other request" and "other final URL" in TestCompare.
	if differ(fetched.Requested, source.Requested) || differ(fetched.URL, source.URL) {
		return Different
	}
	was := fetched.Validator.Version(fetched.Size)
	now := source.Validator.Version(source.Size)
	// If the server stopped sending an ETag, only the dates are compared. Clear the old ETag so that Stable applies its
	// stricter age rule for dates. Otherwise a file rewritten within the precision of its date could count as
	// unchanged. See "fresh date, tag no longer reported" in TestCompare.
	if now.ETag == "" {
		was.ETag = ""
	}
	switch match := was.Compare(&now); {
	case match == content.Unequal, fetched.Validator.Contradicts(source.Validator):
		return Different
	case match == content.Incomparable:
		return Unproven
	// Equal versions are conclusive only if the file was not brand new when it was downloaded. nginx and Apache derive
	// the ETag from the size and time, so a file rewritten within the same second can keep both ETag and date, and the
	// stale copy would count as current forever. See "fresh date, tag made of it" in TestCompare.
	case was.Stable(place.SchemeOf(source.Requested)):
		return Unchanged
	// Some servers send the response time as Last-Modified, so their files always look brand new and would be
	// downloaded every time. If the date advanced but the ETag did not change, the ETag is not derived from the date
	// and can be trusted. See "date of each response, strong tag" in TestCompare.
	case was.ETag != "" && now.ModTime.After(was.ModTime):
		return Unchanged
	}
	return Unproven
}

// differ reports whether two values are known and unequal.
func differ(a, b string) bool { return a != "" && b != "" && a != b }

// CompareDestination is like [Compare], but disregards the source.
func CompareDestination(destination Destination, remembered *Remembered, checksums []content.Checksum) Status {
	if destination.Size != remembered.Size {
		return Different
	}
	return compareContent(destination, remembered, Policy{Checksums: checksums})
}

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

// compareTouched decides whether a destination that may have been modified or replaced since the transfer still has the
// same content. It uses checksums if possible.
func compareTouched(destination Destination, remembered *Remembered, policy Policy) Status {
	crc := remembered.crc64()
	switch {
	case crc != nil && !destination.Unreadable:
		return compareChecksums(crc, destination.Checksums)
	case len(policy.Checksums) > 0 && !destination.Unreadable:
		return compareChecksums(policy.Checksums, destination.Checksums)
	case differ(destination.Token, remembered.Token): // another transfer wrote it
		return Different
	case remembered.Upload == nil && destination.Unreadable && remembered.contradicts(destination.Modified):
		return Different
	case remembered.Upload == nil, policy.Strictness == ByVersion, destination.Size < 0, destination.Modified.IsZero():
		return Unproven
	case remembered.Upload.HasSet(destination.Modified, remembered.Finished):
		return Unchanged
	}
	return Different
}

// contradicts reports whether a modification time rules out that the download wrote the file. A downloaded file has
// either the source's time or a time during the download. It returns false for the zero time.
func (r *Remembered) contradicts(modified time.Time) bool {
	if modified.IsZero() || modified.Unix() == r.Validator.Modified().Unix() {
		return false
	}
	return modified.Before(r.Created.Add(-clockTolerance)) || modified.After(r.Finished)
}

// clockTolerance is the allowed clock skew between a server and the node.
const clockTolerance = 2 * time.Second

// HasSet reports whether a file with the given modification time could have been written by the upload, which ended at
// finished. An uploaded file has either the source's time or, if the server cannot set times, a time during the upload.
func (u *Upload) HasSet(modified, finished time.Time) bool {
	during := modified.After(u.Created.Add(-clockTolerance)) && modified.Before(finished.Add(clockTolerance))
	return during || modified.Unix() == u.Modified.Unix()
}

// untouched reports whether the destination is unchanged since it was published.
func untouched(destination Destination, remembered *Remembered) bool {
	// An uploaded file may have been replaced by another with the same size and time. Servers store no upload token, so
	// the comparison below would match two empty tokens. Always check an uploaded file further, by checksum if
	// possible. See "upload with other content" in TestCompare.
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
