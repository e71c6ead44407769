package current

import (
	"strconv"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
)

const (
	// tagResolution is how long after a change another change may still produce the same entity
	// tag, on servers that build tags from a time in seconds.
	tagResolution = 2 * time.Second
	// maxAhead is how far a wrong clock or time zone may put the time of a fresh change into the
	// future. A later time was set on purpose.
	maxAhead = 24 * time.Hour
)

// Observation is a version of a file as a server has reported it.
type Observation struct {
	// Scheme is the kind of the place; the zero value if it is unknown.
	Scheme place.Scheme
	// ETag is "" and Modified is zero if the server has reported none.
	ETag     string
	Modified time.Time
	// At is the time of the observation by the server's clock, as far as that is known. It is not
	// later than the start of reading.
	At time.Time
}

// Settled reports whether every change after the observation gives the file another version. That
// is not true of a version that was observed just after a change: a time in seconds stays the same,
// and so do the entity tags that nginx, Apache and Nextcloud derive from such a time. Their form
// does not tell them from hashes, so only the tags of stores and of the hub are settled at once.
func (o Observation) Settled() bool {
	age := o.At.Sub(o.Modified)
	switch {
	case o.ETag == "":
		return !o.Modified.IsZero() && age >= content.StrongAge
	case o.Scheme.IsStore(), o.Scheme.Hub, o.Modified.IsZero():
		return true
	}
	return age >= tagResolution || age <= -maxAhead
}

// HasFineTag reports whether the entity tag contains the modification time in hexadecimal
// microseconds (Apache) or nanoseconds (rclone), with a fraction of a second. Such a tag is as
// precise as the time of a local file.
func (o Observation) HasFineTag() bool {
	for _, perSecond := range []uint64{1e6, 1e9} {
		second := uint64(o.Modified.Unix()) * perSecond
		width := len(strconv.FormatUint(second, 16))
		for i := 0; i+width <= len(o.ETag); i++ {
			n, err := strconv.ParseUint(o.ETag[i:i+width], 16, 64)
			if err == nil && n > second && n < second+perSecond {
				return true
			}
		}
	}
	return false
}
