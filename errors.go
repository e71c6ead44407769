package godwit

import (
	"errors"
	"io/fs"
	"net/http"
	"slices"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// Sentinel errors for use with errors.Is.
var (
	ErrCanceled = errors.New("transfer was canceled")               // matches the error of a canceled transfer
	ErrUnknown  = errors.New("transfer or group not found")         // never matches fs.ErrNotExist
	ErrOutdated = errors.New("godwit binary or service is too old") // upgrade godwit to fix this
	ErrConflict = errors.New("ID or destination is in use")         // not returned for a renewed token or signature
	ErrChecksum = errors.New("checksum mismatch")                   // see Request.SHA256
	ErrClosed   = errors.New("manager is closed")                   // the transfers continue
)

// failure wraps a client.Error so that it also matches a sentinel error.
type failure struct {
	cause *client.Error
	kind  error
}

func (f *failure) Error() string        { return f.cause.Error() }
func (f *failure) Unwrap() error        { return f.cause }
func (f *failure) Is(target error) bool { return target == f.kind }

// translate wraps a client.Error so that it matches this package's documented sentinel errors.
func translate(err error) error {
	e, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	cause := *e
	// Drop the underlying error. Otherwise errors.Is would make a missing or inaccessible socket look like a missing or
	// inaccessible source file. See TestErrors.
	if errors.Is(e.Err, fs.ErrNotExist) || errors.Is(e.Err, fs.ErrPermission) {
		cause.Err = nil
	}
	if errors.Is(e.Err, http.ErrServerClosed) {
		cause.Message = ErrClosed.Error() // instead of "context canceled"
		return &failure{cause: &cause, kind: ErrClosed}
	}
	return &failure{cause: &cause, kind: kindOf(e)}
}

// kindOf returns the sentinel for an error, or nil.
func kindOf(e *client.Error) error {
	switch e.Code {
	case client.CodeCanceled:
		return ErrCanceled
	case "transfer.not_found", "group.not_found", "completion.not_found":
		return ErrUnknown
	case "node.outdated":
		return ErrOutdated
	case "id.conflict", "dest.busy":
		return ErrConflict
	case "checksum.mismatch":
		return ErrChecksum
	case "dest.exists", "name.collision":
		return fs.ErrExist
	case "source.not_found", "hub.not_found":
		return fs.ErrNotExist
	}
	switch {
	case e.Code == "http.status" && slices.Contains([]string{"NOT_FOUND", "GONE"}, e.WebErrorStatus):
		return fs.ErrNotExist
	case slices.Contains([]string{"UNAUTHORIZED", "FORBIDDEN"}, e.WebErrorStatus):
		return fs.ErrPermission
	}
	return nil
}

// errorOf converts a protobuf error to a Go error. It returns nil if m is nil.
func errorOf(op, id string, m *pb.Error) error {
	if m == nil {
		return nil
	}
	return translate(&client.Error{
		Op:             op,
		ID:             id,
		Code:           m.GetCode(),
		Reason:         m.GetReason(),
		Field:          m.GetField(),
		Message:        m.GetMessage(),
		Retryable:      m.GetRetryable(),
		WebErrorStatus: m.GetWebErrorStatus(),
	})
}

// unlessUnknown returns err, or nil if err matches ErrUnknown.
func unlessUnknown(err error) error {
	if errors.Is(translate(err), ErrUnknown) {
		return nil
	}
	return err
}
