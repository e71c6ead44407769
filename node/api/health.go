package api

import (
	"context"
	"io"
	"net/http"
	"slices"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	healthv1 "godwit/protos/godwit/health/v1"
)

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

// healthService is the standard name of the service that package healthv1 describes.
const healthService = "grpc.health.v1.Health"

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
	server := connect.NewServer()
	server.Register(connect.Method{Spec: connect.Spec{Procedure: "/" + healthService + "/Check"}, Handler: h.check})
	rpc := http.MaxBytesHandler(mount(server, connecthttp.WithReadMaxBytes(maxHealthRequest)), maxHealthRequest)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The error is ignored, because only tests have connections without deadlines.
		_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(healthTimeout))
		rpc.ServeHTTP(w, r)
	})
}

func (h grpcHealth) check(_ context.Context, _ connect.Spec, stream connect.ServerStream) error {
	var req healthv1.HealthCheckRequest
	if err := stream.Receive(&req); err != nil {
		return err
	}
	status := healthv1.HealthCheckResponse_SERVING_STATUS_SERVING
	switch {
	case req.GetService() != "" && !slices.Contains(h.services, req.GetService()):
		return connect.NewError(connect.CodeNotFound, "unknown service")
	case h.ready() != nil:
		status = healthv1.HealthCheckResponse_SERVING_STATUS_NOT_SERVING
	}
	return stream.Send(&healthv1.HealthCheckResponse{Status: status})
}
