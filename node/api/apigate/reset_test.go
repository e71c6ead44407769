package apigate

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// readByHTTP10 returns the error with which a response without a length ends, if its handler aborts or not.
func readByHTTP10(t *testing.T, secure, abort bool) error {
	server := httptest.NewUnstartedServer(ResetIfCut(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(make([]byte, 1<<20))
		if abort {
			panic(http.ErrAbortHandler)
		}
	})))
	defer server.Close()
	server.Config.ConnContext = WithConn
	conn, err := net.Dial("tcp", server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if secure {
		server.StartTLS()
		config := server.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
		config.ServerName = "127.0.0.1"
		conn = tls.Client(conn, config)
	} else {
		server.Start()
	}
	fmt.Fprint(conn, "GET / HTTP/1.0\r\n\r\n")
	_, err = io.Copy(io.Discard, conn)
	return err
}

func TestOnlyACutResponseIsReset(t *testing.T) {
	for _, secure := range []bool{false, true} {
		for _, abort := range []bool{false, true} {
			if err := readByHTTP10(t, secure, abort); (err != nil) != abort {
				t.Errorf("with TLS %t, the response ends with %v; want an error: %t", secure, err, abort)
			}
		}
	}
}
