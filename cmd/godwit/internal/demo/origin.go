package demo

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"godwit/internal/webhook"
)

// servedFile is a file on the demo's server. Its content is a repeated random block. The block length is odd so that no
// two parts are identical.
type servedFile struct {
	name  string
	size  int64
	block []byte
	pace  *rate.Limiter

	// sent is the total number of bytes sent.
	sent atomic.Int64
}

// burst is how many bytes of a file may be sent without pacing. [http.ServeContent] writes at most
// half that much at a time.
const burst = 64 << 10

func newServedFile(name string, size int64, pace time.Duration) *servedFile {
	return &servedFile{
		name:  name,
		size:  size,
		block: randomBytes(mebibyte + 1),
		pace:  rate.NewLimiter(rate.Limit(float64(size)/pace.Seconds()), burst),
	}
}

func randomBytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails
	return b
}

// ReadAt implements [io.ReaderAt].
func (f *servedFile) ReadAt(p []byte, off int64) (n int, err error) {
	for n < len(p) {
		n += copy(p[n:], f.block[(off+int64(n))%int64(len(f.block)):])
	}
	return n, nil
}

func (f *servedFile) content() *io.SectionReader { return io.NewSectionReader(f, 0, f.size) }

func hexSHA256(r io.Reader) (string, error) {
	h := sha256.New()
	_, err := io.Copy(h, r)
	return fmt.Sprintf("%x", h.Sum(nil)), err
}

// pacedWriter rate-limits a response body and counts its bytes.
type pacedWriter struct {
	http.ResponseWriter
	ctx  context.Context // request context; canceled when the client disconnects
	file *servedFile
}

func (w *pacedWriter) Write(p []byte) (int, error) {
	if err := w.file.pace.WaitN(w.ctx, len(p)); err != nil {
		return 0, err
	}
	n, err := w.ResponseWriter.Write(p)
	w.file.sent.Add(int64(n))
	return n, err
}

// origin is the demo's web server. It serves the files and receives the webhook of the downloads'
// completion group.
type origin struct {
	url, secret string
	http        *http.Server

	// runs is the set of task IDs received in signed webhook deliveries. It is used to count how often the task ran,
	// since a redelivery has the same ID.
	runs sync.Map
}

func startOrigin(files []*download, corrupt bool) (*origin, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, errorf("failed to start demo server: %v", err)
	}
	s := &origin{
		url:    "http://" + l.Addr().String(),
		secret: "whsec_" + base64.StdEncoding.EncodeToString(randomBytes(32)),
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /finished", s.finished)
	for _, f := range files {
		served := &servedFile{block: f.block, size: f.size}
		if corrupt {
			served.block = slices.Concat([]byte{^f.block[0]}, f.block[1:])
		}
		mux.HandleFunc("GET /"+f.name, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("ETag", fmt.Sprintf(`"%x"`, f.block[:16]))
			http.ServeContent(&pacedWriter{ResponseWriter: w, ctx: r.Context(), file: f.servedFile}, r, f.name, time.Time{}, served.content())
		})
	}
	s.http = &http.Server{
		Handler:           mux,
		ReadHeaderTimeout: 10 * time.Second,
		ConnContext:       limitSendBuffer,
		ErrorLog:          log.New(io.Discard, "", 0), // clients are killed on purpose
	}
	go func() { _ = s.http.Serve(l) }() // always returns ErrServerClosed
	return s, nil
}

// limitSendBuffer keeps a connection's send buffer small, because bytes that are still buffered when the connection
// closes count as sent but are never received.
func limitSendBuffer(ctx context.Context, c net.Conn) context.Context {
	if conn, ok := c.(*net.TCPConn); ok {
		_ = conn.SetWriteBuffer(burst) // on error, the counts are just less exact
	}
	return ctx
}

// finished handles a webhook delivery.
func (s *origin) finished(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, mebibyte))
	if err == nil {
		err = webhook.Verify(s.secret, r.Header, body, time.Now())
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusUnauthorized)
		return
	}
	s.runs.Store(r.Header.Get("webhook-id"), true)
}
