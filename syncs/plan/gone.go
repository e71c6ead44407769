package plan

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Relisting is a second listing of some source paths. It confirms that a file reported as missing is really
// gone, since a not-found response alone is unreliable; see [errcode.IsMissing].
type Relisting struct {
	// Has is the set of listed paths.
	Has map[string]bool
	// FolderErrors maps each unreadable folder, with a trailing slash, to its error.
	FolderErrors map[string]*errcode.Error
	// Empty is set if the source is completely empty.
	Empty bool
}

// Absence is the result of [Relisting.Judge].
type Absence int

// Absence values.
const (
	// FileGone indicates that the file was removed after the first listing.
	FileGone Absence = iota
	// FileUnavailable indicates that the file may still exist. Its entry fails.
	FileUnavailable
	// SourceGone indicates that the source may be unmounted. The run stops.
	SourceGone
)

// Judge classifies a not-found response for path. The file is gone only if it is absent from a complete
// listing of its folder and the source is not empty. The error is nil for FileGone.
func (l *Relisting) Judge(path string, response *errcode.Error) (Absence, *errcode.Error) {
	// If the source disk is unmounted during the run, all remaining files are reported missing and the second
	// listing is empty. They must not count as vanished, or the run would succeed without them. See
	// TestMissingFileIsConfirmedByRelisting.
	if l.Empty {
		return SourceGone, errcode.Errorf(errcode.SourceMissing,
			"source became empty during the run; check that it is mounted")
	}
	if l.Has[path] {
		code := errcode.SourceMissing
		if response.Code == errcode.Status {
			code = errcode.Status // same code as for an HTTP download
		}
		return FileUnavailable, errcode.Errorf(code, "file is listed at the source but cannot be read")
	}
	for folder, cause := range l.FolderErrors {
		if strings.HasPrefix(path+"/", folder) {
			return FileUnavailable, cause
		}
	}
	return FileGone, nil
}

// MayBeLost returns an error for a missing source file that the run may have opened, since some servers
// delete files once they are read. It returns nil for all other entries, which need a [Relisting].
func (r *Rules) MayBeLost(e *Entry, source place.Scheme) *errcode.Error {
	if !r.policy().mayHaveConsumed(e, source) {
		return nil
	}
	return errcode.Errorf(errcode.SourceMissing, "file disappeared after it was opened and was not copied; "+
		"if the source deletes files once they are read, ask the sender to resend it")
}
