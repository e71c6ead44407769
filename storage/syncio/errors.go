package syncio

import (
	"errors"
	"io/fs"
	"net/http"
	"syscall"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// StopsRun reports whether the error of a listing or a page should stop the whole run. That is the
// case for a temporary error and for a refused login or connection, which may be gone when the run
// is resumed.
func StopsRun(err *errcode.Error) bool { return err.Code.Retryable() || concernsAll(err) }

// isRefused reports whether an error concerns only one file, and another attempt would not help.
func isRefused(err error) bool { return !StopsRun(backend.AsError(err)) }

// concernsAll reports whether every other file would fail in the same way.
func concernsAll(e *errcode.Error) bool {
	switch e.Code {
	case errcode.StoreFull, errcode.Login, errcode.ProxyAuth, errcode.HostKey, errcode.SSHAlgorithm, errcode.Network, errcode.TLSVerify, errcode.Egress, errcode.DNS,
		errcode.RemoteNotFound, errcode.RemoteOutside, errcode.RemoteReadOnly, errcode.RemoteSecret, errcode.HubDenied, errcode.HubNotFound:
		return true
	case errcode.StoreDenied: // the credentials are refused, not only the access to one file
		return errors.Is(e, syscall.EROFS) || (!errors.Is(e, backend.ErrNotPermitted) && !errors.Is(e, fs.ErrPermission))
	}
	return e.Status == http.StatusUnauthorized || e.Status == http.StatusTooManyRequests || e.Status == http.StatusInsufficientStorage
}

// explainRefusal adds advice to status 401 if files have been copied with the same logins. Some servers
// refuse one request too many as they refuse a wrong password.
func (s *Syncer) explainRefusal(e *errcode.Error) *errcode.Error {
	if e.Status != http.StatusUnauthorized || !s.hasCopied.Load() || errcode.HasAdvice(e.Message) {
		return e
	}
	explained := *e
	explained.Message += "; it had accepted other files, so if the credentials are still valid for this one, it may be limiting requests: " +
		"raise its limit, or pass a low --connections, such as 2"
	return &explained
}

// stopError wraps an error that stops the page whatever its code is.
type stopError struct{ error }

func (e stopError) Unwrap() error { return e.error }

// stopping marks an error, which may be nil, as one that stops the page.
func stopping(err error) error {
	if err == nil {
		return nil
	}
	return stopError{err}
}
