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

// ConcernsAll reports whether an error would make every other file fail in the same way.
func ConcernsAll(e *errcode.Error) bool {
	switch e.Code {
	case errcode.StoreFull, errcode.Login, errcode.ProxyAuth, errcode.HostKey, errcode.SSHAlgorithm, errcode.Network, errcode.TLSVerify, errcode.Egress, errcode.DNS,
		errcode.RemoteNotFound, errcode.RemoteOutside, errcode.RemoteReadOnly, errcode.RemoteSecret, errcode.HubDenied, errcode.HubNotFound,
		errcode.DestUnmounted, errcode.SourceUnmounted:
		return true
	case errcode.StoreDenied: // true only if the credentials were rejected, not just access to one file
		return errors.Is(e, syscall.EROFS) || (!errors.Is(e, backend.ErrNotPermitted) && !errors.Is(e, fs.ErrPermission))
	}
	return e.Status == http.StatusUnauthorized || e.Status == http.StatusTooManyRequests || e.Status == http.StatusInsufficientStorage
}
