package network

import (
	"net/http"
	"net/http/httptrace"
	"time"

	"godwit/internal/hostgate"
	"godwit/internal/outflow"
)

// revalidate is the Cache-Control value that forces caches to revalidate with the origin server.
var revalidate = []string{"max-age=0"}

// RoundTrip sends a request that was admitted by its host's gate, and reports the response to the gate. The request is
// released when it fails, or when the response body reaches EOF or is closed.
//
// RoundTrip adds Cache-Control to reads, unless the user set or removed that header. Otherwise a proxy could serve a
// stale file or listing for days, which would appear unchanged. Writes do not get the header, because a bucket would
// store it.
func RoundTrip(pass *hostgate.Pass, transport http.RoundTripper, r *http.Request) (*http.Response, error) {
	if _, given := r.Header["Cache-Control"]; !given && isRead(r) {
		r.Header["Cache-Control"] = revalidate
	}
	r, flow := followBody(r)
	var response *http.Response
	defer func() {
		flow.End(response != nil && acceptsBody(response.StatusCode))
		if response == nil {
			pass.Leave()
		}
	}()
	conns := trackConns(r)
	response, err := transport.RoundTrip(conns.request)
	conns.finish(response)
	if err != nil {
		return nil, err
	}
	pass.Respond(r.Context(), response, hostPause(response.StatusCode, response.Header, time.Now()))
	return response, nil
}

// followBody returns a copy of r that reports upload progress to the outflow.Meter in its context. If the body is empty
// or of unknown length, or if there is no meter, it returns r and a nil flow.
func followBody(r *http.Request) (*http.Request, *outflow.Flow) {
	if r.ContentLength <= 0 {
		return r, nil
	}
	flow := outflow.Begin(r.Context(), r.ContentLength)
	if flow == nil {
		return r, nil
	}
	trace := &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) { flow.Follow(info.Conn) }}
	return r.WithContext(httptrace.WithClientTrace(r.Context(), trace)), flow
}

// acceptsBody reports whether an HTTP status indicates that the server accepted the request body. This includes 308,
// which Google uses to acknowledge an upload chunk.
func acceptsBody(status int) bool { return status/100 == 2 || status == http.StatusPermanentRedirect }

func isRead(r *http.Request) bool { return r.Method == http.MethodGet || r.Method == http.MethodHead }
