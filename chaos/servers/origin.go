package servers

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"godwit/chaos/history"
	"godwit/storage/backend/webtest"
)

// Fault is a fault that an origin injects into a response.
type Fault string

const (
	// Reset closes the connection in the middle of the body.
	Reset Fault = "reset"
	// Change switches to a new content generation and closes the connection in the middle of the body.
	Change Fault = "change"
	// Whole ignores the Range header.
	Whole Fault = "ignore range"
	// Busy responds with 503 and Retry-After.
	Busy Fault = "unavailable"
	// Throttle responds with 429 and no Retry-After header.
	Throttle Fault = "too many requests"
	// Wrong responds with a different range than was requested.
	Wrong Fault = "wrong range"
	// Stall stops sending in the middle of the body.
	Stall Fault = "stall"
)

// OnceOnly is the set of faults that an origin injects at most once per file, because a transfer may give up if they
// repeat.
var OnceOnly = map[Fault]bool{Change: true, Whole: true, Wrong: true}

// stalled is how long the server stalls a response.
const stalled = 20 * time.Second

// Origin serves different content under each path, and records every response.
type Origin struct {
	rec    *history.Recorder
	rate   int64
	Server *http.Server
	addr   string
	// slowLinks maps the IP address of each throttled client to its *rate.Limiter.
	slowLinks sync.Map
	mu        sync.Mutex // guards the fields below
	contents  map[string]*served
	// fault is the fault currently being injected, and every is the interval: a value of 3 affects one response in
	// three. hits lists the IDs of the affected files.
	fault  Fault
	every  int
	number int
	hits   []string
}

// served is a file that the origin serves, with its fault state.
type served struct {
	webtest.Content
	whole bool
	spent map[Fault]bool
	// responses is the number of responses that included content.
	responses int
}

// StartOrigin starts an origin server on the given listener, limiting each connection to rate bytes per second. The
// caller must close the server.
func StartOrigin(l net.Listener, rate int64, rec *history.Recorder) *Origin {
	o := &Origin{
		rec:      rec,
		rate:     rate,
		addr:     l.Addr().String(),
		contents: map[string]*served{},
	}
	o.Server = &http.Server{Handler: o, ReadHeaderTimeout: time.Minute, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = o.Server.Serve(l) }() // returns after Close
	return o
}

// URL returns the URL of the file with the given ID.
func (o *Origin) URL(id string) string { return "http://" + o.addr + "/" + id }

// Addr returns the host and port of the origin.
func (o *Origin) Addr() string { return o.addr }

// Add serves c under the given ID. If whole is set, range requests are not supported for it.
func (o *Origin) Add(id string, c webtest.Content, whole bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.contents[id] = &served{Content: c, whole: whole, spent: map[Fault]bool{}}
}

// Responses returns the number of content responses started for an ID, which must have been added.
func (o *Origin) Responses(id string) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.contents[id].responses
}

// Forget stops serving the file with the given ID.
func (o *Origin) Forget(id string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.contents, id)
}

// Begin starts injecting f into responses until End is called. every is the interval: a value of 3 affects one response
// in three. Begin returns false if another fault is still active.
func (o *Origin) Begin(f Fault, every int) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.fault != "" {
		return false
	}
	o.fault = f
	o.every = every
	o.number = 0
	o.hits = nil
	return true
}

// End stops injecting the fault and returns the affected IDs.
func (o *Origin) End() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.fault = ""
	slices.Sort(o.hits)
	return slices.Compact(o.hits)
}

// chooseFault chooses the fault for a response.
func (o *Origin) chooseFault(id string, s *served) Fault {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.fault == "" {
		return ""
	}
	o.number++
	if o.number%o.every != 0 || (OnceOnly[o.fault] && s.spent[o.fault]) {
		return ""
	}
	s.spent[o.fault] = true
	o.hits = append(o.hits, id)
	return o.fault
}

// ServeHTTP implements [http.Handler].
func (o *Origin) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	id := strings.TrimPrefix(r.URL.Path, "/")
	e := history.Event{At: o.rec.Now(), Serve: &history.Serve{ID: id}}
	o.mu.Lock()
	s := o.contents[id]
	o.mu.Unlock()
	defer func() {
		e.End = o.rec.Now()
		o.rec.Add(e)
	}()
	if s == nil {
		e.Serve.Status = http.StatusNotFound
		http.Error(w, "there is no such content", http.StatusNotFound)
		return
	}
	e.Serve.Fault = string(o.chooseFault(id, s))
	o.answer(w, r, s, e.Serve)
}

// answer serves a file, honoring Range and If-Range unless a fault is injected.
func (o *Origin) answer(w http.ResponseWriter, r *http.Request, s *served, e *history.Serve) {
	fault := Fault(e.Fault)
	if fault == Throttle {
		e.Status = http.StatusTooManyRequests
		w.WriteHeader(e.Status)
		return
	}
	if fault == Busy {
		e.Status = http.StatusServiceUnavailable
		w.Header().Set("Retry-After", "1")
		http.Error(w, "busy on purpose", e.Status)
		return
	}
	o.mu.Lock()
	c := s.Content
	o.mu.Unlock()
	tag := fmt.Sprintf(`"%x-%d"`, c.Seed, c.Generation)
	h := w.Header()
	h.Set("ETag", tag)
	h.Set("Content-Type", "application/octet-stream")
	e.Generation = int(c.Generation)
	first := int64(0)
	last := c.Size - 1
	partial := false
	if asked := r.Header.Get("Range"); asked != "" && !s.whole && fault != Whole && cmp.Or(r.Header.Get("If-Range"), tag) == tag {
		var ok bool
		if first, last, ok = rangeOf(asked, c.Size); !ok {
			e.Status = http.StatusRequestedRangeNotSatisfiable
			h.Set("Content-Range", fmt.Sprintf("bytes */%d", c.Size))
			w.WriteHeader(e.Status)
			return
		}
		partial = true
	}
	if fault == Wrong && partial && first < last {
		first++
	}
	e.Status = http.StatusOK
	e.Offset = first
	if partial {
		e.Status = http.StatusPartialContent
		h.Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", first, last, c.Size))
	}
	if !s.whole {
		h.Set("Accept-Ranges", "bytes")
	}
	if r.Method == http.MethodHead {
		w.WriteHeader(e.Status)
		return
	}
	o.mu.Lock()
	s.responses++
	o.mu.Unlock()
	h.Set("Content-Length", strconv.FormatInt(last-first+1, 10))
	w.WriteHeader(e.Status)
	o.stream(w, r, s, c, first, last, e)
}

// rangeOf parses a Range header of the form "bytes=first-[last]".
func rangeOf(s string, size int64) (first, last int64, ok bool) {
	from, to, ok := strings.Cut(strings.TrimPrefix(s, "bytes="), "-")
	first, err := strconv.ParseInt(from, 10, 64)
	if !ok || err != nil || first >= size {
		return 0, 0, false
	}
	if to == "" {
		return first, size - 1, true
	}
	last, err = strconv.ParseInt(to, 10, 64)
	return first, min(last, size-1), err == nil && last >= first
}

// WriteSize returns the number of bytes that an origin with the given rate writes at a time.
func WriteSize(rate int64) int64 { return min(max(rate/20, 4<<10), 256<<10) }

// stream sends bytes at the origin's rate and injects any fault halfway through.
func (o *Origin) stream(w io.Writer, r *http.Request, s *served, c webtest.Content, first, last int64, e *history.Serve) {
	buf := make([]byte, min(WriteSize(o.rate), (last-first)/2+1))
	middle := first + (last-first)/2
	next := time.Now()
	for off := first; off <= last; {
		if off >= middle && e.Fault != "" && !o.injectMidBody(r, s, Fault(e.Fault)) {
			panic(http.ErrAbortHandler)
		}
		if off >= middle {
			middle = last + 1 // inject only once
		}
		allowed, err := o.awaitLink(r, int(min(int64(len(buf)), last-off+1)))
		if err != nil {
			return
		}
		p := buf[:allowed]
		next = next.Add(time.Duration(int64(len(p)) * int64(time.Second) / o.rate))
		select {
		case <-time.After(time.Until(next)):
		case <-r.Context().Done():
			return
		}
		if _, err := c.ReadAt(p, off); err != nil && !errors.Is(err, io.EOF) {
			panic(http.ErrAbortHandler)
		}
		n, err := w.Write(p)
		e.Bytes += int64(n)
		if err != nil {
			return
		}
		if f, ok := w.(http.Flusher); ok {
			f.Flush()
		}
		off += int64(n)
	}
}

// injectMidBody injects a fault in the middle of a body. It returns false if the connection must be
// closed.
func (o *Origin) injectMidBody(r *http.Request, s *served, f Fault) bool {
	switch f {
	case Reset:
		return false
	case Stall:
		select {
		case <-time.After(stalled):
		case <-r.Context().Done():
		}
		return false
	case Change:
		o.mu.Lock()
		s.Generation++
		o.mu.Unlock()
		return false
	}
	return true
}
