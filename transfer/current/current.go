// Package current decides whether a destination holds the content that its source has now.
//
// A destination is current if the version at the source equals the version that was fetched (see
// [content.Version.Compare]), and the destination has not changed since. If equality cannot be proven,
// the content is downloaded again.
package current

import (
	"slices"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// Source describes the content at a source.
type Source struct {
	Validator content.Validator
	// Requested identifies the source that the download names, ignoring any signature. URL is the
	// final URL after redirects, without query and userinfo. Both are "" if they are not known.
	Requested, URL string
	// Size is in bytes, or content.UnknownSize.
	Size int64
	// Changed is when a file or object in a store was last changed in any way; zero for servers.
	Changed time.Time
}

// Destination describes the file or object at a destination.
type Destination struct {
	// Hidden: the store does not permit reading the destination. The other fields are empty.
	Hidden bool
	// Size is in bytes.
	Size int64
	// Modified is the modification time, Changed the time of the last change of any kind.
	Modified, Changed time.Time
	// ETag changes whenever the content changes, and may also change at other times. Token is the
	// token of the transfer that published the content, or "".
	ETag, Token string
	// Checksums are the known digests of the content.
	Checksums []content.Checksum
}

// Remembered describes the last download to a destination.
type Remembered struct {
	// Source is what was fetched. Its Size is the number of bytes stored.
	Source
	// Stored is the ETag of the destination after the download. If a record has no Stored, only
	// Token and Finished identify the result. Finished is the time at which the download ended.
	Stored, Token string
	Finished      time.Time
	// Checksums are the known digests of the content.
	Checksums []content.Checksum
	// Adopted: the destination was not downloaded, but accepted under [Policy.Adopt].
	Adopted bool
}

// Policy specifies which destinations the caller accepts as current.
type Policy struct {
	// Adopt accepts a destination without a remembered download if it has the size of the source
	// and is not older than the source.
	Adopt bool
	// TrustHidden assumes that a destination that cannot be read (see [Destination.Hidden]) still
	// holds the remembered download.
	TrustHidden bool
	// Checksums are the declared digests, which the destination must have.
	Checksums []content.Checksum
}

// Verdict is the result of [Compare].
type Verdict int

// The verdicts.
const (
	// Unproven: nothing proves that the destination is current.
	Unproven Verdict = iota
	// Different: the destination is not current.
	Different
	// Unchanged: the destination is current.
	Unchanged
	// NeedsSource: the verdict depends on the source, which was not given.
	NeedsSource
	// NeedsChecksums means that the verdict depends on digests of the destination that were not
	// given. The caller must supply the CRC-64 and a digest for each algorithm in
	// [Policy.Checksums].
	NeedsChecksums
)

// String returns the name of the verdict.
func (v Verdict) String() string {
	return [...]string{"unproven", "different", "unchanged", "needs source", "needs checksums"}[v]
}

// Compare reports whether the destination holds the current content of the source. Source is nil if
// the source has not been queried, and remembered is nil if no earlier download is known. Compare
// asks for the source and for digests only when the verdict depends on them.
func Compare(source *Source, destination Destination, remembered *Remembered, policy Policy) Verdict {
	switch {
	case destination.Hidden && (remembered == nil || !policy.TrustHidden):
		return Unproven
	case !policy.Adopt && (remembered == nil || remembered.Adopted):
		return Unproven
	case remembered == nil:
		return adopt(source, destination, policy)
	case !destination.Hidden && destination.Size != remembered.Size:
		return Different
	}
	fetched := remembered.Validator.Version(remembered.Size)
	switch {
	case fetched.ETag == "" && !fetched.Settled(place.Scheme{}):
		return Unproven
	case source == nil:
		return NeedsSource
	}
	if v := compareSources(&remembered.Source, source); v != Unchanged {
		return v
	}
	return compareContent(destination, remembered, policy)
}

// adopt judges a destination of unknown origin by size and time.
func adopt(source *Source, destination Destination, policy Policy) Verdict {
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

// compareSources compares what was fetched with what the source has now.
func compareSources(fetched, source *Source) Verdict {
	if differ(fetched.Requested, source.Requested) || differ(fetched.URL, source.URL) {
		return Different // tags and dates say nothing about two resources
	}
	was := fetched.Validator.Version(fetched.Size)
	now := source.Validator.Version(source.Size)
	if now.ETag == "" {
		was.ETag = "" // the date alone must be settled
	}
	switch match := was.Compare(&now); {
	case match == content.Unequal, fetched.Validator.Contradicts(source.Validator):
		return Different
	case match == content.Incomparable:
		return Unproven
	case was.Settled(place.SchemeOf(source.Requested)):
		return Unchanged
	case was.ETag != "" && now.ModTime.After(was.ModTime):
		return Unchanged // the tag has outlasted the date, so it is not derived from it
	}
	return Unproven
}

// differ reports whether two values are known and unequal.
func differ(a, b string) bool { return a != "" && b != "" && a != b }

// compareContent reports whether the destination still holds the remembered download, and whether
// the download has the declared digests. A destination that was only touched, by chmod for example,
// is recognized by its CRC-64.
func compareContent(destination Destination, remembered *Remembered, policy Policy) Verdict {
	if !destination.Hidden && !untouched(destination, remembered) {
		i := slices.IndexFunc(remembered.Checksums, func(c content.Checksum) bool { return c.Algorithm == content.CRC64 })
		if i < 0 {
			return Unproven
		}
		if v := compareChecksums(remembered.Checksums[i:i+1], destination.Checksums); v != Unchanged {
			return v
		}
	}
	return compareChecksums(policy.Checksums, slices.Concat(destination.Checksums, remembered.Checksums))
}

// untouched reports whether nothing has happened to the destination since it was published.
func untouched(destination Destination, remembered *Remembered) bool {
	if remembered.Stored != "" {
		return destination.ETag == remembered.Stored
	}
	return destination.Token == remembered.Token && !destination.Changed.After(remembered.Finished)
}

// compareChecksums compares each wanted digest with the first known digest in its algorithm.
func compareChecksums(wanted, known []content.Checksum) Verdict {
	verdict := Unchanged
	for _, want := range wanted {
		switch i := slices.IndexFunc(known, func(c content.Checksum) bool { return c.Algorithm == want.Algorithm }); {
		case i < 0:
			verdict = NeedsChecksums
		case known[i] != want:
			return Different
		}
	}
	return verdict
}
