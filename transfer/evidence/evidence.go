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

// Strength is how reliable the evidence for a verdict must be. Evidence of one strength also satisfies the
// strengths before it.
type Strength int

// The strengths.
const (
	// Likely is the weakest strength. Besides what Proof accepts, it accepts checksums that a writer has
	// stored with a file, and equal modification times if [Question.Now] is set.
	Likely Strength = iota
	// Proof needs the bytes of each file, or a checksum that its place has computed or verified. It allows
	// the removal of a source.
	Proof
	// Bytes reads both files, and compares their CRC-64.
	Bytes
	// Digest reads both files, and compares their SHA-256.
	Digest
)

// Origin says how far a checksum can be trusted. A lower value is more reliable.
type Origin int

// The origins. Only a computed checksum can show a difference.
const (
	// Computed means that godwit or the place has computed the checksum from the content.
	Computed Origin = iota
	// Stored means that the place keeps the checksum, but any writer can set it, as with the MD5 of a blob in
	// Azure.
	Stored
	// Noted means that the uploader has put the checksum into the user metadata of an object.
	Noted
	// Tag means that the entity tag of an object looks like a checksum. It need not be one, for example in an
	// encrypted bucket.
	Tag
)

// Sum is a checksum with its origin.
type Sum struct {
	content.Checksum
	Origin Origin
}

// File is what is known about one of two files.
type File struct {
	// Size is in bytes; negative if unknown.
	Size int64
	// Time has the modification time that a copy of the file gets, and the change time of a local file.
	Time content.Version
	// Undated means that an object has no modification time in its metadata, so Time is that of its upload. A
	// copy of the object gets that time. But if the object is itself a copy, its time says nothing about its
	// source.
	Undated bool
	// Sums has the most reliable checksum first. Refuted has the checksums that the content was found not
	// to have.
	Sums    []Sum
	Refuted []content.Checksum

	// Local means that reading the file is cheap.
	Local bool
	// Describable means that the place may have checksums, and has not been asked for them.
	Describable bool
	// NoRead means that the file cannot be read.
	NoRead bool
	// Read means that the file was read during this comparison.
	Read bool
}

// Add records a checksum, unless it is the zero value or an entity tag of zeros. It does not modify the
// earlier slice.
func (f *File) Add(sum content.Checksum, origin Origin) {
	digits, _, _ := strings.Cut(sum.Digits, "-")
	// Some S3 servers report an entity tag of zeros for every object whose checksum they lack. If that
	// counted as a checksum, any two such objects of one size would be equal, and a sync would skip a file
	// that differs. TestJudge shows this, in the case "tags of zeros".
	if sum.Algorithm == "" || (origin == Tag && strings.Trim(digits, "0") == "") {
		return
	}
	f.Sums = append(slices.Clone(f.Sums), Sum{Checksum: sum, Origin: origin})
	slices.SortStableFunc(f.Sums, func(a, b Sum) int { return int(a.Origin - b.Origin) })
}

// computed returns the computed checksum in an algorithm.
func (f *File) computed(algorithm string) (content.Checksum, bool) {
	i := slices.IndexFunc(f.Sums, func(s Sum) bool { return s.Origin == Computed && s.Algorithm == algorithm })
	if i < 0 {
		return content.Checksum{}, false
	}
	return f.Sums[i].Checksum, true
}

// Budget limits what is read, for a caller that copies the file if the verdict is [Unknown].
type Budget int

// The budgets.
const (
	// ReadAnything reads both files if necessary.
	ReadAnything Budget = iota
	// ReadSource reads local files, and also a source on a server. It does not read that source if the copy
	// was found not to have a checksum that the source reports.
	ReadSource
	// ReadLocal reads only local files.
	ReadLocal
)

// Question asks whether a file is a copy of a source.
type Question struct {
	Need         Strength
	Budget       Budget
	Source, Copy File
	// Now, if set, lets equal modification times count; see [TimeShowsCopy].
	Now time.Time
	// WithinStore means that godwit has written the copy from this source, and one store has both. Equal
	// checksums then count whatever their origin, because that store has derived them.
	WithinStore bool
}

// Result is the answer to a [Question].
type Result int

// The verdicts.
const (
	// Unknown is the verdict while steps remain, and if a file would have to be read that has NoRead set or
	// exceeds the budget.
	Unknown Result = iota
	Different
	Equal
	// EqualByTime means that only sizes and modification times were compared.
	EqualByTime
)

// Action is a way to gather evidence.
type Action int

// The actions.
const (
	// Done ends a comparison.
	Done Action = iota
	// Describe asks the place for the checksums and the time of a file.
	Describe
	// Read reads a file, and computes its CRC-64.
	Read
	// Hash is like Read, and also computes the SHA-256.
	Hash
)

// Step is a verdict, or the next action.
type Step struct {
	Result Result
	Action Action
	// OnCopy means that the action applies to the copy, and not to the source.
	OnCopy bool
	// Test, unless it is the zero value, is a checksum that Read must confirm or refute.
	Test content.Checksum
}

// cargoTime is the Unix time of the files in a Rust crate.
const cargoTime = 1153704088

// IsPackageDate reports whether a time is a constant that a packaging tool gives to the files of every
// release: 1970 in container images, 1980 in ZIP archives, 1985 in npm, or that of Rust crates.
func IsPackageDate(t time.Time) bool {
	return !t.IsZero() && (t.Year() < 1990 || t.Unix() == cargoTime)
}

// isPlaceholder reports whether a time may be a constant of a packaging tool. Besides those of
// [IsPackageDate], tools choose a midnight in some time zone, such as 2010-01-01 in Bazel or 2020-02-02 in
// Python wheels. If a real time is mistaken for a placeholder, the only cost is that the file is read.
func isPlaceholder(t, now time.Time) bool {
	const zoneStep = 15 * time.Minute
	round := t.Truncate(zoneStep).Equal(t) && t.Before(now.AddDate(-1, 0, 0))
	return round || IsPackageDate(t)
}

// IsUndated reports whether the times of a local file cannot tell it from another. A device without a clock gives the
// files on all its cards the same date. On FAT that is also the change time, which elsewhere tells files apart.
func IsUndated(modified, changed, now time.Time) bool {
	return !changed.IsZero() && isPlaceholder(changed, now) && isPlaceholder(modified, now)
}

// TimeShowsCopy reports whether one file seems to have got its modification time from the other, as a copy
// does.
//
// Different files can also have equal times: two releases of a package have the same placeholder time, and
// two files that were written at the same moment have the same real time. If their sizes are equal too, a
// sync would take one for a copy of the other, and never copy the new content. So a time does not count if it
// is a placeholder, if it is shortly before now, or if it is still the status change time of both files,
// which shows that nobody has set it. TestTimeShowsCopy shows this, in the cases "npm", "recent" and "written
// in one tick".
func TimeShowsCopy(a, b *content.Version, now time.Time) bool {
	timeOnly := content.Version{ModTime: a.ModTime, Seen: now}
	neverSet := a.Changed.Equal(a.ModTime) && b.Changed.Equal(b.ModTime)
	return a.SameTime(b) && !isPlaceholder(a.ModTime, now) && timeOnly.Stable(place.Scheme{}) && !neverSet
}
