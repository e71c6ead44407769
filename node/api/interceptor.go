package api

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"path"
	"time"

	"connectrpc.com/connect"

	"godwit/internal/caller"
	"godwit/internal/panics"
	"godwit/node/api/apigate"
	"godwit/node/api/audit"
	"godwit/node/health/diagnosis"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// interceptor wraps every call. It converts errors to API errors, ends streams when the node stops,
// and reports the duration of each call.
type interceptor struct {
	*service
	// called receives the name of the method and its error code, which is "" on success.
	called     func(method, code string, took time.Duration)
	storeError func() string
}

// WrapUnary implements [connect.Interceptor].
func (i interceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, req connect.AnyRequest) (connect.AnyResponse, error) {
		began := time.Now()
		resp, err := next(ctx, req)
		return resp, i.ended(ctx, req.Spec(), began, err)
	}
}

// WrapStreamingHandler implements [connect.Interceptor].
func (i interceptor) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		began := time.Now()
		ctx, cancel := i.untilClosing(ctx)
		defer cancel()
		return i.ended(ctx, conn.Spec(), began, keptAlive(ctx, conn, next))
	}
}

// WrapStreamingClient implements [connect.Interceptor]. It does nothing, because the interceptor is only used by
// servers.
func (i interceptor) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

func (i interceptor) ended(ctx context.Context, spec connect.Spec, began time.Time, err error) error {
	method := path.Base(spec.Procedure)
	code := ""
	if err != nil {
		failure := i.failure(ctx, method, i.explainOutage(spec, err))
		code = failure.Code().String()
		err = failure
	}
	i.called(method, code, time.Since(began))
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
	var known *errcode.Error
	if !errors.As(err, &known) {
		if broken, ok := errors.AsType[*connect.Error](err); ok {
			return broken // the client is gone
		}
		if ctx.Err() == nil {
			s.log.ErrorContext(ctx, "API call failed", slog.String("method", method), slog.Any("error", err))
			event.Fail(&errcode.Error{Code: errcode.Internal})
		}
	}
	if known != nil {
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
	if s.serviceRuns == nil || !errcode.Has(err, errcode.NotOwner) || !s.serviceRuns() {
		return err
	}
	return errcode.Errorf(errcode.NeedsServer, "job is managed by the service running on this data folder")
}

// recovered returns the error for a handler that panicked.
func (s *service) recovered(_ context.Context, spec connect.Spec, _ http.Header, reason any) error {
	panics.Recovered(reason).Log(s.log, "API call panicked", slog.String("procedure", spec.Procedure))
	return errcode.Errorf(errcode.Internal, "internal error; see the node's log")
}
