package plan

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Relisting is a second listing of some paths of the source. A sync makes it when the source responds
// that a listed file is missing, because that response is no evidence; see [errcode.IsMissing].
type Relisting struct {
	// Has holds the paths that are listed.
	Has map[string]bool
	// FolderErrors has the cause for each folder that could not be read. Its keys end in a slash.
	FolderErrors map[string]*errcode.Error
	// Empty means that the source has no entry at all.
	Empty bool
}

// Absence is the result of [Relisting.Judge].
type Absence int

// The verdicts on a missing file.
const (
	// FileGone: the file has been removed since the first listing.
	FileGone Absence = iota
	// FileUnavailable: the file may well exist, so its entry fails.
	FileUnavailable
	// SourceGone: the whole source may be unmounted, so the run stops.
	SourceGone
)

// Judge decides what the response that a file of any size is missing means. The file is gone only if
// the listing of its folder is complete and lacks it, and the source is not empty. The error is nil
// for FileGone.
func (l *Relisting) Judge(path string, response *errcode.Error) (Absence, *errcode.Error) {
	// The disk of the source is unmounted during the run, so every remaining file is reported as missing and
	// the second listing is empty. Those files would count as vanished, and the run would succeed without
	// them. TestAbsenceNeedsEvidence shows this.
	if l.Empty {
		return SourceGone, errcode.Errorf(errcode.SourceMissing,
			"the source has become empty during the run; check that it is mounted")
	}
	if l.Has[path] {
		code := errcode.SourceMissing
		if response.Code == errcode.Status {
			code = errcode.Status // as in a download from a web server
		}
		return FileUnavailable, errcode.Errorf(code, "the source lists the file, but does not send it")
	}
	for folder, cause := range l.FolderErrors {
		if strings.HasPrefix(path+"/", folder) {
			return FileUnavailable, cause
		}
	}
	return FileGone, nil
}

// MayBeLost returns the failure for a missing source that the run may have opened, because some servers deliver a
// file only once. It returns nil for all other entries, which need a [Relisting].
func (r *Rules) MayBeLost(e *Entry, source place.Scheme) *errcode.Error {
	if !r.policy().mayHaveConsumed(e, source) {
		return nil
	}
	return errcode.Errorf(errcode.SourceMissing, "the file has disappeared after godwit began to read it, and was not copied; "+
		"if the source delivers a file only once, ask its sender for the file again")
}
