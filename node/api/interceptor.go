package api

import (
	"context"
	"errors"
	"log/slog"
	"path"
	"time"

	"connectrpc.com/connect/v2"

	"godwit/internal/caller"
	"godwit/internal/panics"
	"godwit/node/api/apigate"
	"godwit/node/api/audit"
	"godwit/node/health/diagnosis"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// intercept is the [connect.ServerInterceptor] of every call. It converts errors to API errors, ends streams when the
// node stops, and reports the duration of each call.
func (s *service) intercept(next connect.ServerFunc) connect.ServerFunc {
	next = s.recovering(next)
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		began := time.Now()
		if spec.StreamType != connect.StreamTypeUnary {
			ctx, cancel := s.untilClosing(ctx)
			defer cancel()
			return s.ended(ctx, spec, began, keptAlive(ctx, spec, stream, next))
		}
		held := &heldResponse{ServerStream: stream}
		if err := s.ended(ctx, spec, began, next(ctx, spec, held)); err != nil {
			return err
		}
		return stream.Send(held.message)
	}
}

// heldResponse keeps the response of a unary call instead of sending it. A call that took effect is thus audited and
// counted as a success, even if its client is gone.
type heldResponse struct {
	connect.ServerStream
	message any
}

// Send implements [connect.ServerStream].
func (h *heldResponse) Send(message any) error {
	h.message = message
	return nil
}

func (s *service) ended(ctx context.Context, spec connect.Spec, began time.Time, err error) error {
	method := path.Base(spec.Procedure)
	code := ""
	if err != nil {
		failure := s.failure(ctx, method, s.explainOutage(spec, err))
		code = failure.Code().String()
		err = failure
	}
	s.Called(method, code, time.Since(began))
	return err
}

// failure converts any error to an API error. It sets the HTTP status for the response, and logs
// the details that only the operator may see.
func (s *service) failure(ctx context.Context, method string, err error) *connect.Error {
	err = stopped(ctx, err)
	err = s.ownedByService(err)
	if fault, ok := errors.AsType[diagnosis.Error](err); ok {
		err = errcode.Errorf(errcode.ShuttingDown, "%s", fault) // only this code makes clients try another node
		apigate.EndConnection(ctx)
	}
	event := audit.From(ctx)
	event.Fail(err)
	known, isKnown := errors.AsType[*errcode.Error](err)
	if !isKnown {
		if broken, ok := errors.AsType[*connect.Error](err); ok {
			return broken // the client is gone
		}
		if ctx.Err() == nil {
			s.Logger.ErrorContext(ctx, "API call failed", slog.String("method", method), slog.Any("error", err))
			event.Fail(&errcode.Error{Code: errcode.Internal})
		}
	}
	if isKnown {
		err = namespace.PlainError(caller.Namespace(ctx), known)
	}
	out, status := apigate.Failure(err)
	apigate.WantStatus(ctx, status)
	return out
}

// ownedByService makes a not-owner error permanent if a service is running on this node's data folder. The service then
// owns the job and will never release it, so retrying is pointless. If the service has crashed, the error stays
// temporary, because its lease will expire.
func (s *service) ownedByService(err error) error {
	if s.ServiceRuns == nil || !errcode.Has(err, errcode.NotOwner) || !s.ServiceRuns() {
		return err
	}
	return errcode.Errorf(errcode.NeedsServer, "job is managed by the service running on this data folder")
}

// recovering turns a panic of next into an internal error.
func (s *service) recovering(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) (err error) {
		defer func() {
			if reason := recover(); reason != nil {
				panics.Recovered(reason).Log(s.Logger, "API call panicked", slog.String("procedure", spec.Procedure))
				err = errcode.Errorf(errcode.Internal, "internal error; see the node's log")
			}
		}()
		return next(ctx, spec, stream)
	}
}
