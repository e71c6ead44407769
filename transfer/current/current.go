// Package current decides whether a destination is up to date with its source. Nodes use it when a download,
// upload or move is run again, to skip unnecessary copies. See docs/adr/copying.md for the design.
//
// A destination is current if the source still has the copied version (see [content.Version.Compare]) and the
// destination is unmodified. A false positive leaves stale data, while a false negative usually costs only a
// copy. When in doubt, the file is therefore copied again, unless the [Strictness] rules out another copy.
//
// [Compare] does no I/O. It returns either a final [Status] (Unchanged, Different or Unproven) or one that
// requests more information. The caller fetches it and calls Compare again.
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
	// Missing means that the source does not exist. The other fields are then empty.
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
	// Missing means that the destination does not exist. Hidden means that its server refuses to describe it,
	// as a server does that only accepts uploads. In both cases the other fields are empty.
	Missing, Hidden bool
	// Unreadable means that the destination can be described, but its content cannot be read, or not in time.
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
	// Token and Finished identify the result. Created and Finished are the times of the download.
	Stored, Token     string
	Created, Finished time.Time
	// Checksums are the known digests of the content.
	Checksums []content.Checksum
	// Adopted means that the destination was not downloaded, but accepted under [Policy.Adopt].
	Adopted bool
	// Upload is nil for a download.
	Upload *Upload
}

// Upload describes a transfer to a server. A server keeps no mark of the transfer, and another file may
// have the same size and time, so only the content identifies the result.
type Upload struct {
	// Created is when the upload was created, and Modified the time that it gave to the file.
	Created, Modified time.Time
	// Skipped means that the upload has sent nothing, because it was told to keep a file that already
	// existed.
	Skipped bool
}

// Strictness says how [Compare] treats facts that are in doubt. The caller chooses it by what would happen if
// the file were copied again.
type Strictness int

// The levels of strictness.
const (
	// ByVersion is for a file that can simply be copied again. The source counts as unchanged only if its version is
	// equal and stable (see [content.Version.Stable]). It is read only if it is a local file without a real date.
	ByVersion Strictness = iota
	// ByContent is for a file whose second copy would be refused, or would be a duplicate. If the version of
	// the source is in doubt, the source is read and its checksum is compared. An uploaded file that cannot
	// be read is accepted by its size and time.
	ByContent
	// Lenient is for a transfer that cannot be repeated: a move, or a transfer whose id the user has chosen.
	// It is like ByContent, but also accepts a missing source, and a destination that is not known to differ.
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
	// Unproven means that the destination may be current, but nothing proves it.
	Unproven Status = iota
	// Different means that the destination is not current.
	Different
	// Unchanged means that the destination is current.
	Unchanged
	// NeedsSource means that the status depends on the source, which was not given.
	NeedsSource
	// NeedsChecksums means that the status depends on digests of the destination that were not
	// given. The caller must supply the CRC-64 and a digest for each algorithm in
	// [Policy.Checksums].
	NeedsChecksums
	// NeedsSourceChecksum means that the status depends on the CRC-64 of the source, which was not given.
	NeedsSourceChecksum
)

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
	if v := compareSource(source, destination, remembered, policy); v != Unchanged {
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
	return compareSource(source, Destination{}, remembered, Policy{Strictness: ByVersion})
}

// compareSource reports whether the source still has the content that was copied.
func compareSource(source *Source, destination Destination, remembered *Remembered, policy Policy) Status {
	copied := remembered.Validator.Version(remembered.Size)
	switch {
	// The copied version had no entity tag and no reliable date. No answer of the source could prove it
	// unchanged, so the request is saved.
	case policy.Strictness == ByVersion && copied.ETag == "" && !copied.Stable(place.Scheme{}):
		return Unproven
	case source == nil:
		return NeedsSource
	// A move has copied its file and removed the source, and the request is then repeated, for example
	// because its response was lost. The missing source is the expected result. Without this case, the
	// repeated move would fail although the file has arrived. TestCompare shows this, in the case "missing
	// source, lenient".
	case source.Missing && policy.Strictness == Lenient:
		return Unchanged
	case source.Missing:
		return Different
	// A file on an FTP or SFTP server was copied, and was then rewritten with the same size and modification
	// time. The server shows no difference. The user repeats the copy with --if-exists overwrite, and without
	// this case would keep the old content and be told that it is current. TestCompare shows this, in the
	// case "overwrite from FTP".
	case policy.Strictness == ByVersion && policy.Overwrite && source.hasOnlySizeAndTime():
		return Unproven
	}
	status := compareVersions(&remembered.Source, source)
	crc := remembered.crc64()
	switch {
	// The next memory card of a device without a clock has a file of the same name, size and date. Unless the file is
	// read, the copy of the first would count as current. TestCompare shows this, in the case "card without dates".
	case status == Unchanged && crc != nil && source.isUndated(remembered.Finished):
	case status == Unchanged, policy.Strictness == ByVersion, !worthReading(&remembered.Source, source):
		return status
	// The record may have no CRC, as when a download finds its result after a crash. An unmodified destination then
	// supplies it. A file server is not read for this, because it may delete the file. See "found result" in TestCompare.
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

// isUndated is [evidence.IsUndated] for a local source. An upload does not know the change time.
func (s *Source) isUndated(now time.Time) bool {
	modified := s.Validator.Modified()
	return place.SchemeOf(s.Requested).IsLocal() && evidence.IsUndated(modified, cmp.Or(s.Changed, modified), now)
}

// hasOnlySizeAndTime reports whether the source is on a file server that has no entity tags.
func (s *Source) hasOnlySizeAndTime() bool {
	return s.Validator.ETag == "" && (place.SchemeOf(s.Requested).ServesFiles() || s.Validator.FromFileServer())
}

// worthReading reports whether reading the source may still show that it is unchanged: it has the name, the
// size and the date of what was copied, as far as they are known.
func worthReading(copied, source *Source) bool {
	modified := source.Validator.Modified()
	// An SFTP or FTP server reports no date, so the file may be a new one with the name and size of the last.
	// Some of these servers deliver a file only once. Reading it just for a checksum would consume it, and
	// the copy that follows would find nothing. TestCompare shows this, in the case "no date on SFTP, by
	// content".
	if modified.IsZero() && place.SchemeOf(source.Requested).ReadsUnchecked() {
		return false
	}
	sameSize := source.Size < 0 || source.Size == copied.Size
	// An unknown version matches any date, except on a file server, which may delete a file once it has been read.
	sameDate := modified.Equal(copied.Validator.Modified()) || (copied.Validator.Empty() && !source.hasOnlySizeAndTime())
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

// adopt judges a destination that no known transfer has written. It counts as current if it has the size of
// the source, is not older than the source, and has the declared checksums.
func adopt(source *Source, destination Destination, policy Policy) Status {
	if source == nil {
		return NeedsSource
	}
	changed := source.Changed
	if changed.IsZero() {
		changed = source.Validator.Modified()
	}
	// S3 and some file systems keep whole seconds. A copy made in the same second would otherwise look older
	// than its source.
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
	// The destination was downloaded from one URL, and the request now names or is redirected to another, as
	// when "latest" points to a new release. Entity tags and dates compare only versions of one URL, and two
	// files can have the same by chance. Without this check the old release would count as current.
	// TestCompare shows this, in the cases "other request" and "other final URL".
	if differ(fetched.Requested, source.Requested) || differ(fetched.URL, source.URL) {
		return Different
	}
	was := fetched.Validator.Version(fetched.Size)
	now := source.Validator.Version(source.Size)
	// The server sent an entity tag with the download, and sends none now, so only the dates are compared. A
	// date must be much older than a tag before it is reliable. With the old tag left in place, Stable would
	// apply the rule for tags, and a file that was rewritten within the precision of its date could count as
	// unchanged. TestCompare shows this, in the case "fresh date, tag no longer reported".
	if now.ETag == "" {
		was.ETag = ""
	}
	switch match := was.Compare(&now); {
	case match == content.Unequal, fetched.Validator.Contradicts(source.Validator):
		return Different
	case match == content.Incomparable:
		return Unproven
	// The versions are equal, but that is a proof only if the file was not brand new at its download. nginx
	// and Apache derive the tag from the size and the time, so a file that is rewritten within the same
	// second can keep both tag and date. Without this condition the first content would count as current
	// forever. TestCompare shows this, in the case "fresh date, tag made of it".
	case was.Stable(place.SchemeOf(source.Requested)):
		return Unchanged
	// Some servers send the time of each response as Last-Modified, so their files always look brand new.
	// Here the date has advanced while the tag has stayed the same. The tag is therefore not derived from the
	// date, and can be trusted. Without this case, such a file would be downloaded again every time.
	// TestCompare shows this, in the case "date of each response, strong tag".
	case was.ETag != "" && now.ModTime.After(was.ModTime):
		return Unchanged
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

// contradicts reports whether a download cannot have given its file this modification time. It sets a time during
// the download, or that of the source. A zero time contradicts nothing.
func (r *Remembered) contradicts(modified time.Time) bool {
	if modified.IsZero() || modified.Unix() == r.Validator.Modified().Unix() {
		return false
	}
	return modified.Before(r.Created.Add(-clockTolerance)) || modified.After(r.Finished)
}

// clockTolerance is how far the clock of a server may be from that of the node.
const clockTolerance = 2 * time.Second

// HasSet reports whether the upload, which ended at finished, may have given a file its modification time.
// That is the time of the upload's source or, on a server that cannot set times, a time during the upload.
func (u *Upload) HasSet(modified, finished time.Time) bool {
	during := modified.After(u.Created.Add(-clockTolerance)) && modified.Before(finished.Add(clockTolerance))
	return during || modified.Unix() == u.Modified.Unix()
}

// untouched reports whether nothing has happened to the destination since it was published.
func untouched(destination Destination, remembered *Remembered) bool {
	// A file was uploaded, and someone may since have replaced it with another of the same size and time. A
	// server keeps no token of the upload, so the comparisons below would find two empty tokens equal, and
	// the other file would count as current. An uploaded file is therefore always checked further, if
	// possible by its checksum. TestCompare shows this, in the case "upload with other content".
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
