package httpupload

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// sparseFile is a server that writes each range at its offset, as into a file.
func sparseFile(t *testing.T, size int, head bool) string {
	var mu sync.Mutex
	file := make([]byte, size)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		var first, last int
		switch _, err := fmt.Sscanf(r.Header.Get("Content-Range"), "bytes %d-%d", &first, &last); {
		case err == nil:
			_, _ = io.ReadFull(r.Body, file[first:last+1])
		case r.Method == http.MethodHead && !head:
			panic(http.ErrAbortHandler)
		default:
			http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(file))
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestRangesAreCheckedAtTheEnd(t *testing.T) {
	c := newClient(t, nil)
	d, s := newUpload(outgoing.ProtocolRange, sparseFile(t, 1000, true), 1000)
	d.PartSize = 600
	for _, step := range []struct {
		from int64
		want errcode.Code
	}{{600, errcode.SessionLost}, {0, ""}, {600, ""}} {
		if _, f := send(t, c, d, s, step.from, &noted{}); failureCode(f) != step.want {
			t.Errorf("from %d: %+v, want %q", step.from, f, step.want)
		}
	}
	d.URL = sparseFile(t, 1000, false)
	if _, f := send(t, c, d, s, 0, &noted{}); f == nil || f.Err.Code.Class() != errcode.Transient {
		t.Errorf("the connection of the check broke: %+v", f)
	}
}

func TestSessionWithBytesThatWereNotSent(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		w.Header().Set("Range", fmt.Sprintf("bytes=0-%d", 2*gcsUnit-1))
		w.WriteHeader(http.StatusPermanentRedirect)
	}))
	defer server.Close()
	d, s := newUpload(outgoing.ProtocolGCS, server.URL, 3*gcsUnit)
	d.Session.URL = server.URL
	d.PartSize = gcsUnit
	n := &noted{}
	if _, f := send(t, newClient(t, nil), d, s, 0, n); failureCode(f) != errcode.UploadProtocol || len(n.offsets) > 0 {
		t.Errorf("%+v, confirmed %v", f, n.offsets)
	}
}
