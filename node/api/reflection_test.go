package api

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"connectrpc.com/grpcreflect/v2"

	"godwit/node/api/rpctest"
)

func TestIdleReflectionStreamEndsWithTheNode(t *testing.T) {
	closing := make(chan struct{})
	ended := make(chan struct{})
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer close(ended)
		reflection([]string{"a"}, closing).ServeHTTP(w, r)
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	stream := grpcreflect.NewClient(rpctest.Client(server.Client(), server.URL)).NewStream(t.Context())
	defer stream.Close()
	if names, err := stream.ListServices(); len(names) != 2 {
		t.Fatalf("ListServices = %v, %v; want 2 names", names, err)
	}
	close(closing)
	select {
	case <-ended:
	case <-time.After(time.Minute):
		t.Error("the stream is still open")
	}
}
