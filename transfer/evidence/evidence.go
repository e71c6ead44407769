// Package evidence decides whether two files have the same content. [Judge] takes what is known about them
// and the required [Strength], and returns either a verdict or the cheapest step that can lead to one.
// Package filecompare executes the steps.
//
// This package is not a supported API, and may change in any release.
package evidence

import (
	"slices"
	"strings"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

// Strength is what a verdict must rest on. Each strength satisfies those before it.
type Strength int

// The strengths.
const (
	// Likely also accepts checksums that a writer has stored, and equal times if [Question.Now] is set.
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
	// Computed: the checksum was computed from the content, by godwit or by the place.
	Computed Origin = iota
	// Stored: the place keeps the checksum, but any writer can set it, as with the MD5 of a blob in Azure.
	Stored
	// Noted: the uploader has put the checksum into user metadata. A program that edits an object may keep
	// the note of the earlier content, but not its time.
	Noted
	// Tag: the entity tag of a store has the form of a checksum.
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
	// Undated means that an object has only the time of its upload. Its copies get that time, but it is not
	// the time of the object's own source.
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

// Add records a checksum, unless it is the zero value or a tag of zeros, which some servers report
// for all objects whose checksum they lack. It does not modify the earlier slice.
func (f *File) Add(sum content.Checksum, origin Origin) {
	digits, _, _ := strings.Cut(sum.Digits, "-")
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
	// ReadSource reads local files, and a source on a server unless the copy lacks a checksum that the source reports.
	// That checksum may be no hash of the content, but the read would cost as much as a needless copy.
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

// Verdict is the answer to a [Question].
type Verdict int

// The verdicts.
const (
	// Unknown is the verdict while steps remain, and if a file would have to be read that has NoRead set or
	// exceeds the budget.
	Unknown Verdict = iota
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
	Verdict Verdict
	Action  Action
	// OnCopy means that the action applies to the copy, and not to the source.
	OnCopy bool
	// Test, unless it is the zero value, is a checksum that Read must confirm or refute.
	Test content.Checksum
}

// cargoTime is the Unix time of the files in a Rust crate.
const cargoTime = 1153704088

// IsPackageDate reports whether a time is a constant that a packer gives to the files of every release: 1970 in
// container images, 1980 in ZIP archives, 1985 in npm, or that of Rust crates.
func IsPackageDate(t time.Time) bool {
	return !t.IsZero() && (t.Year() < 1990 || t.Unix() == cargoTime)
}

// isPlaceholder reports whether a time may be such a constant. Other packers choose a midnight in some time zone, such
// as 2010-01-01 in Bazel or 2020-02-02 in Python wheels. A real time that looks like one only costs a read.
func isPlaceholder(t, now time.Time) bool {
	const zoneStep = 15 * time.Minute
	round := t.Truncate(zoneStep).Equal(t) && t.Before(now.AddDate(-1, 0, 0))
	return round || IsPackageDate(t)
}

// TimeShowsCopy reports whether one file seems to have got its modification time from the other. A time
// does not count if files can share it by chance: if it is a placeholder, if it is shortly before now, or
// if it is still the change time of both.
func TimeShowsCopy(a, b *content.Version, now time.Time) bool {
	timeOnly := content.Version{ModTime: a.ModTime, Seen: now}
	neverSet := a.Changed.Equal(a.ModTime) && b.Changed.Equal(b.ModTime)
	return a.SameTime(b) && !isPlaceholder(a.ModTime, now) && timeOnly.Stable(place.Scheme{}) && !neverSet
}
