// Package evidence decides whether two files have the same content. Syncs use it to skip copies, and moves to
// decide whether a source can be removed. See docs/adr/copying.md for the design.
//
// [Judge] takes the known facts about both files and the required [Strength]. It returns either a [Result] or
// the cheapest [Action] that can produce one, such as reading a file. Package filecompare executes the action
// and calls Judge again. This package does no I/O.
//
// Files are reported as different only based on sizes or on checksums computed from the content. A result is
// never based on evidence weaker than the required strength; table.go lists the strength of each kind.
//
// [Submission.Yields] decides whether a delayed job must leave a file untouched; see docs/adr/waiting.md.
//
// In this package, a "place" is the disk, bucket or server that holds a file.
package evidence

import (
	"slices"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// Strength specifies how reliable the evidence for a result must be. Evidence of one strength also satisfies all lower
// strengths.
type Strength int

// Strength values, weakest first.
const (
	// Likely is the weakest level of evidence. It accepts everything that Proof does, plus checksums supplied by a
	// file's writer and, if [Question.Now] is set, equal modification times.
	Likely Strength = iota
	// Proof requires that each file be read, or have a checksum that its disk, bucket or server computed or verified.
	// It is strong enough to justify removing the source.
	Proof
	// Bytes requires reading both files and comparing their CRC-64.
	Bytes
	// Digest requires reading both files and comparing their SHA-256.
	Digest
)

// Origin describes where a checksum came from. Lower values are more reliable.
type Origin int

// Origin values. Only a computed checksum can prove that files differ.
const (
	// Computed is a checksum that godwit or the server computed from the content.
	Computed Origin = iota
	// Stored is a checksum that the server stores but any writer can set, such as an Azure blob's MD5.
	Stored
	// Noted is a checksum that the uploader put in an object's user metadata.
	Noted
	// Tag is an ETag that looks like a checksum. It may not be one, for example in an encrypted bucket.
	Tag
)

// Sum is a checksum with its origin.
type Sum struct {
	content.Checksum
	Origin Origin
}

// File holds the known facts about one of the two files being compared.
type File struct {
	// Size is in bytes; negative if unknown.
	Size int64
	// Time holds the modification time that a copy of the file would get, and a local file's ctime.
	Time content.Version
	// Undated is set if the file is an object with no modification time in its metadata, so Time is its upload time.
	// That time can be compared when the object is the source, but not when it is the copy.
	Undated bool
	// Sums lists the checksums, most reliable first. Refuted lists the checksums that the content was found not to
	// match.
	Sums    []Sum
	Refuted []content.Checksum

	// Local is set if reading the file is cheap.
	Local bool
	// Describable is set if the file may have stored checksums that have not been fetched yet.
	Describable bool
	// NoRead is set if the file cannot be read.
	NoRead bool
	// Read is set if the file was read during this comparison.
	Read bool
}

// Add records a checksum, ignoring the zero value and all-zero ETags. It replaces f.Sums rather than modifying it in
// place.
func (f *File) Add(sum content.Checksum, origin Origin) {
	digits, _, _ := strings.Cut(sum.Digits, "-")
	// Some S3 servers report an all-zero ETag for every object without a known checksum. Treating that as a checksum
	// would make any two such objects of the same size equal, and a sync would skip a file that differs. See "tags of
	// zeros" in TestJudge.
	zeroTag := origin == Tag && strings.Trim(digits, "0") == ""
	if sum.Algorithm == "" || zeroTag {
		return
	}
	f.Sums = append(slices.Clone(f.Sums), Sum{Checksum: sum, Origin: origin})
	slices.SortStableFunc(f.Sums, func(a, b Sum) int { return int(a.Origin - b.Origin) })
}

// computed returns the file's computed checksum for the given algorithm.
func (f *File) computed(algorithm string) (content.Checksum, bool) {
	i := slices.IndexFunc(f.Sums, func(s Sum) bool { return s.Origin == Computed && s.Algorithm == algorithm })
	if i < 0 {
		return content.Checksum{}, false
	}
	return f.Sums[i].Checksum, true
}

// Budget limits which files a comparison may read. It is for callers that simply copy the file again if the result is
// [Unknown].
type Budget int

// Budget values.
const (
	// ReadAnything reads both files if necessary.
	ReadAnything Budget = iota
	// ReadSource allows reading local files and a remote source, but not a remote copy. The remote source is not read
	// if the copy is already known not to match a checksum that the source reports.
	ReadSource
	// ReadLocal reads only local files.
	ReadLocal
)

// Question is a request to check whether a file is a copy of a source.
type Question struct {
	Need         Strength
	Budget       Budget
	Source, Copy File
	// Now, if set, allows equal modification times as evidence; see [TimeShowsCopy].
	Now time.Time
	// WithinStore is set if godwit made the copy from this source and both are in the same store. Equal checksums are
	// then trusted regardless of their origin, because the same store produced both.
	WithinStore bool
}

// Result is the outcome of a comparison; see [Question].
type Result int

// Result values.
const (
	// Unknown indicates that the comparison is not finished, or that it would require reading a file that NoRead or the
	// budget rules out.
	Unknown Result = iota
	Different
	Equal
	// EqualByTime indicates that only sizes and modification times were compared.
	EqualByTime
)

// Action is a way to gather evidence.
type Action int

// Action values.
const (
	// Done indicates that the comparison is finished.
	Done Action = iota
	// Describe fetches a file's checksums and modification time.
	Describe
	// Read reads a file, and computes its CRC-64.
	Read
	// Hash is like Read, and also computes the SHA-256.
	Hash
)

// Step is either a result or the next action to take.
type Step struct {
	Result Result
	Action Action
	// OnCopy is set if the action applies to the copy rather than the source.
	OnCopy bool
	// Test, if set, is a checksum to check the content against during a Read.
	Test content.Checksum
}

// cargoTime is the Unix time of the files in a Rust crate.
const cargoTime = 1153704088

// IsPackageDate reports whether t is a fixed timestamp that a packaging tool assigns to the files of every release:
// 1970 in container images, 1980 in ZIP archives, 1985 in npm, or the constant used in Rust crates.
func IsPackageDate(t time.Time) bool {
	return !t.IsZero() && (t.Year() < 1990 || t.Unix() == cargoTime)
}

// isPlaceholder reports whether t may be a fixed timestamp set by a packaging tool. Besides the dates in
// [IsPackageDate], tools use midnight in some time zone, such as 2010-01-01 in Bazel or 2020-02-02 in Python wheels. If
// a real time is mistaken for a placeholder, the only cost is that the file is read.
func isPlaceholder(t, now time.Time) bool {
	const zoneStep = 15 * time.Minute
	round := t.Truncate(zoneStep).Equal(t) && t.Before(now.AddDate(-1, 0, 0))
	return round || IsPackageDate(t)
}

// IsUndated reports whether a local file's timestamps are placeholders that cannot distinguish it from another file. A
// device without a clock gives the same date to the files on all its memory cards. On FAT that date is also the ctime,
// which would otherwise distinguish them.
func IsUndated(modified, changed, now time.Time) bool {
	return !changed.IsZero() && isPlaceholder(changed, now) && isPlaceholder(modified, now)
}

// TimeShowsCopy reports whether one file's modification time appears to have been copied from the other.
//
// Different files can have equal times too: two releases of a package share a placeholder time, and two files written
// at the same moment share a real time. If their sizes were also equal, a sync would never copy the new content. A time
// is therefore ignored if it is a placeholder, if it is very recent, or if it equals the ctime of both files, which
// shows that it was never set explicitly. See "npm", "recent" and "written in one tick" in TestTimeShowsCopy.
func TimeShowsCopy(a, b *content.Version, now time.Time) bool {
	timeOnly := content.Version{ModTime: a.ModTime, Seen: now}
	neverSet := a.Changed.Equal(a.ModTime) && b.Changed.Equal(b.ModTime)
	if !a.SameTime(b) || neverSet {
		return false
	}
	return !isPlaceholder(a.ModTime, now) && timeOnly.Stable(place.Scheme{})
}
