// Command server is a deliberately slow web server for the examples. It prints its URL and discards uploads.
//
//	GET /NAME         a file of 16-byte lines, each containing its own offset
//	GET /flaky/NAME   the same, but the first request fails
//	GET /link/NAME    an expiring URL for that file
//	PUT, POST /NAME   accepts an upload and responds with its size
package main

import (
	"bytes"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"strconv"
	"sync"
	"time"
)

const linkLifetime = 5 * time.Second

var (
	address = flag.String("listen", "127.0.0.1:8080", "listen on this `address`")
	size    = flag.Int("size", 32<<20, "give each file this many `bytes`")
	delay   = flag.Duration("delay", 100*time.Millisecond, "wait this long after each 32 KiB of a response")
)

var (
	content []byte
	// failed is the set of flaky paths that already failed once.
	failed sync.Map
)

func main() {
	flag.Parse()
	for len(content) < *size {
		content = fmt.Appendf(content, "%15d\n", len(content))
	}
	http.HandleFunc("GET /{name}", serveFile)
	http.HandleFunc("GET /flaky/{name}", serveFlakyFile)
	http.HandleFunc("GET /link/{name}", serveLink)
	http.HandleFunc("PUT /{name}", receive)
	http.HandleFunc("POST /{name}", receive)
	listener, err := net.Listen("tcp", *address)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("http://%s\n", listener.Addr())
	log.Fatal(http.Serve(listener, nil))
}

func serveFile(w http.ResponseWriter, r *http.Request) {
	if expired(r) {
		http.Error(w, "the link has expired", http.StatusForbidden)
		return
	}
	w.Header().Set("ETag", `"1"`)
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(slowWriter{w, r}, r, "", time.Time{}, bytes.NewReader(content))
}

func serveFlakyFile(w http.ResponseWriter, r *http.Request) {
	if _, again := failed.LoadOrStore(r.URL.Path, true); !again {
		http.NotFound(w, r) // not 503, which godwit would retry automatically
		return
	}
	serveFile(w, r)
}

func serveLink(w http.ResponseWriter, r *http.Request) {
	_, _ = fmt.Fprintf(w, "http://%s/%s?expires=%d", r.Host, r.PathValue("name"), time.Now().Add(linkLifetime).Unix())
}

func expired(r *http.Request) bool {
	expires, err := strconv.ParseInt(r.URL.Query().Get("expires"), 10, 64)
	return err == nil && time.Now().Unix() > expires
}

func receive(w http.ResponseWriter, r *http.Request) {
	n, err := io.Copy(io.Discard, r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	_, _ = fmt.Fprintf(w, "received %d bytes\n", n)
}

// slowWriter slows down a response so that there is time to interrupt an example, and aborts the response when its link
// expires.
type slowWriter struct {
	http.ResponseWriter
	request *http.Request
}

func (w slowWriter) Write(p []byte) (int, error) {
	time.Sleep(*delay)
	if expired(w.request) {
		return 0, io.ErrClosedPipe
	}
	return w.ResponseWriter.Write(p)
}
