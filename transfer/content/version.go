package content

import (
	"strconv"
	"time"

	"godwit/transfer/place"
)

// Kind is the type of a listed file.
type Kind uint8

// The kinds.
const (
	Regular Kind = iota
	Link
	// Special is a device, a pipe or a socket.
	Special
)

// Version identifies the content of a file as far as its server allows. Whether a copy is current is
// decided by [Version.Compare] and [Version.Stable], for every command and every kind of place.
type Version struct {
	Kind Kind
	// Size is in bytes; negative if unknown.
	Size int64
	// ModTime is zero if unknown. Precision is its granularity.
	ModTime   time.Time
	Precision time.Duration
	// Changed is the status change time of a local file; zero elsewhere.
	Changed time.Time
	// ETag is "" if the server reports none. For a link, it is the link's target.
	ETag string
	// Seen is when the server has reported the version, by its own clock if it tells the time; zero
	// for a listing. It is not later than the start of reading, and is not part of the version.
	Seen time.Time
	// Mode has the permission bits of a local file, or those that an SFTP server reports; zero elsewhere. It is not part of the content.
	Mode uint32
}

// Match is the result of [Version.Compare].
type Match int

// The results of a comparison.
const (
	// Incomparable: the versions have neither entity tags nor precise times in common.
	Incomparable Match = iota
	Unequal
	Equal
)

// Compare compares two versions of one file. Entity tags take precedence over times. Times are
// compared only for equality, because a new version may have an earlier time.
//
// Equal versions prove equal content only if the earlier one was [Version.Stable].
func (v *Version) Compare(o *Version) Match {
	equalIf := func(equal bool) Match {
		if equal {
			return Equal
		}
		return Unequal
	}
	switch {
	case v.Kind != o.Kind:
		return Unequal
	case v.Kind == Link:
		return equalIf(v.ETag == o.ETag)
	case v.Size >= 0 && o.Size >= 0 && v.Size != o.Size:
		return Unequal
	case v.ETag != "" && o.ETag != "":
		return equalIf(v.ETag == o.ETag)
	case !v.hasPreciseTime() || !o.hasPreciseTime():
		return Incomparable
	case !v.Changed.IsZero() && !o.Changed.IsZero() && !v.Changed.Equal(o.Changed):
		return Unequal
	}
	return equalIf(v.SameTime(o))
}

// Same reports whether two versions of one file are conclusive and equal.
func (v *Version) Same(o *Version) bool {
	return v.Conclusive() && o.Conclusive() && v.Compare(o) == Equal
}

// SurvivesAs reports whether another version agrees with v in all that a rename keeps. Entity tags and the
// status change time are not among that.
func (v *Version) SurvivesAs(o *Version) bool {
	kept := *v
	kept.Changed = time.Time{}
	if v.Kind == Regular {
		kept.ETag = ""
	}
	return kept.Compare(o) != Unequal
}

// Conclusive reports whether the version has a size, and an entity tag or a precise time.
func (v *Version) Conclusive() bool {
	return v.Kind != Regular || (v.Size >= 0 && (v.ETag != "" || v.hasPreciseTime()))
}

// SameTime reports whether two precise modification times are equal at the coarser of their precisions.
func (v *Version) SameTime(o *Version) bool {
	if !v.hasPreciseTime() || !o.hasPreciseTime() {
		return false
	}
	precision := max(v.Precision, o.Precision)
	return v.ModTime.Truncate(precision).Equal(o.ModTime.Truncate(precision))
}

// Coarse reports whether the version has only a size and the minute or day that a listing shows.
func (v *Version) Coarse() bool {
	return v.Kind == Regular && v.Size >= 0 && v.ETag == "" && !v.ModTime.IsZero() && !v.hasPreciseTime()
}

// SameListing reports whether two versions of one file are coarse and equal. That is all there is to
// compare on a server that tells no exact times.
func (v *Version) SameListing(o *Version) bool {
	return v.Coarse() && o.Coarse() && v.Size == o.Size && v.ModTime.Equal(o.ModTime) && v.Precision == o.Precision
}

func (v *Version) hasPreciseTime() bool { return !v.ModTime.IsZero() && v.Precision <= time.Second }

const (
	// tagResolution is how long after a change another change may still produce the same entity
	// tag, on servers that build tags from a time in seconds.
	tagResolution = 2 * time.Second
	// MaxAhead is how far a wrong clock or time zone may put the time of a fresh change into the
	// future. A later time was set on purpose.
	MaxAhead = 24 * time.Hour
	// maxBehind is how much older a fresh change may look in a listing, whose time zone is unknown.
	maxBehind = 13 * time.Hour
)

// Stable reports whether every change after v.Seen gives the file another version. The scheme is
// that of the file's place, or the zero value if that is unknown.
//
// A version that was seen just after a change is not stable: a time in seconds stays the same, and
// so do the entity tags that nginx, Apache and Nextcloud derive from such a time. Their form does not
// tell them from hashes, so only the tags of stores and of the hub are stable at once.
func (v *Version) Stable(scheme place.Scheme) bool {
	age := v.Seen.Sub(v.ModTime)
	switch {
	case v.Coarse():
		return age >= v.Precision+maxBehind
	case v.ETag == "":
		return !v.ModTime.IsZero() && age >= strongAge
	case scheme.IsStore(), scheme.Hashes, v.ModTime.IsZero():
		return true
	}
	return age >= tagResolution || age <= -MaxAhead
}

// HasFineTag reports whether the entity tag contains the modification time in hexadecimal
// microseconds (Apache) or nanoseconds (rclone), with a fraction of a second. Such a tag is as
// precise as the time of a local file.
func (v *Version) HasFineTag() bool {
	_, fraction := v.timeInTag()
	return fraction > 0
}

// TagTimeUnit returns the unit in which the entity tag contains the modification time, or 0 if it does not. The unit
// depends on the server's software.
func (v *Version) TagTimeUnit() time.Duration {
	unit, _ := v.timeInTag()
	return unit
}

// timeInTag looks for the modification time in the entity tag, and returns its unit and the units beyond a whole second.
func (v *Version) timeInTag() (unit time.Duration, fraction uint64) {
	for _, unit := range []time.Duration{time.Microsecond, time.Nanosecond, time.Second} {
		perSecond := uint64(time.Second / unit)
		second := uint64(v.ModTime.Unix()) * perSecond
		width := len(strconv.FormatUint(second, 16))
		for i := 0; i+width <= len(v.ETag); i++ {
			n, err := strconv.ParseUint(v.ETag[i:i+width], 16, 64)
			if err == nil && n >= second && n < second+perSecond {
				return unit, n - second
			}
		}
	}
	return 0, 0
}

// MD5 returns the ETag in lower case if it has the form of an MD5, and "" otherwise. Equal content
// does not always have equal ETags of this form, for example in encrypted buckets.
func (v *Version) MD5() string {
	sum := TagChecksum(v.ETag)
	if v.Kind != Regular || sum.Algorithm != "md5" {
		return ""
	}
	return sum.Digits
}

// NewerThan reports whether v was modified after o, as far as the less precise of their times tells.
func (v *Version) NewerThan(o *Version) bool {
	precision := max(v.Precision, o.Precision, time.Nanosecond)
	return !o.ModTime.IsZero() && v.ModTime.Truncate(precision).After(o.ModTime.Truncate(precision))
}
