package network

import (
	"net/http"
	"time"

	"godwit/internal/hostgate"
)

// RoundTrip sends a request that has passed the gate of its host, and reports the response to the gate. The
// request leaves the gate when it fails, or when the body of the response ends or is closed.
func RoundTrip(pass *hostgate.Pass, transport http.RoundTripper, r *http.Request) (*http.Response, error) {
	var response *http.Response
	defer func() {
		if response == nil {
			pass.Leave()
		}
	}()
	response, err := transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	pass.Respond(r.Context(), response, hostPause(response.StatusCode, response.Header, time.Now()))
	return response, nil
}
