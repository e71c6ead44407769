package servers

import (
	"io"
	"net/http"
	"net/http/httptest"
)

// InProcess is an [http.RoundTripper] that serves requests for one host by calling a handler directly, which is much
// cheaper than opening a connection.
type InProcess struct {
	Host    string
	Handler http.Handler
	// Others handles requests to all other hosts.
	Others http.RoundTripper
}

// RoundTrip implements [http.RoundTripper]. It fails if the handler sends no response.
func (p InProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Host != p.Host {
		return p.Others.RoundTrip(r)
	}
	received := *r
	if received.Body == nil {
		received.Body = http.NoBody
	}
	defer received.Body.Close()
	w := httptest.NewRecorder()
	w.Code = 0
	p.Handler.ServeHTTP(w, &received)
	if w.Code == 0 {
		return nil, io.ErrUnexpectedEOF
	}
	return w.Result(), nil
}
