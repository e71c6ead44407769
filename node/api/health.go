package api

import (
	"io"
	"net/http"
)

// AttachPath responds with headers and then sends nothing until the node stops. A process that
// shares the node keeps the response open to detect the stop.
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
