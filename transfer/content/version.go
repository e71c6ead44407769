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

// Version identifies a file's content as precisely as its server allows. All commands and backends use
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
	// Seen is when the server reported this version, by the server's clock if available, or zero for a
	// listing. It is never later than the start of the read and is ignored in comparisons.
	Seen time.Time
	// Mode holds the permission bits of a local or SFTP file, or zero for other files. It is not part of the content.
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

// Compare compares two versions of a file. ETags take precedence over times. Times are compared only for
// equality, because a new version may have an earlier time.
//
// Equal versions imply equal content only if the earlier one was [Version.Stable].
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

// Same reports whether two versions of a file are conclusive and equal.
func (v *Version) Same(o *Version) bool {
	return v.Conclusive() && o.Conclusive() && v.Compare(o) == Equal
}

// SurvivesAs reports whether o matches v in all attributes that a rename preserves, which excludes the ETag
// and ctime.
func (v *Version) SurvivesAs(o *Version) bool {
	kept := *v
	kept.Changed = time.Time{}
	if v.Kind == Regular {
		kept.ETag = ""
	}
	return kept.Compare(o) != Unequal
}

// Conclusive reports whether v has a size and either an ETag or a precise time.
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

// Coarse reports whether v has only a size and a listing time with minute or day precision.
func (v *Version) Coarse() bool {
	return v.Kind == Regular && v.Size >= 0 && v.ETag == "" && !v.ModTime.IsZero() && !v.hasPreciseTime()
}

// SameListing reports whether two versions are coarse and equal. This is the best available comparison on
// servers that do not report exact times.
func (v *Version) SameListing(o *Version) bool {
	return v.Coarse() && o.Coarse() && v.Size == o.Size && v.ModTime.Equal(o.ModTime) && v.Precision == o.Precision
}

func (v *Version) hasPreciseTime() bool { return !v.ModTime.IsZero() && v.Precision <= time.Second }

const (
	// tagResolution is the window in which two changes can produce the same ETag on servers that derive ETags
	// from a time in seconds.
	tagResolution = 2 * time.Second
	// MaxAhead is how far in the future a recent change can appear due to clock skew or time zones. Later
	// times are assumed to be intentional.
	MaxAhead = 24 * time.Hour
	// maxBehind is how far in the past a recent change can appear in a listing with an unknown time zone.
	maxBehind = 13 * time.Hour
)

// Stable reports whether any change after v.Seen is guaranteed to produce a different version. scheme is the
// file's scheme, or zero if unknown.
//
// A version seen right after a change is not stable: another change in the same second keeps the time, and
// the ETags that nginx, Apache and Nextcloud derive from it. These look like hashes, so only object store and
// Hugging Face ETags are stable immediately.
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

// HasFineTag reports whether the ETag encodes a sub-second modification time in hexadecimal microseconds
// (Apache) or nanoseconds (rclone). Such an ETag is as precise as a local file's time.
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

// timeInTag finds the modification time in the ETag and returns its unit and its sub-second part in that unit.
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

// MD5 returns the lowercase ETag if it looks like an MD5 digest, or "". Equal content can still have
// different such ETags, for example in encrypted buckets.
func (v *Version) MD5() string {
	sum := TagChecksum(v.ETag)
	if v.Kind != Regular || sum.Algorithm != "md5" {
		return ""
	}
	return sum.Digits
}

// NewerThan reports whether v was modified after o, at the coarser of their precisions.
func (v *Version) NewerThan(o *Version) bool {
	precision := max(v.Precision, o.Precision, time.Nanosecond)
	return !o.ModTime.IsZero() && v.ModTime.Truncate(precision).After(o.ModTime.Truncate(precision))
}
