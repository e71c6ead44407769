package filetree

import (
	"errors"
	"io/fs"
	"net/http"
	"syscall"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// StopsRun reports whether a listing or file error should stop the whole run. This applies to temporary errors and to
// rejected logins or connections, which may be resolved by the time the run resumes.
func StopsRun(err *errcode.Error) bool { return err.Code.Retryable() || ConcernsAll(err) }

// IsRefused reports whether an error is permanent and affects only one file.
func IsRefused(err error) bool { return !StopsRun(backend.AsError(err)) }

// IsDenied is like [IsRefused], but returns false if the file is missing.
func IsDenied(err error) bool { return !backend.IsMissing(err) && IsRefused(err) }

// ConcernsAll reports whether an error would make every other file fail in the same way.
func ConcernsAll(e *errcode.Error) bool {
	switch e.Code {
	case errcode.StoreFull, errcode.Login, errcode.ProxyAuth, errcode.HostKey, errcode.SSHAlgorithm, errcode.Network, errcode.TLSVerify, errcode.Egress, errcode.DNS,
		errcode.RemoteNotFound, errcode.RemoteOutside, errcode.RemoteReadOnly, errcode.RemoteSecret, errcode.HubDenied, errcode.HubNotFound,
		errcode.DestUnmounted, errcode.SourceUnmounted:
		return true
	case errcode.StoreDenied: // true only if the credentials were rejected, not just access to one file
		ofOneFile := errors.Is(e, backend.ErrNotPermitted) || errors.Is(e, fs.ErrPermission)
		return errors.Is(e, syscall.EROFS) || !ofOneFile
	}
	switch e.Status {
	case http.StatusUnauthorized, http.StatusTooManyRequests, http.StatusInsufficientStorage:
		return true
	}
	return false
}
