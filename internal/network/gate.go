package network

import (
	"net/http"
	"time"

	"godwit/internal/hostgate"
)

// revalidate is the Cache-Control that lets a cache use its copy only after it has asked the server.
var revalidate = []string{"max-age=0"}

// RoundTrip sends a request that has passed the gate of its host, and reports the response to the gate. The
// request leaves the gate when it fails, or when the body of the response ends or is closed.
//
// RoundTrip adds Cache-Control to a read, unless the user has set or removed that header. A proxy would otherwise
// repeat an old file or listing for days, which would pass for unchanged. In a write, a bucket would store the header.
func RoundTrip(pass *hostgate.Pass, transport http.RoundTripper, r *http.Request) (*http.Response, error) {
	if _, given := r.Header["Cache-Control"]; !given && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
		r.Header["Cache-Control"] = revalidate
	}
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
