package apigate

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"

	"godwit/node/api/audit"
	"godwit/node/api/translate"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Failure converts any engine error to the error that the client sees, and returns the HTTP status
// for unary calls (0 lets Connect choose). Only the code, the field and the message are sent, never
// the text of causes.
func Failure(err error) (*connect.Error, int) {
	known, isKnown := errors.AsType[*errcode.Error](err)
	switch {
	case isKnown:
	case errors.Is(err, context.DeadlineExceeded):
		return connect.NewError(connect.CodeDeadlineExceeded, "request deadline exceeded"), 0
	case errors.Is(err, context.Canceled):
		return connect.NewError(connect.CodeCanceled, "request canceled"), 0
	default:
		known = errcode.Errorf(errcode.Internal, "internal error; see the node's log")
	}
	// Clients that do not decode the details read the code from the start of the message.
	out := connect.NewError(connectCode(known.Code), string(known.Code)+": "+chars.EscapeInvalid(withSubject(known)))
	if detail, detailErr := connectproto.NewErrorDetail(translate.ErrorMessage(known)); detailErr == nil {
		out = out.WithDetail(detail)
	}
	return out, known.Code.Info().HTTP
}

// withSubject returns the message of an error, prefixed with the affected field or object unless
// the message already names it.
func withSubject(e *errcode.Error) string {
	if subject := cmp.Or(e.Field, namespace.Plain(e.Subject)); !strings.Contains(e.Message, subject) {
		return subject + ": " + e.Message
	}
	return e.Message
}

// connectCode maps an error code to a Connect code, mostly by its HTTP status.
func connectCode(code errcode.Code) connect.Code {
	switch code {
	case errcode.IDConflict, errcode.DestExists, errcode.DestBusy:
		return connect.CodeAlreadyExists
	case errcode.Stale:
		return connect.CodeAborted
	case errcode.Path:
		return connect.CodeUnimplemented
	}
	switch code.Info().HTTP {
	case http.StatusRequestedRangeNotSatisfiable:
		return connect.CodeOutOfRange
	case http.StatusBadRequest, http.StatusUnsupportedMediaType:
		return connect.CodeInvalidArgument
	case http.StatusUnauthorized:
		return connect.CodeUnauthenticated
	case http.StatusForbidden:
		return connect.CodePermissionDenied
	case http.StatusNotFound:
		return connect.CodeNotFound
	case http.StatusConflict:
		return connect.CodeFailedPrecondition
	case http.StatusRequestEntityTooLarge, http.StatusTooManyRequests, http.StatusInsufficientStorage:
		return connect.CodeResourceExhausted
	case http.StatusInternalServerError:
		return connect.CodeInternal
	default:
		return connect.CodeUnavailable
	}
}

// Refuse responds to a request that is rejected before it reaches a handler.
func Refuse(w http.ResponseWriter, r *http.Request, status int, e *errcode.Error) {
	audit.From(r.Context()).Fail(e)
	out, _ := Failure(e)
	// The client may still be sending the body of the rejected request.
	w.Header().Set("Connection", "close")
	// Only a browser that follows a link asks for these types first. A person reads the response, so send no JSON.
	if r.Method == http.MethodGet && strings.HasPrefix(r.Header.Get("Accept"), "text/html,application/xhtml+xml") {
		http.Error(w, out.Message(), status)
		return
	}
	// The write fails only if the client is gone.
	_ = connecthttp.NewErrorWriter().Write(&statusWriter{ResponseWriter: w, status: status}, r, out)
}
