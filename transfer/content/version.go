package content

import (
	"strconv"
	"time"

	"godwit/transfer/place"
)

// Kind is the type of a listed file.
type Kind uint8

// Kind values.
const (
	Regular Kind = iota
	Link
	// Special is a device, a pipe or a socket.
	Special
)

// Version holds the metadata used to detect changes to a file, such as its size, modification time and ETag. Use
// [Version.Compare] and [Version.Stable] to decide whether a copy is up to date.
type Version struct {
	Kind Kind
	// Size is in bytes, or negative if unknown.
	Size int64
	// ModTime is zero if unknown. Precision is its granularity.
	ModTime   time.Time
	Precision time.Duration
	// Changed is the ctime of a local file, or zero for other files.
	Changed time.Time
	// ETag is "" if the server reports none. For a symlink, it holds the target.
	ETag string
	// Seen is when the metadata was retrieved, according to the server's clock if available. It is never later than the start of
	// the read, and is zero if the metadata came from a listing. Comparisons ignore it.
	Seen time.Time
	// Mode holds the permission bits of a local or SFTP file, or zero for other files. Comparisons ignore it.
	Mode uint32
}

// Match is the result of [Version.Compare].
type Match int

// Match values.
const (
	// Incomparable indicates that the versions have neither ETags nor precise times to compare.
	Incomparable Match = iota
	Unequal
	Equal
)

// Compare compares two versions of a file by size and ETag, or by time if either has no ETag. Times are compared only for equality,
// since a new version may have an earlier time. Equal implies identical content only if the earlier version is [Version.Stable].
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
	case SizesDiffer(v.Size, o.Size):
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

// SizesDiffer reports whether two sizes are known and unequal.
func SizesDiffer(a, b int64) bool { return min(a, b) >= 0 && a != b }

// Same reports whether two versions are equal and both have enough metadata for a reliable comparison.
func (v *Version) Same(o *Version) bool {
	return v.Comparable() && o.Comparable() && v.Compare(o) == Equal
}

// EqualAfterRename reports whether v and o match, ignoring the ETag and ctime, which a rename may change.
func (v *Version) EqualAfterRename(o *Version) bool {
	kept := *v
	kept.Changed = time.Time{}
	if v.Kind == Regular {
		kept.ETag = ""
	}
	return kept.Compare(o) != Unequal
}

// IsRegular reports whether v, which may be nil, is a regular file.
func (v *Version) IsRegular() bool { return v != nil && v.Kind == Regular }

// Comparable reports whether v has enough metadata to detect changes: a size, and either an ETag or a precise modification time.
func (v *Version) Comparable() bool {
	if v.Kind != Regular {
		return true
	}
	hasTagOrTime := v.ETag != "" || v.hasPreciseTime()
	return v.Size >= 0 && hasTagOrTime
}

// SameTime reports whether the modification times are equal when truncated to the lower of the two precisions. It returns false
// if either time is less precise than one second.
func (v *Version) SameTime(o *Version) bool {
	if !v.hasPreciseTime() || !o.hasPreciseTime() {
		return false
	}
	precision := max(v.Precision, o.Precision)
	return v.ModTime.Truncate(precision).Equal(o.ModTime.Truncate(precision))
}

// Coarse reports whether v has no ETag and only a low-precision modification time (minutes or days), as in FTP listings.
func (v *Version) Coarse() bool {
	if v.Kind != Regular || v.Size < 0 {
		return false
	}
	return v.ETag == "" && !v.ModTime.IsZero() && !v.hasPreciseTime()
}

// SameListing reports whether two versions have the same size and the same low-precision modification time. It is a fallback for
// servers that do not report exact times.
func (v *Version) SameListing(o *Version) bool {
	if !v.Coarse() || !o.Coarse() {
		return false
	}
	sameTime := v.ModTime.Equal(o.ModTime) && v.Precision == o.Precision
	return v.Size == o.Size && sameTime
}

func (v *Version) hasPreciseTime() bool { return !v.ModTime.IsZero() && v.Precision <= time.Second }

const (
	// tagResolution is how long an ETag may stay the same despite changes, on servers that derive ETags from the modification
	// time.
	tagResolution = 2 * time.Second
	// MaxAhead is the maximum clock skew, including time zone errors. Timestamps further in the future are assumed to have been
	// set deliberately.
	MaxAhead = 24 * time.Hour
	// MaxBehind is the maximum amount by which a timestamp can appear too old because the server's time zone is unknown.
	MaxBehind = 13 * time.Hour
)

// Stable reports whether any later change to the file would also change its version. This is not true of a file that was just
// modified, since a second write within the same second keeps the modification time. scheme is zero if unknown.
func (v *Version) Stable(scheme place.Scheme) bool {
	age := v.Seen.Sub(v.ModTime)
	switch {
	case v.Coarse():
		return age >= v.Precision+MaxBehind
	case v.ETag == "":
		return !v.ModTime.IsZero() && age >= strongAge
	case scheme.IsStore(), scheme.Hashes, v.ModTime.IsZero():
		// In these cases the ETag does not depend on the modification time, so it can be trusted even for a file that
		// was just modified. Servers such as nginx, Apache and Nextcloud do derive it from the time.
		return true
	}
	return age >= tagResolution || age <= -MaxAhead
}

// HasFineTag reports whether the ETag contains a modification time with sub-second precision. Apache uses hexadecimal
// microseconds, and rclone uses nanoseconds.
func (v *Version) HasFineTag() bool {
	_, fraction := v.timeInTag()
	return fraction > 0
}

// TagTimeUnit returns the unit of the modification time encoded in the ETag, or 0 if there is none. The unit
// depends on the server software.
func (v *Version) TagTimeUnit() time.Duration {
	unit, _ := v.timeInTag()
	return unit
}

// timeInTag searches the ETag for the modification time, encoded as a hexadecimal Unix timestamp. It returns the timestamp's
// resolution and fractional seconds, or zeros if it is not found.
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

// MD5 returns the ETag in lowercase if it looks like an MD5 digest, or "" otherwise. The result is not guaranteed to be the MD5
// of the content, for example in encrypted buckets.
func (v *Version) MD5() string {
	sum := TagChecksum(v.ETag)
	if v.Kind != Regular || sum.Algorithm != "md5" {
		return ""
	}
	return sum.Digits
}

// NewerThan reports whether v was modified after o. Both times are truncated to the lower of the two precisions.
func (v *Version) NewerThan(o *Version) bool {
	precision := max(v.Precision, o.Precision, time.Nanosecond)
	return !o.ModTime.IsZero() && v.ModTime.Truncate(precision).After(o.ModTime.Truncate(precision))
}
