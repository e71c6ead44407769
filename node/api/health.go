package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"
)

// AttachPath is an endpoint that sends response headers and then blocks until the node stops. Processes that share the
// node keep a request open to detect shutdown.
const AttachPath = "/attached"

func serveLive(w http.ResponseWriter, _ *http.Request) {
	_, _ = io.WriteString(w, "ok\n")
}

// readiness responds with 200, or with 503 and the reason.
func readiness(ready func() error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if reason := ready(); reason != nil {
			http.Error(w, reason.Error(), http.StatusServiceUnavailable)
			return
		}
		serveLive(w, r)
	})
}

// Size and time limits for health check requests, which are unauthenticated.
const (
	maxHealthRequest = 1 << 10
	healthTimeout    = 10 * time.Second
)

// grpcHealth reports readiness through the gRPC health checking protocol. It does not implement Watch, which would let
// unauthenticated callers keep streams open.
type grpcHealth struct {
	ready    func() error
	services []string
}

func (h grpcHealth) handler() http.Handler {
	_, rpc := grpchealth.NewHandler(h, connect.WithReadMaxBytes(maxHealthRequest))
	rpc = http.MaxBytesHandler(rpc, maxHealthRequest)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The error is ignored, because only tests have connections without deadlines.
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(healthTimeout))
		rpc.ServeHTTP(w, r)
	})
}

// Check implements [grpchealth.Checker].
func (h grpcHealth) Check(_ context.Context, req *grpchealth.CheckRequest) (*grpchealth.CheckResponse, error) {
	switch {
	case req.Service != "" && !slices.Contains(h.services, req.Service):
		return nil, connect.NewError(connect.CodeNotFound, errors.New("unknown service"))
	case h.ready() != nil:
		return &grpchealth.CheckResponse{Status: grpchealth.StatusNotServing}, nil
	}
	return &grpchealth.CheckResponse{Status: grpchealth.StatusServing}, nil
}

// attachment keeps the response open until closing is closed or the client disconnects.
func attachment(closing <-chan struct{}) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusOK)
		if http.NewResponseController(w).Flush() != nil {
			return
		}
		select {
		case <-closing:
		case <-r.Context().Done():
		}
	})
}
