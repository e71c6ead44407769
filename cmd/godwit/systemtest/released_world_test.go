//go:build (integration || race) && linux

package systemtest

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/internal/webhook"
)

// releasedAddr is the server address that the records of the released states name. Nothing else
// uses this loopback address.
const releasedAddr = "127.71.11.48:7411"

// Secrets that are sealed in the released states.
const (
	releasedToken  = "Bearer sesame"
	releasedSecret = "whsec_c2VzYW1lc2VzYW1lc2VzYW1lc2VzYW1l"
	releasedText   = "open sesame"
)

// releasedFileSize is large enough for several parts.
const releasedFileSize = 10 << 20

// largeName is a file of twice that size, which a sync copies with a transfer of its own.
const largeName = "large"

// windowName is a file of four times that size, so that a reader can get far enough for its start to be discarded.
const windowName = "window"

// releasedIndex has the files that the index page of the server lists.
var releasedIndex = []string{largeName, "small", "whole"}

// releasedFile returns the content of a file. It is mostly zeros, so that states are small, but no
// two pages are equal.
func releasedFile(name string) []byte {
	size := releasedFileSize
	switch name {
	case largeName:
		size *= 2
	case windowName:
		size *= 4
	}
	content := make([]byte, size)
	for at := 0; at < len(content); at += 4096 {
		binary.BigEndian.PutUint64(content[at:], uint64(at))
		copy(content[at+8:], name)
	}
	return content
}

// davFolder is the folder of a state that the server offers with WebDAV.
const davFolder = "dav"

// releasedServer serves the files below /files/ and /dav/, accepts tus uploads and receives webhooks.
type releasedServer struct {
	// half makes the server stop each upload and each download half-way, except for the files named
	// whole, done and warm. The file named missing is then not served at all.
	half bool

	releasedStores
	partner releasedPartner
	// events has the types of the deliveries to /events.
	events chan webhook.EventType

	mu     sync.Mutex // guards what follows
	served map[string]int
	// again counts the bytes sent from the first MiB of each file. An interrupted download already
	// has those bytes.
	again   map[string]int
	uploads map[string][]byte
	hooks   int
	faults  []string
}

// startReleasedServer waits for the address while another test of this machine uses it.
func startReleasedServer(t *testing.T, state string, half bool) *releasedServer {
	t.Helper()
	listener, err := net.Listen("tcp", releasedAddr)
	for err != nil && t.Context().Err() == nil {
		select {
		case <-time.After(100 * time.Millisecond):
			listener, err = net.Listen("tcp", releasedAddr)
		case <-t.Context().Done():
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	f := &releasedServer{half: half, served: map[string]int{}, again: map[string]int{}, uploads: map[string][]byte{}}
	f.events = make(chan webhook.EventType, 100)
	if !half {
		f.uploads["one"] = releasedFile("source")[:releasedFileSize/2] // as the state says
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /files/{$}", f.index)
	mux.HandleFunc("GET /files/{name}", f.file)
	mux.HandleFunc("GET /away/{name}", f.away)
	mux.HandleFunc("GET /stale/", serveStale)
	mux.HandleFunc("OPTIONS /tus/", f.tusOptions)
	mux.HandleFunc("POST /tus/{$}", f.tusCreate)
	mux.HandleFunc("HEAD /tus/{id}", f.tusOffset)
	mux.HandleFunc("PATCH /tus/{id}", f.tusAppend)
	mux.HandleFunc("PUT /form", f.form)
	mux.HandleFunc("POST /hook", f.hook)
	mux.HandleFunc("POST /events", f.event)
	mux.Handle("/dav/", &webdav.Handler{Prefix: "/dav", FileSystem: webdav.Dir(filepath.Join(state, davFolder)), LockSystem: webdav.NewMemLS()})
	f.releasedStores = serveReleasedStores(mux, filepath.Join(state, googleKeyFile))
	f.partner = serveReleasedPartner(mux, filepath.Join(state, partnerFolder), half)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	t.Cleanup(func() {
		_ = server.Close()
		<-done
	})
	return f
}

func (f *releasedServer) index(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("Authorization") != releasedToken {
		http.Error(w, "the token is missing", http.StatusUnauthorized)
		return
	}
	w.Header().Set("Content-Type", "text/html")
	fmt.Fprintln(w, "<html><title>Index of /files/</title><pre>")
	for _, name := range releasedIndex {
		fmt.Fprintf(w, "<a href=%q>%s</a>\n", name, name)
	}
	fmt.Fprintln(w, "</pre></html>")
}

func (f *releasedServer) file(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("name")
	missing := f.half && name == "missing"
	private := name == "secret" || name == largeName
	if missing || (private && r.Header.Get("Authorization") != releasedToken) {
		http.Error(w, "there is no such file", http.StatusNotFound)
		return
	}
	w.Header().Set("ETag", strconv.Quote(name))
	content := &halfReader{Reader: bytes.NewReader(releasedFile(name)), f: f, name: name}
	if f.half && name != "whole" && name != "done" && name != "warm" {
		content.gone = r.Context()
	}
	// A sync learns the size of this file from a response that it then closes. How much of that
	// response is sent must not depend on timing.
	if !f.half && name == largeName && r.Header.Get("Range") == "" {
		content.cutAt = 64 << 10
	}
	http.ServeContent(w, r, "", time.Unix(1_700_000_000, 0), content)
}

// offeredName is the name that the server gives to the file "nameless".
const offeredName = "offered"

// away fails while the state is written, and serves the file afterwards.
func (f *releasedServer) away(w http.ResponseWriter, r *http.Request) {
	if f.half {
		http.Error(w, "the server is away", http.StatusBadGateway)
		return
	}
	if r.PathValue("name") == "nameless" {
		w.Header().Set("Content-Disposition", "attachment; filename="+offeredName)
		r.SetPathValue("name", offeredName)
	}
	f.file(w, r)
}

// halfReader counts what is read of a file, and may stop half-way.
type halfReader struct {
	*bytes.Reader
	f    *releasedServer
	name string
	gone context.Context
	// cutAt is the offset at which reading fails, 0 for none.
	cutAt int
}

// Read implements io.Reader.
func (h *halfReader) Read(p []byte) (int, error) {
	if h.gone != nil {
		left := h.Len() - int(h.Size())/2
		if left <= 0 {
			<-h.gone.Done()
			return 0, io.ErrUnexpectedEOF
		}
		p = p[:min(len(p), left)]
	}
	at := int(h.Size()) - h.Len()
	if h.cutAt > 0 && at >= h.cutAt {
		return 0, io.ErrUnexpectedEOF
	}
	n, err := h.Reader.Read(p)
	h.f.mu.Lock()
	defer h.f.mu.Unlock()
	h.f.served[h.name] += n
	if at < 1<<20 {
		h.f.again[h.name] += n
	}
	return n, err
}

func (f *releasedServer) tusOptions(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Tus-Resumable", "1.0.0")
	w.Header().Set("Tus-Version", "1.0.0")
	w.Header().Set("Tus-Extension", "creation")
	w.WriteHeader(http.StatusNoContent)
}

func (f *releasedServer) tusCreate(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Tus-Resumable", "1.0.0")
	w.Header().Set("Location", "/tus/one")
	w.WriteHeader(http.StatusCreated)
}

func (f *releasedServer) tusOffset(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	w.Header().Set("Tus-Resumable", "1.0.0")
	w.Header().Set("Upload-Offset", strconv.Itoa(len(f.uploads[r.PathValue("id")])))
	w.Header().Set("Upload-Length", strconv.Itoa(releasedFileSize))
}

func (f *releasedServer) tusAppend(w http.ResponseWriter, r *http.Request) {
	id := r.PathValue("id")
	f.mu.Lock()
	have := f.uploads[id]
	f.mu.Unlock()
	if r.Header.Get("Upload-Offset") != strconv.Itoa(len(have)) {
		w.WriteHeader(http.StatusConflict)
		return
	}
	body := io.Reader(r.Body)
	if f.half {
		body = io.LimitReader(body, int64(releasedFileSize/2-len(have)))
	}
	more, err := io.ReadAll(body)
	f.mu.Lock()
	f.uploads[id] = append(have, more...)
	offset := len(f.uploads[id])
	f.mu.Unlock()
	if f.half || err != nil {
		panic(http.ErrAbortHandler)
	}
	w.Header().Set("Tus-Resumable", "1.0.0")
	w.Header().Set("Upload-Offset", strconv.Itoa(offset))
	w.WriteHeader(http.StatusNoContent)
}

func (f *releasedServer) form(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if f.half || err != nil {
		<-r.Context().Done()
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.uploads["form"] = body
	w.WriteHeader(http.StatusCreated)
}

// hook accepts deliveries that are signed with the secret.
func (f *releasedServer) hook(_ http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err == nil {
		err = webhook.Verify(releasedSecret, r.Header, body, time.Now())
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.hooks++
	if err != nil {
		f.faults = append(f.faults, "a webhook cannot be verified: "+err.Error())
	}
	if !strings.Contains(string(body), "godwit.completion_group.finished") {
		f.faults = append(f.faults, "a webhook says "+string(body))
	}
}
