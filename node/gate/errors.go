package gate

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"connectrpc.com/connect"

	"godwit/node/audit"
	"godwit/node/translate"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Failure turns any error of the engine into what the client sees, and returns
// the HTTP status that goes with it for unary calls (0: Connect's own choice).
// The text of causes stays inside: only code, field and message travel.
func Failure(err error) (*connect.Error, int) {
	var known *errcode.Error
	switch {
	case errors.As(err, &known):
	case errors.Is(err, context.DeadlineExceeded):
		return connect.NewError(connect.CodeDeadlineExceeded, errors.New("the deadline of the call has passed")), 0
	case errors.Is(err, context.Canceled):
		return connect.NewError(connect.CodeCanceled, errors.New("the call was canceled")), 0
	default:
		known = errcode.Errorf(errcode.Internal, "internal error; see the node's log")
	}
	// Clients that do not decode the details read the code from the start of the message.
	out := connect.NewError(connectCode(known.Code), errors.New(string(known.Code)+": "+withSubject(known)))
	if detail, detailErr := connect.NewErrorDetail(translate.ErrorMessage(known)); detailErr == nil {
		out.AddDetail(detail)
	}
	return out, known.Code.Info().HTTP
}

// withSubject returns the message of an error after the field or the object that it concerns, unless the
// message names that.
func withSubject(e *errcode.Error) string {
	if subject := cmp.Or(e.Field, namespace.Plain(e.Subject)); !strings.Contains(e.Message, subject) {
		return subject + ": " + e.Message
	}
	return e.Message
}

// connectCode is the Connect code for a stable code, by its HTTP status.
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

// Refuse answers a request that does not get as far as a handler.
func Refuse(w http.ResponseWriter, r *http.Request, status int, e *errcode.Error) {
	audit.From(r.Context()).Fail(e)
	out, _ := Failure(e)
	// The body of a refused request may still be on its way.
	w.Header().Set("Connection", "close")
	// A client that is gone cannot be told.
	_ = connect.NewErrorWriter().Write(&statusWriter{ResponseWriter: w, status: status}, r, out)
}
