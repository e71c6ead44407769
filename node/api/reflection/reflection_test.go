package reflection

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"connectrpc.com/grpcreflect"
)

func TestIdleStreamsEndWithTheNode(t *testing.T) {
	for _, procedure := range Procedures {
		closing := make(chan struct{})
		ended := make(chan struct{})
		mux := http.NewServeMux()
		mux.HandleFunc(procedure, func(w http.ResponseWriter, r *http.Request) {
			defer close(ended)
			Handler(procedure, []string{"a"}, closing).ServeHTTP(w, r)
		})
		server := httptest.NewUnstartedServer(mux)
		server.EnableHTTP2 = true
		server.StartTLS()
		defer server.Close()
		stream := grpcreflect.NewClient(server.Client(), server.URL).NewStream(t.Context())
		defer stream.Close()
		if names, err := stream.ListServices(); len(names) != 2 {
			t.Fatalf("ListServices by %s = %v, %v; want 2 names", procedure, names, err)
		}
		close(closing)
		select {
		case <-ended:
		case <-time.After(time.Minute):
			t.Errorf("%s: the stream is still open", procedure)
		}
	}
}
