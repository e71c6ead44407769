package nodetest

import (
	"bytes"
	"io"
	"net"
	"testing"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"
)

// Flooder is one HTTP/2 connection of a malicious client.
type Flooder struct {
	*http2.Framer
	Conn net.Conn
	// Request is the HPACK-encoded header block of a valid request.
	Request []byte
}

// NewFlooder starts an HTTP/2 session on conn with prior knowledge (RFC 9113, section 3.3).
func NewFlooder(t *testing.T, conn net.Conn, path string) *Flooder {
	t.Helper()
	t.Cleanup(func() { _ = conn.Close() })
	if _, err := io.WriteString(conn, http2.ClientPreface); err != nil {
		t.Fatal(err)
	}
	f := &Flooder{Conn: conn, Framer: http2.NewFramer(conn, conn)}
	if err := f.WriteSettings(); err != nil {
		t.Fatal(err)
	}
	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	for _, field := range [][2]string{
		{":method", "POST"},
		{":scheme", "http"},
		{":authority", "localhost"},
		{":path", path},
		{"content-type", "application/json"},
	} {
		if err := encoder.WriteField(hpack.HeaderField{Name: field[0], Value: field[1]}); err != nil {
			t.Fatal(err)
		}
	}
	f.Request = block.Bytes()
	return f
}

// Open starts a request but never sends its body.
func (f *Flooder) Open(stream int) error {
	return f.WriteHeaders(http2.HeadersFrameParam{
		StreamID:      uint32(2*stream + 1),
		BlockFragment: f.Request,
		EndHeaders:    true,
	})
}
