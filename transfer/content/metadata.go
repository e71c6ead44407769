package content

import (
	"time"
)

// Metadata is what a copy of a file keeps besides the bytes. A source reports what it knows, and a
// destination stores what it can. The zero value of a field means that it is not known.
type Metadata struct {
	// ModTime is when the content was last modified. For an object that was stored with the time of
	// its source, it is that time and not the time of the upload.
	ModTime time.Time
	// Mode has the permission bits, if HasMode.
	Mode    uint32
	HasMode bool
	// Sparse is set for a local file with holes.
	Sparse bool

	// These fields have the values of the HTTP headers with the same names.
	ContentType        string
	ContentEncoding    string
	ContentDisposition string
	ContentLanguage    string
	CacheControl       string
	Expires            string
	// User has the user metadata of an object, with names in lower case except in an [Object]. It is never modified.
	User map[string]string
}

// PrivateMode stands for the mode 000 where 0 means that the mode is unknown.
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

// Or returns m, or the other metadata if m is empty.
func (m Metadata) Or(other Metadata) Metadata {
	if m.ModTime.IsZero() && len(m.User) == 0 {
		return other
	}
	return m
}
