package plan

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Relisting is a second listing of the source, used to confirm that a file is really gone. A not-found response alone is
// unreliable.
type Relisting struct {
	// Has is the set of listed paths.
	Has map[string]bool
	// FolderErrors maps each unreadable folder, with a trailing slash, to its error.
	FolderErrors map[string]*errcode.Error
	// Empty is set if the listing returned no entries.
	Empty bool
}

// Absence classifies why a listed file could not be found.
type Absence int

// Absence values.
const (
	// FileGone indicates that the file was deleted during the sync.
	FileGone Absence = iota
	// FileUnavailable indicates that the file may still exist but could not be read.
	FileUnavailable
	// SourceGone indicates that the whole source is missing, for example because it was unmounted.
	SourceGone
)

// Judge determines why the server reported path as not found. The error is nil if the file was simply deleted.
func (l *Relisting) Judge(path string, response *errcode.Error) (Absence, *errcode.Error) {
	// If the source disk is unmounted during a sync, all remaining files appear to be missing. Treating them as deleted would let
	// the sync succeed without copying them. See TestMissingFileIsConfirmedByRelisting.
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

// MayBeLost returns an error if a missing source file may have been lost because the sync opened it. Some servers delete files
// once they are read.
func (r *Rules) MayBeLost(e *Entry, source place.Scheme) *errcode.Error {
	if !r.policy().mayHaveConsumed(e, source) {
		return nil
	}
	return errcode.Errorf(errcode.SourceMissing, "file disappeared after it was opened, before it could be copied; "+
		"if the source deletes files once they are read, ask the sender to resend it")
}
