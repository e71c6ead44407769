package content

import (
	"time"
)

// Metadata holds the file attributes that a copy preserves. A source reports the fields it knows, and a destination
// stores those it supports. A zero field is unknown.
type Metadata struct {
	// ModTime is the content's modification time. For an object stored with its source's time, it is that time rather
	// than the upload time.
	ModTime time.Time
	// Mode holds the permission bits if HasMode is set.
	Mode    uint32
	HasMode bool
	// Sparse is set for a local file with holes.
	Sparse bool

	// These fields hold the values of the HTTP headers with the same names.
	ContentType        string
	ContentEncoding    string
	ContentDisposition string
	ContentLanguage    string
	CacheControl       string
	Expires            string
	// User holds an object's user-defined metadata. Keys are lowercase, except in an [Object]. The map is never
	// modified.
	User map[string]string
}

// PrivateMode is the mode reported for a file that has no permission bits set, because a mode of 0 would be taken to
// mean unknown.
const PrivateMode = 0o600

// ModeOrZero returns the permission bits, which are 0 only if they are unknown; see [PrivateMode].
func (m Metadata) ModeOrZero() uint32 {
	if m.HasMode && m.Mode == 0 {
		return PrivateMode
	}
	return m.Mode
}

// WithoutHeaders returns the part of the metadata that a file system can store.
func (m Metadata) WithoutHeaders() Metadata {
	return Metadata{ModTime: m.ModTime, Mode: m.Mode, HasMode: m.HasMode, Sparse: m.Sparse}
}

// Or returns m, or other if m is empty.
func (m Metadata) Or(other Metadata) Metadata {
	if m.ModTime.IsZero() && len(m.User) == 0 {
		return other
	}
	return m
}
