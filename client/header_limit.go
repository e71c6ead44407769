package client

import (
	"bytes"
	"io"
	"net/http"
	"strings"

	"connectrpc.com/connect/v2/connecthttp"
)

// largeToken is the size in bytes above which a token may exceed a proxy's default limits.
const largeToken = 4 << 10

// headerLimit is an HTTP client that returns a descriptive error when a proxy rejects a token for being too large.
// Otherwise the rejection would look like a broken connection.
type headerLimit struct{ next connecthttp.HTTPClient }

func (l headerLimit) Do(r *http.Request) (*http.Response, error) {
	res, err := l.next.Do(r)
	if len(r.Header.Get("Authorization")) <= largeToken || !rejectsHeader(res, err) {
		return res, err
	}
	if err == nil {
		_ = res.Body.Close()
	}
	return nil, localRefusal(codeTooLarge, "API token is too large for the server or its proxy; "+
		"raise the proxy's header limit (large_client_header_buffers in nginx) or use a token with fewer groups")
}

// rejectsHeader reports whether res or err looks like a proxy rejecting an oversized header.
func rejectsHeader(res *http.Response, err error) bool {
	if err != nil { // HTTP/2 errors have no exported types
		return strings.Contains(err.Error(), "ENHANCE_YOUR_CALM") || strings.Contains(err.Error(), "header list larger")
	}
	if res.StatusCode == http.StatusBadRequest && strings.HasPrefix(res.Header.Get("Content-Type"), "text/html") {
		page, _ := io.ReadAll(io.LimitReader(res.Body, 1<<10))
		return !bytes.Contains(page, []byte("HTTPS")) // a plain request to a TLS port also gets status 400
	}
	return res.StatusCode == http.StatusRequestHeaderFieldsTooLarge
}
