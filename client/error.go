package client

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	pb "godwit/protos/godwit/v1"
)

// Error codes that this package generates. All other codes come from the server.
const (
	// CodeInvalid means that the client's configuration is invalid.
	CodeInvalid = "client.invalid"
	// CodeUnreachable means that no server responded.
	CodeUnreachable = "server.unreachable"
	// CodeNotReady means that the server is starting, draining or stopping.
	CodeNotReady = "server.not_ready"
	// CodeIncompatible means that the server does not implement this API.
	CodeIncompatible = "server.incompatible"
	// CodeInterrupted means that the caller's context was done before the call finished.
	CodeInterrupted = "client.interrupted"
	// CodeAuth means that the server rejected the credentials without returning a more specific error code.
	CodeAuth = "auth.required"
	// CodeCanceled means that the transfer being waited for was canceled.
	CodeCanceled = "transfer.canceled"
	// CodeInternal means that the server failed without returning a more specific error code.
	CodeInternal = "internal.error"
)

// Server error codes that this package handles.
const (
	// The server did not execute the request, but another server might.
	codeStopping = "server.stopping"
	codeNotOwner = "server.not_owner"
	// The server could not reach the node responsible for the request, but another server might.
	codeNodeUnreachable = "node.unreachable"
	// The content changed while it was being read.
	codeSourceChanged = "source.changed"
	// The requested bytes are unavailable because the transfer is paused or was never started.
	codePaused = "transfer.paused"
	// The offset is past the end of the content.
	codeOffset = "offset.invalid"
	// The server has no such method.
	codePath = "request.path"
	// The server does not accept the media type of the request.
	codeMediaType = "request.media_type"
	// A JSON request does not match the server's API schema.
	codeJSON = "request.json"
	// The server is too old to execute the request.
	codeOutdated = "node.outdated"
	// The request exceeds a size limit.
	codeTooLarge = "request.too_large"
)

// Error is the type of all errors returned by this package's API calls.
type Error struct {
	// Op is the attempted operation, such as "get transfer". ID identifies the transfer, group,
	// task or node concerned, if any.
	Op, ID string
	// Code is a stable error code; see the documentation for the full list.
	Code string
	// Reason is a stable identifier that refines Code, such as "password_refused". It is empty for most errors.
	Reason string
	// Transfer is the ID of an unfinished transfer that stands in the way of the request, if Reason concerns one.
	Transfer string
	// Field is the request field that was rejected, if any.
	Field string
	// Message is a human-readable description of the error.
	Message string
	// Retryable reports whether the same call may succeed later.
	Retryable bool
	// Busy reports whether a source or destination temporarily rejected the request. RetryAfter is the delay that it
	// requested, or 0.
	Busy       bool
	RetryAfter time.Duration
	// WebErrorStatus classifies an error from a server. It is the name of a value in the WebErrorStatus enum, such as
	// "NOT_FOUND".
	WebErrorStatus string
	// Err is the cause, if the failure did not come from a server.
	Err error
}

func (e *Error) Error() string {
	s := e.Op
	if e.ID != "" {
		s += " " + e.ID
	}
	s += ": " + e.Code
	if e.Field != "" {
		s += " (" + e.Field + ")"
	}
	if e.Message != "" {
		s += ": " + e.Message
	}
	return s
}

// Unwrap returns the underlying error, so that errors.Is can match context.Canceled.
func (e *Error) Unwrap() error { return e.Err }

// Is reports whether target is an *Error with the same code.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	return ok && t.Code == e.Code
}

// notExecuted reports whether a server rejected the request because of its own state, for example because it is
// stopping. Another server, or the same server later, may accept the request.
func (e *Error) notExecuted() bool {
	return e.Code == codeStopping || e.Code == codeNotOwner
}

// CodeOf returns the code of err, or "" if err is not an *[Error].
func CodeOf(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

// ErrorOf returns the error for a failed or canceled transfer. It returns nil if the transfer completed successfully or
// has not finished.
func ErrorOf(t *pb.Transfer) error {
	switch t.GetStatus() {
	case pb.Transfer_FAILED:
		return fromMessage("wait for transfer", t.GetId(), t.GetError())
	case pb.Transfer_CANCELED:
		why := cmp.Or(t.GetCancelReason(), "transfer was canceled")
		return &Error{Op: "wait for transfer", ID: t.GetId(), Code: CodeCanceled, Message: why}
	default:
		return nil
	}
}

// ErrorOfResult returns the error of a result of [Client.EnsureMany], or nil.
func ErrorOfResult(r *pb.EnsureTransferResponse) error {
	if r.GetError() == nil {
		return nil
	}
	return fromMessage("ensure transfer", "", r.GetError())
}

// Terminal reports whether a status is final. A transfer leaves a final status only if it is retried.
func Terminal(s pb.Transfer_Status) bool {
	return s == pb.Transfer_COMPLETED || s == pb.Transfer_CANCELED || s == pb.Transfer_FAILED
}

func fromMessage(op, id string, m *pb.Error) *Error {
	return &Error{
		Op:         op,
		ID:         id,
		Code:       cmp.Or(m.GetCode(), CodeInternal),
		Reason:     m.GetReason(),
		Transfer:   m.GetTransfer(),
		Field:      m.GetField(),
		Message:    m.GetMessage(),
		Retryable:  m.GetRetryable(),
		Busy:       m.GetRetryAfter() != nil,
		RetryAfter: m.GetRetryAfter().AsDuration(),

		WebErrorStatus: m.GetWebErrorStatus(),
	}
}

// translate converts a Connect error to an Error. If ctx is done, the Error reports that as the cause.
func translate(ctx context.Context, op, id string, err error) *Error {
	if ctx.Err() != nil {
		return &Error{Op: op, ID: id, Code: CodeInterrupted, Message: ctx.Err().Error(), Err: context.Cause(ctx)}
	}
	if errors.Is(err, http.ErrServerClosed) {
		// A custom Config.HTTPClient can return this error to indicate that the call should not be retried.
		return &Error{Op: op, ID: id, Code: CodeUnreachable, Message: err.Error(), Err: err}
	}
	ce, ok := errors.AsType[*connect.Error](err)
	if !ok {
		return &Error{Op: op, ID: id, Code: CodeUnreachable, Message: err.Error(), Retryable: true, Err: err}
	}
	if m := detailOf(ce); m != nil && ce.Code() != connect.CodeUnimplemented {
		return fromMessage(op, id, m)
	}
	code := codeOfConnect(ce)
	return &Error{Op: op, ID: id, Code: code, Message: ce.Message(), Retryable: code == CodeUnreachable, Err: err}
}

// detailOf returns the API error that is attached to a Connect error, or nil.
func detailOf(ce *connect.Error) *pb.Error {
	for _, detail := range ce.Details() {
		value, _ := connectproto.UnmarshalErrorDetail(detail) // nil for an unknown type
		if m, ok := value.(*pb.Error); ok {
			return m
		}
	}
	return nil
}

// localRefusal builds an error in the same format as a server's errors.
func localRefusal(code, message string) error {
	detail, _ := connectproto.NewErrorDetail(&pb.Error{Code: code, Message: message}) // WithDetail ignores nil
	return connect.NewError(connect.CodeFailedPrecondition, message).WithDetail(detail)
}

// codeOfConnect returns the error code for a Connect error that has no details attached. Such errors come from a proxy,
// a server that is not godwit, or a broken connection.
func codeOfConnect(ce *connect.Error) string {
	switch ce.Code() {
	case connect.CodeUnauthenticated, connect.CodePermissionDenied:
		return CodeAuth
	case connect.CodeUnimplemented, connect.CodeNotFound:
		return CodeIncompatible
	case connect.CodeUnavailable, connect.CodeDeadlineExceeded:
		return CodeUnreachable
	}
	if ce.Unwrap() != nil { // an error that a server sent has no cause
		return CodeUnreachable
	}
	return CodeInternal
}

// notSent reports whether the request definitely never reached a server.
func notSent(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial"
}

// streamClosed returns the error for a stream that the server ended early, as it does when it shuts down.
func streamClosed(op string) *Error {
	return &Error{Op: op, Code: CodeUnreachable, Message: "server closed the stream", Retryable: true}
}
