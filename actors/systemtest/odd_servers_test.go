package systemtest

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/transfer"
	"godwit/transfer/place"
)

// oddContent is the content of every odd server, in four parts.
var oddContent = func() []byte {
	content := make([]byte, 256<<10)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(content) // never fails
	return content
}()

var oddDate = time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)

// oddServer serves one transfer. Its handler is called with the number of the
// request, from 1.
type oddServer struct {
	name   string
	handle func(n int, w http.ResponseWriter, r *http.Request)
	// headers are request headers that the user supplies. If checksum is set, the transfer declares
	// the correct checksum.
	headers  []place.Header
	checksum bool
	// says is a substring of the expected error, or "" if the transfer must succeed. fallback is
	// the fallback that the transfer is expected to use.
	says     string
	fallback transfer.FallbackKind
}

// TestOddServers fetches from servers that each have one defect. Either the resulting file is
// correct, or the failure names the cause.
func TestOddServers(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	servers := oddServers()
	if len(servers) < 40 {
		t.Errorf("only %d servers", len(servers))
	}
	fetchFromOddServers(t, newWorld(t, "file", 0), servers)
}

func fetchFromOddServers(t *testing.T, w *world, servers []oddServer) {
	t.Helper()
	sys := w.node(nil)
	defer sys.Stop(t.Context())
	sum := sha256.Sum256(oddContent)
	for i, s := range servers {
		var mu sync.Mutex
		requests := 0
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			requests++
			n := requests
			mu.Unlock()
			s.handle(n, w, r)
		}))
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		server.Start()
		defer server.Close()
		spec := w.spec(fmt.Sprint("s", i))
		spec.Source.Place = place.Of(server.URL + "/f")
		spec.Server().Headers = s.headers
		spec.Retries = 5
		if w.scheme == "file" {
			spec.PartSize = 64 << 10
		}
		if s.checksum {
			spec.SHA256 = hex.EncodeToString(sum[:])
		}
		if _, _, err := sys.Create(t.Context(), w.normalized(spec), true); err != nil {
			t.Fatal(err)
		}
	}
	for i, s := range servers {
		t.Run(s.name, func(t *testing.T) {
			id := fmt.Sprint("s", i)
			view := w.await(sys, id)
			failure := ""
			if view.State.Phase != transfer.PhaseCompleted {
				failure = view.State.Err.Error()
			}
			got := w.result(id)
			switch {
			case s.says == "" && !bytes.Equal(got, oddContent):
				t.Errorf("%d bytes arrived that are not the content, %s after %d requests: %s", len(got), view.State.Phase, view.State.Attempts, failure)
			case s.says != "" && (got != nil || !strings.Contains(failure, s.says)):
				t.Errorf("%d bytes, failure %q, which does not say %q", len(got), failure, s.says)
			}
			found := s.fallback == ""
			for _, f := range view.State.Fallbacks {
				found = found || f.Kind == s.fallback
			}
			if !found {
				t.Errorf("fallbacks %v, want %s", view.State.Fallbacks, s.fallback)
			}
		})
	}
}

func oddServers() []oddServer {
	all := append(oddRanges(), oddVersions()...)
	all = append(all, oddConnections()...)
	all = append(all, oddStatuses()...)
	all = append(all, oddDigests()...)
	return append(all, oddMessages()...)
}

// good responds as a correct server does.
func good(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("ETag", `"v1"`)
	http.ServeContent(w, r, "", oddDate, bytes.NewReader(oddContent))
}

// asked returns the requested range; false if there is none.
func asked(r *http.Request) (first, last int, ok bool) {
	from, to, ok := strings.Cut(strings.TrimPrefix(r.Header.Get("Range"), "bytes="), "-")
	if !ok {
		return 0, len(oddContent) - 1, false
	}
	first, _ = strconv.Atoi(from)
	last, _ = strconv.Atoi(to)
	if to == "" {
		last = len(oddContent) - 1
	}
	return first, last, true
}

// part responds with the given status, Content-Range and body.
func part(w http.ResponseWriter, status int, contentRange string, body []byte) {
	w.Header().Set("ETag", `"v1"`)
	if contentRange != "" {
		w.Header().Set("Content-Range", contentRange)
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// plainOnly returns a server that sends the whole content for a request without a range. Range
// requests go to the faulty handler ranged.
func plainOnly(name string, ranged func(w http.ResponseWriter, first, last int)) oddServer {
	return oddServer{name: name, fallback: transfer.FallbackWhole, handle: func(_ int, w http.ResponseWriter, r *http.Request) {
		if first, last, ok := asked(r); ok {
			ranged(w, first, last)
			return
		}
		part(w, http.StatusOK, "", oddContent)
	}}
}

// cut responds as next does, but breaks the connection after the given number of bytes.
func cut(after int, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { next(&cutWriter{w, after}, r) }
}

type cutWriter struct {
	http.ResponseWriter
	left int
}

func (c *cutWriter) Write(p []byte) (int, error) {
	if len(p) <= c.left {
		c.left -= len(p)
		return c.ResponseWriter.Write(p)
	}
	_, _ = c.ResponseWriter.Write(p[:c.left])
	_ = http.NewResponseController(c.ResponseWriter).Flush()
	panic(http.ErrAbortHandler)
}

// second returns a server that stalls its first response until a later request has been handled.
// All later requests go to the handler further.
func second(name string, fallback transfer.FallbackKind, further http.HandlerFunc) oddServer {
	refused := make(chan struct{})
	var once sync.Once
	return oddServer{name: name, fallback: fallback, handle: func(n int, w http.ResponseWriter, r *http.Request) {
		if n > 1 {
			defer once.Do(func() { close(refused) })
			further(w, r)
			return
		}
		good(&heldWriter{ResponseWriter: w, free: 70 << 10, until: refused, gone: r.Context().Done()}, r)
	}}
}

// heldWriter lets the first bytes of a response through and blocks the rest until the channel until
// is closed.
type heldWriter struct {
	http.ResponseWriter
	free        int
	until, gone <-chan struct{}
}

func (h *heldWriter) Write(p []byte) (int, error) {
	if h.free > 0 {
		n := min(h.free, len(p))
		h.free -= n
		if _, err := h.ResponseWriter.Write(p[:n]); err != nil || n == len(p) {
			return n, err
		}
		_ = http.NewResponseController(h.ResponseWriter).Flush()
		rest, err := h.Write(p[n:])
		return n + rest, err
	}
	select {
	case <-h.until:
	case <-h.gone:
	}
	return h.ResponseWriter.Write(p)
}

func oddRanges() []oddServer {
	size := len(oddContent)
	all := []oddServer{
		{name: "ranges are ignored", handle: func(_ int, w http.ResponseWriter, _ *http.Request) { part(w, 200, "", oddContent) }},
		plainOnly("Content-Range one too long", func(w http.ResponseWriter, first, last int) {
			part(w, 206, fmt.Sprintf("bytes %d-%d/%d", first, last+1, size), oddContent[first:last+1])
		}),
		plainOnly("no Content-Range", func(w http.ResponseWriter, first, last int) { part(w, 206, "", oddContent[first:last+1]) }),
		plainOnly("Content-Range without a range", func(w http.ResponseWriter, first, last int) {
			part(w, 206, fmt.Sprintf("bytes */%d", size), oddContent[first:last+1])
		}),
		plainOnly("two Content-Ranges", func(w http.ResponseWriter, first, last int) {
			w.Header().Add("Content-Range", "bytes 0-1/2")
			w.Header()["Content-Range"] = append(w.Header()["Content-Range"], fmt.Sprintf("bytes %d-%d/%d", first, last, size))
			part(w, 206, "", oddContent[first:last+1])
		}),
		plainOnly("Content-Range from another byte", func(w http.ResponseWriter, first, last int) {
			part(w, 206, fmt.Sprintf("bytes %d-%d/%d", first+1, last, size), oddContent[first+1:last+1])
		}),
		plainOnly("Content-Range without a total", func(w http.ResponseWriter, first, last int) {
			part(w, 206, fmt.Sprintf("bytes %d-%d/*", first, last), oddContent[first:last+1])
		}),
		plainOnly("multipart/byteranges for one range", func(w http.ResponseWriter, first, last int) {
			w.Header().Set("Content-Type", "multipart/byteranges; boundary=x")
			part(w, 206, "", fmt.Appendf(nil, "--x\r\nContent-Range: bytes %d-%d/%d\r\n\r\n%s\r\n--x--\r\n", first, last, size, oddContent[first:last+1]))
		}),
		plainOnly("multipart/byteranges with Content-Range", func(w http.ResponseWriter, first, last int) {
			body := fmt.Appendf(nil, "--x\r\n\r\n%s\r\n--x--\r\n", oddContent[first:last+1])
			w.Header().Set("Content-Type", "multipart/byteranges; boundary=x")
			part(w, 206, fmt.Sprintf("bytes 0-%d/%d", len(body)-1, len(body)), body)
		}),
		{name: "a total one too great", fallback: transfer.FallbackWhole, handle: func(_ int, w http.ResponseWriter, r *http.Request) {
			first, last, ok := asked(r)
			if last = min(last, size-1); !ok || first > last {
				w.Header().Set("Content-Range", fmt.Sprintf("bytes */%d", size))
				part(w, map[bool]int{true: 416, false: 200}[ok], "", oddContent)
				return
			}
			part(w, 206, fmt.Sprintf("bytes %d-%d/%d", first, last, size+1), oddContent[first:last+1])
		}},
		{name: "at most 50,000 bytes an answer", handle: func(_ int, w http.ResponseWriter, r *http.Request) {
			first, last, _ := asked(r)
			last = min(last, first+50_000-1)
			part(w, 206, fmt.Sprintf("bytes %d-%d/%d", first, last, size), oddContent[first:last+1])
		}},
		{name: "parts with status 200", handle: func(n int, w http.ResponseWriter, r *http.Request) {
			first, last, _ := asked(r)
			cut([]int{100_000, size}[min(n-1, 1)], func(w http.ResponseWriter, _ *http.Request) {
				part(w, 200, fmt.Sprintf("bytes %d-%d/%d", first, last, size), oddContent[first:last+1])
			})(w, r)
		}},
		{name: "always the first bytes, with the right headers", fallback: transfer.FallbackWhole, handle: func(n int, w http.ResponseWriter, r *http.Request) {
			first, last, ok := asked(r)
			if !ok {
				part(w, 200, "", oddContent)
				return
			}
			cut(100_000, func(w http.ResponseWriter, _ *http.Request) {
				part(w, 206, fmt.Sprintf("bytes %d-%d/%d", first, last, len(oddContent)), oddContent[:last-first+1])
			})(w, r)
		}},
		{name: "206 for a plain request", handle: func(_ int, w http.ResponseWriter, r *http.Request) {
			if _, _, ok := asked(r); ok {
				w.WriteHeader(400)
				return
			}
			part(w, 206, fmt.Sprintf("bytes 0-%d/%d", size-1, size), oddContent)
		}},
	}
	for _, status := range []int{400, 401, 403, 405, 406, 412, 416, 417, 422, 499, 500, 501, 503, 520} {
		all = append(all, plainOnly(fmt.Sprint("parts are refused with ", status), func(w http.ResponseWriter, _, _ int) { w.WriteHeader(status) }))
	}
	return all
}

// oddVersions returns servers whose content versions are hard to distinguish.
func oddVersions() []oddServer {
	// dated serves the content with only a date, and aborts every response.
	dated := func(leavesOut func(r *http.Request) bool) func(int, http.ResponseWriter, *http.Request) {
		return func(_ int, w http.ResponseWriter, r *http.Request) {
			cut(100_000, func(w http.ResponseWriter, r *http.Request) {
				first, last, _ := asked(r)
				w.Header().Set("Last-Modified", oddDate.Format(http.TimeFormat))
				if leavesOut(r) {
					w.Header().Del("Last-Modified")
				}
				w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, last, len(oddContent)))
				w.Header().Set("Content-Length", strconv.Itoa(last-first+1))
				w.WriteHeader(206)
				_, _ = w.Write(oddContent[first : last+1])
			})(w, r)
		}
	}
	tagged := func(tag func(n int) string, breaks func(n int) bool) func(int, http.ResponseWriter, *http.Request) {
		return func(n int, w http.ResponseWriter, r *http.Request) {
			next := func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("ETag", tag(n))
				http.ServeContent(w, r, "", oddDate, bytes.NewReader(oddContent))
			}
			if breaks(n) {
				next = cut(100_000, next)
			}
			next(w, r)
		}
	}
	always := func(int) bool { return true }
	return []oddServer{
		{name: "Last-Modified is left out after If-Range", handle: dated(func(r *http.Request) bool { return r.Header.Get("If-Range") != "" })},
		{name: "Last-Modified is left out of later parts", handle: dated(func(r *http.Request) bool { return r.Header.Get("Range") != "bytes=0-" })},
		{name: "If-Range is answered with everything", handle: func(n int, w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("If-Range") != "" {
				r.Header.Del("Range")
			}
			cut(100_000+n*30_000, good)(w, r)
		}},
		{name: "two nodes with tags of their own", handle: tagged(func(n int) string { return fmt.Sprintf(`"node%d"`, n%2) }, func(n int) bool { return n < 6 })},
		{name: "a new tag for every answer", checksum: true, handle: tagged(func(n int) string { return fmt.Sprintf(`"%d"`, n) }, always)},
		{name: "a new tag for every answer, one break", handle: tagged(func(n int) string { return fmt.Sprintf(`"%d"`, n) }, func(n int) bool { return n == 1 })},
		{name: "weak tags, one break", handle: tagged(func(int) string { return `W/"v"` }, func(n int) bool { return n == 1 })},
		{name: "tags without quotes", handle: tagged(func(int) string { return "v1" }, always)},
		{name: "no Date", handle: func(n int, w http.ResponseWriter, r *http.Request) {
			w.Header()["Date"] = nil
			cut(100_000, func(w http.ResponseWriter, r *http.Request) {
				http.ServeContent(w, r, "", oddDate, bytes.NewReader(oddContent))
			})(w, r)
		}},
		{name: "a login page in place of the rest", says: "web page", handle: func(n int, w http.ResponseWriter, r *http.Request) {
			if n == 1 {
				cut(100_000, good)(w, r)
				return
			}
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			_, _ = io.WriteString(w, "<html>Please sign in</html>")
		}},
	}
}

// oddConnections returns servers that tolerate only one connection.
func oddConnections() []oddServer {
	all := []oddServer{
		second("a further connection breaks", "", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }),
		second("a further connection gets everything", transfer.FallbackConnections, func(w http.ResponseWriter, _ *http.Request) {
			part(w, 200, "", oddContent)
		}),
		second("a further connection gets everything as a part", transfer.FallbackConnections, func(w http.ResponseWriter, _ *http.Request) {
			part(w, 206, fmt.Sprintf("bytes 0-%d/%d", len(oddContent)-1, len(oddContent)), oddContent)
		}),
		second("a further connection reaches another node", transfer.FallbackConnections, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("ETag", `"node2"`)
			http.ServeContent(w, r, "", oddDate, bytes.NewReader(oddContent))
		}),
		second("a further connection gets the first bytes, with the right headers", transfer.FallbackConnections, func(w http.ResponseWriter, r *http.Request) {
			first, last, _ := asked(r)
			part(w, 206, fmt.Sprintf("bytes %d-%d/%d", first, last, len(oddContent)), oddContent[:last-first+1])
		}),
		second("a further connection gets a login page", transfer.FallbackConnections, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/html")
			_, _ = io.WriteString(w, "<html>Please sign in</html>")
		}),
	}
	for _, status := range []int{403, 404, 410, 429, 503, 509} {
		all = append(all, second(fmt.Sprint("a further connection is refused with ", status), transfer.FallbackConnections,
			func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
	}
	return all
}

func oddStatuses() []oddServer {
	var all []oddServer
	for _, status := range []int{201, 203, 218, 299} {
		all = append(all, oddServer{name: fmt.Sprint("content with status ", status), handle: func(_ int, w http.ResponseWriter, _ *http.Request) {
			part(w, status, "", oddContent)
		}})
	}
	for _, status := range []int{202, 408, 425, 429, 500, 507, 520, 522, 524, 529, 599} {
		all = append(all, oddServer{name: fmt.Sprint("three times ", status), handle: func(n int, w http.ResponseWriter, r *http.Request) {
			if n <= 3 {
				w.WriteHeader(status)
				return
			}
			good(w, r)
		}})
	}
	for status, says := range map[int]string{204: "204 No Content", 404: "404 Not Found", 451: "451", 511: "511"} {
		all = append(all, oddServer{name: fmt.Sprint("always ", status), says: says, handle: func(_ int, w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(status)
		}})
	}
	return all
}

// oddMessages returns servers that send nonstandard responses.
func oddMessages() []oddServer {
	redirect := func(location string) func(int, http.ResponseWriter, *http.Request) {
		return func(_ int, w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/f" {
				good(w, r)
				return
			}
			w.Header().Set("Location", location)
			w.WriteHeader(http.StatusFound)
		}
	}
	wants := func(has func(r *http.Request) bool) func(int, http.ResponseWriter, *http.Request) {
		return func(_ int, w http.ResponseWriter, r *http.Request) {
			if !has(r) {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			good(w, r)
		}
	}
	return []oddServer{
		{name: "an archive labeled gzip", checksum: true, handle: func(n int, w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Encoding", "x-gzip")
			cut(100_000, func(w http.ResponseWriter, r *http.Request) {
				first, last, _ := asked(r)
				part(w, 206, fmt.Sprintf("bytes %d-%d/%d", first, last, len(oddContent)), oddContent[first:last+1])
			})(w, r)
		}},
		{name: "a hundred informational answers", handle: func(_ int, w http.ResponseWriter, r *http.Request) {
			for range 100 {
				w.WriteHeader(http.StatusProcessing)
			}
			good(w, r)
		}},
		{name: "no length", handle: func(_ int, w http.ResponseWriter, _ *http.Request) {
			_ = http.NewResponseController(w).Flush()
			_, _ = w.Write(oddContent)
		}},
		{name: "HTTP/1.0", handle: func(_ int, w http.ResponseWriter, _ *http.Request) {
			conn, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				panic(err)
			}
			_, _ = io.WriteString(conn, "HTTP/1.0 200 OK\r\n\r\n")
			_, _ = conn.Write(oddContent)
			_ = conn.Close()
		}},
		{name: "it always ends early", says: "ended", handle: func(_ int, w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(len(oddContent)))
			_, _ = w.Write(oddContent[:1000])
		}},
		{name: "redirect with letters of Latin-1", handle: redirect("/caf\xe9.bin")},
		{name: "redirect with a lone percent sign", handle: redirect("/100%.bin")},
		{name: "redirect with spaces and a backslash", handle: redirect(`/my files\a b.bin`)},
		{name: "redirect with a cookie", handle: func(_ int, w http.ResponseWriter, r *http.Request) {
			if _, err := r.Cookie("seen"); err == nil {
				good(w, r)
				return
			}
			http.SetCookie(w, &http.Cookie{Name: "seen", Value: "yes"})
			http.Redirect(w, r, r.URL.Path, http.StatusFound)
		}},
		{name: "twenty redirects", handle: func(_ int, w http.ResponseWriter, r *http.Request) {
			if hops := strings.Count(r.URL.Path, "f"); hops <= 20 {
				http.Redirect(w, r, r.URL.Path+"f", http.StatusMovedPermanently)
				return
			}
			good(w, r)
		}},
		{name: "redirect to nowhere", says: "redirect", handle: redirect("")},
		{name: "it wants a Referer", headers: []place.Header{{Name: "Referer", Value: "http://page/"}}, handle: wants(func(r *http.Request) bool {
			return r.Referer() == "http://page/"
		})},
		{name: "it wants no User-Agent", headers: []place.Header{{Name: "User-Agent"}}, handle: wants(func(r *http.Request) bool {
			return r.UserAgent() == ""
		})},
		{name: "it wants Accept", handle: wants(func(r *http.Request) bool { return r.Header.Get("Accept") == "*/*" })},
		{name: "it wants no Accept-Encoding", handle: wants(func(r *http.Request) bool { return r.Header.Get("Accept-Encoding") == "" })},
	}
}
