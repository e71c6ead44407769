package backend

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"path"
	"syscall"

	"godwit/storage"
	"godwit/transfer/errcode"
)

// IsMissing reports whether err indicates that a file does not exist.
func IsMissing(err error) bool {
	return errcode.IsMissing(err) || errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrNotFolder) || errors.Is(err, fs.ErrNotExist)
}

// StoreError converts a storage error to an *errcode.Error.
func StoreError(err error) *errcode.Error {
	e := &errcode.Error{Code: errcode.StoreUnavailable, Err: err, Message: "store is not responding"}
	se, ok := errors.AsType[*storage.Error](err)
	if !ok {
		if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
			return e
		}
		return &errcode.Error{Code: errcode.Internal, Err: err, Message: "unexpected error: " + err.Error()}
	}
	if cause, ok := errors.AsType[*errcode.Error](se.Err); ok && keepsCode(se.Kind, cause) {
		*e = *cause
		e.Err = err
		return e
	}
	e.Op = se.Op
	e.Subject = se.Name
	e.Message = storeMessage(se)
	if pause, ok := errors.AsType[*PauseError](err); ok {
		e.Status = pause.Status
		e.RetryAfter = pause.RetryAfter
	}
	if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound {
		e.Reason = errcode.UnknownHost
	}
	switch se.Kind {
	case storage.ErrDenied:
		e.Code = errcode.StoreDenied
		if errors.Is(err, ErrMaybeLapsed) {
			e.Reason = errcode.MaybeLapsed
		}
		if errors.Is(err, ErrWrongClock) {
			e.Reason = errcode.WrongClock
		}
		if errors.Is(err, ErrLapsed) {
			e.Reason = errcode.Lapsed
			if !errcode.HasAdvice(e.Message) { // the code's default hint is about permissions
				e.Message += "; renew the credentials"
			}
		}
		if errors.Is(err, ErrArchived) {
			e.Code = errcode.StoreArchived
			e.Message = se.Name + " is archived and must be restored before it can be read"
		}
	case storage.ErrFull:
		e.Code = errcode.StoreFull
		e.Message = "no space left for " + se.Name
	case storage.ErrGone:
		e.Message = "data folder was removed while in use"
	case storage.ErrNotFolder:
		e.Code = errcode.PathInvalid
		e.Message = "a component of " + se.Name + " is not a folder"
	case storage.ErrInvalid, storage.ErrUnsupported, storage.ErrNotFound:
		e.Code = errcode.StoreInvalid
		if foreign, ok := errors.AsType[*ForeignError](err); ok {
			e.Status = foreign.Status
		}
		switch {
		case errors.Is(err, ErrOutside):
			e.Code = errcode.PathDenied
			e.Message = se.Name + " is outside the allowed folders"
		case errors.Is(err, ErrLinkOutside):
			e.Code = errcode.PathDenied
			e.Message = "symlink in " + se.Name + " points outside the allowed folders; use the real path"
		case errors.Is(err, ErrPathTaken):
			e.Reason = errcode.PathTaken
		case errors.Is(err, ErrNotFile):
			e.Code = errcode.PathInvalid
			e.Message = se.Name + " is not a regular file (it is a folder, symlink, pipe or device)"
		}
	case storage.ErrExists:
		e.Code = errcode.DestExists
	case storage.ErrCorrupt:
		e.Code = errcode.StoreCorrupt
	case ErrNoUpload, ErrPartLost:
		e.Code = errcode.UploadLost
	}
	return e
}

// keepsCode reports whether a storage error should be reported with the error code of its cause, because that is more
// specific than the code for its kind. Such causes come from remotes, accounts, egress rules, disks or TLS.
func keepsCode(kind storage.Kind, cause *errcode.Error) bool {
	switch cause.Code {
	case errcode.DestUnmounted, errcode.SourceUnmounted, errcode.TLSVerify, errcode.TLSHandshake:
		return true
	}
	return kind == storage.ErrDenied || kind == storage.ErrInvalid
}

// Convert applies [StoreError] to *err in place, unless it is nil or already converted. [PartWriter] methods defer it
// on their error result.
func Convert(err *error) {
	if _, converted := (*err).(*errcode.Error); *err != nil && !converted { //nolint:errorlint // a cause may have a code of its own
		*err = StoreError(*err)
	}
}

// IsPathTaken reports whether e was caused by [ErrPathTaken]. It checks e.Reason, because the wrapped error is lost
// when a failed transfer is persisted.
func IsPathTaken(e *errcode.Error) bool { return e.Reason == errcode.PathTaken }

// storeMessage formats a storage error for users. It omits the internal operation name and, for system errors, the
// system call and the temporary file's name.
func storeMessage(e *storage.Error) string {
	if errno, ok := errors.AsType[syscall.Errno](e.Err); ok && path.IsAbs(e.Name) {
		return e.Name + ": " + errno.Error()
	}
	if e.Err == nil {
		return e.Name + ": " + e.Kind.Error()
	}
	if e.Kind == storage.ErrInvalid {
		return e.Name + ": " + e.Err.Error()
	}
	return e.Name + ": " + e.Kind.Error() + ": " + e.Err.Error()
}

// MissingSource returns the error for a source that was not found in its store.
func MissingSource(err error) *errcode.Error {
	if errors.Is(err, ErrNoBucket) {
		return errcode.Errorf(errcode.SourceMissing, "bucket does not exist")
	}
	return errcode.Errorf(errcode.SourceMissing, "source does not exist")
}

// ErrNoKeys is the cause of the error returned when a bucket exists but no key matches the listed prefix.
var ErrNoKeys = errors.New("listing is empty")

// ErrFolder is the cause of the errors that [IsFolder] returns.
var ErrFolder = errors.New("is a folder")

// IsFolder returns the error reported for an attempt to read a folder as a file.
func IsFolder() *errcode.Error {
	return &errcode.Error{
		Code:    errcode.Status,
		Message: "URL refers to a folder; specify a file, or use -r to include all files in it",
		Err:     ErrFolder,
	}
}

// IsTemporary reports whether a transfer would retry after err. It returns false for nil.
func IsTemporary(err error) bool { return err != nil && AsError(err).Code.Retryable() }

// IsTransient is like [IsTemporary], but excludes errors that restart a transfer from the beginning.
func IsTransient(err error) bool { return err != nil && AsError(err).Code.Class() == errcode.Transient }

// IsBusy reports whether err is a response from a server that is temporarily unable to serve requests. It returns false
// for nil.
func IsBusy(err error) bool {
	if !IsTemporary(err) {
		return false
	}
	e := AsError(err)
	saysBusy := e.Status == http.StatusTooManyRequests || e.Status == http.StatusServiceUnavailable
	return saysBusy || e.RetryAfter > 0 || errors.Is(err, ErrBusy)
}

// AsError returns the *errcode.Error in err's chain, or converts err with [StoreError].
func AsError(err error) *errcode.Error {
	if te, ok := errors.AsType[*errcode.Error](err); ok {
		return te
	}
	return StoreError(err)
}

// UnknownHostError is the cause of an ssh.host_key error for a server with no known host key.
type UnknownHostError struct {
	// Fingerprint identifies the key that the server presented, in the form SHA256:….
	Fingerprint string
}

func (e *UnknownHostError) Error() string { return "unknown host key " + e.Fingerprint }
