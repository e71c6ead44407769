package azuretest

import (
	"bytes"
	"context"
	"net"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
)

// Azure preserves the case of metadata names, but net/http canonicalizes header names, so the fake reads them directly
// from the connection.

// spelling returns a metadata name in its original case.
func (b *Blob) spelling(name string) string {
	for _, spelled := range b.Spellings {
		if strings.EqualFold(spelled, name) {
			return spelled
		}
	}
	return strings.ToLower(name)
}

// spellings returns the metadata names in the request that contain uppercase letters.
func (c call) spellings() []string {
	conn, ok := c.Context().Value(connKey{}).(*watchedConn)
	if !ok {
		return nil
	}
	names, _ := conn.names.Load().([]string)
	return names
}

type connKey struct{}

func watchSpellings(server *httptest.Server) {
	server.Listener = watchedListener{server.Listener}
	server.Config.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, connKey{}, conn)
	}
}

type watchedListener struct{ net.Listener }

func (l watchedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &watchedConn{Conn: conn}, nil
}

// watchedConn records the mixed-case metadata names of the last PUT request on a connection. It assumes that the
// request header arrives in a single read.
type watchedConn struct {
	net.Conn
	names atomic.Value
}

var nameWithCapitals = regexp.MustCompile(`\nx-ms-meta-(\w*[A-Z]\w*):`)

func (c *watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	// Also match "UT ", because net/http may have already read the first byte of the request separately.
	if first, _, _ := bytes.Cut(p[:n], []byte("/")); string(first) == "PUT " || string(first) == "UT " {
		var names []string
		for _, match := range nameWithCapitals.FindAllSubmatch(p[:n], -1) {
			names = append(names, string(match[1]))
		}
		c.names.Store(names)
	}
	return n, err
}
