package apigate

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"

	"godwit/storage/storagetest"
	"godwit/transfer/errcode"
)

// The original request must keep its body, from which the HTTP server sees that the request was not
// read to its end. Only then does the server wait for the client to read the error.
func TestServeStreamLeavesTheServersRequest(t *testing.T) {
	const messages = "\x00\x00\x00\x00\x05first" + "\x00\x00\x00\x00\x00" + "\x00\x00\x00\x00\x04last"
	r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(messages))
	body := r.Body
	seen := ""
	serveStream(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		seen = string(b)
	}), httptest.NewRecorder(), r)
	if r.Body != body {
		t.Error("the server's request has another body")
	}
	if seen != messages {
		t.Errorf("the handler read %q", seen)
	}
}

func FuzzLimitedMessages(f *testing.F) {
	const small = "\x00\x00\x00\x00\x02hi"
	prefix := func(size uint32) []byte { return binary.BigEndian.AppendUint32([]byte(small+"\x00"), size) }
	f.Add([]byte(small + small))
	f.Add([]byte(small + "\x00\x00"))
	f.Add(prefix(0))
	f.Add(prefix(MaxRequest))
	f.Add(prefix(MaxRequest + 1))
	f.Fuzz(func(t *testing.T, stream []byte) {
		rest := stream
		for len(rest) >= envelopeSize && binary.BigEndian.Uint32(rest[1:]) <= MaxRequest {
			end := envelopeSize + int(binary.BigEndian.Uint32(rest[1:]))
			rest = rest[min(end, len(rest)):]
		}
		want := stream[:len(stream)-len(rest)]
		tooLarge := len(rest) >= envelopeSize

		got, err := io.ReadAll(&limitedMessages{body: bufio.NewReader(iotest.HalfReader(bytes.NewReader(stream)))})
		if !bytes.Equal(got, want) {
			t.Errorf("read %q, want %q", got, want)
		}
		if (err != nil) != (len(rest) > 0) || errcode.Has(err, errcode.TooLarge) != tooLarge {
			t.Errorf("got error %v before the bytes %q", err, rest)
		}
	})
}

func TestDeniedBodyIsDiscardedIfItsSenderWouldMissTheResponse(t *testing.T) {
	handler := newGuard(t, storagetest.NewMemory()).Authenticate(http.NotFoundHandler())
	for name, tc := range map[string]struct {
		length    int64
		expect    string
		discarded bool
	}{
		"large call":      {length: largeBody, discarded: true},
		"stream":          {length: -1},
		"above the limit": {length: MaxListRequest + 1},
		"not sent yet":    {length: largeBody, expect: "100-continue"},
	} {
		body := bodyOfSize(largeBody)
		r := httptest.NewRequest(http.MethodPost, createSync, body)
		r.ContentLength = tc.length
		r.Header.Set("Expect", tc.expect)
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		if w.Code != http.StatusUnauthorized || (body.Len() == 0) != tc.discarded {
			t.Errorf("%s: got status %d with %d unread bytes, want 401 and discarded = %t", name, w.Code, body.Len(), tc.discarded)
		}
	}
}
