package gcs

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"net/http"
)

// maxHeaderLine is the maximum length of a header line in bytes. An object's metadata totals at most 8 KiB.
const maxHeaderLine = 32 << 10

// withoutMetadata returns a copy of base that strips custom metadata headers from responses before net/http parses
// them, because net/http has no lenient mode for malformed headers. It cannot filter connections tunneled through a
// proxy.
func withoutMetadata(base *http.Transport) *http.Transport {
	t := base.Clone()
	t.DisableKeepAlives = true // the filter handles only the first response
	t.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := base.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return newHeaderFilter(conn), nil
	}
	t.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := base.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		config := base.TLSClientConfig.Clone()
		config.ServerName, _, _ = net.SplitHostPort(address) // valid, because the dial succeeded
		ctx, cancel := context.WithTimeout(ctx, base.TLSHandshakeTimeout)
		defer cancel()
		secure := tls.Client(conn, config)
		if err := secure.HandshakeContext(ctx); err != nil {
			conn.Close()
			return nil, err
		}
		return newHeaderFilter(secure), nil
	}
	return t
}

// headerFilter is a connection that strips custom metadata headers from its first response.
type headerFilter struct {
	net.Conn
	in *bufio.Reader
	// line is the unread remainder of the current header line.
	line         []byte
	begun, ended bool
}

func newHeaderFilter(conn net.Conn) *headerFilter {
	return &headerFilter{Conn: conn, in: bufio.NewReaderSize(conn, maxHeaderLine)}
}

func (f *headerFilter) Read(p []byte) (int, error) {
	if !f.begun {
		first, err := f.in.Peek(1)
		if err != nil {
			return 0, err
		}
		f.begun = true
		f.ended = first[0] != 'H' // not HTTP, such as a SOCKS handshake
	}
	for len(f.line) == 0 {
		if f.ended {
			return f.in.Read(p)
		}
		line, err := f.in.ReadSlice('\n')
		if err != nil {
			return 0, err
		}
		f.ended = len(bytes.TrimSpace(line)) == 0
		if !bytes.HasPrefix(bytes.ToLower(line), []byte(userPrefix)) {
			f.line = line
		}
	}
	n := copy(p, f.line)
	f.line = f.line[n:]
	return n, nil
}
