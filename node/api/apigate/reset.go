package apigate

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
)

// WithConn stores conn in ctx. Use it as the http.Server.ConnContext of any server whose handler uses [ResetIfCut].
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	return withInfo(ctx, requestInfo{conn: conn})
}

// ResetIfCut resets the TCP connection of an HTTP/1.0 request unless its handler returns normally. In HTTP/1.0, which
// nginx uses by default, closing the connection marks the end of a response without a length. Without the reset, a
// response would look complete even if it was aborted or the process was killed.
func ResetIfCut(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, isTCP := infoOf(r.Context()).conn.(*net.TCPConn)
		if !isTCP || r.ProtoAtLeast(1, 1) {
			next.ServeHTTP(w, r)
			return
		}
		// Errors are ignored, because these calls fail only if conn is already closed.
		_ = conn.SetLinger(0)
		cut := true
		defer func() {
			if cut {
				_ = conn.Close() // the server would first send a TLS close_notify alert
			}
		}()
		next.ServeHTTP(w, r)
		cut = false
		_ = conn.SetLinger(-1)
	})
}
