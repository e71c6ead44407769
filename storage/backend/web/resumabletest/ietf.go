package resumabletest

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"godwit/storage/backend/webtest"
)

// interopVersion is the version of the draft that the server implements.
const interopVersion = "11"

// tellEvery is the number of bytes that the server receives between 104 progress responses.
const tellEvery = 256 << 10

// NewIETF starts a server that implements draft-ietf-httpbis-resumable-upload. The server is closed when the test ends.
func NewIETF(tb testing.TB, opts Options) *Server {
	tb.Helper()
	return webtest.StartFor(tb, opts, startIETF).checkFaults(tb)
}

// startIETF is like NewIETF, but the caller must close the server.
func startIETF(opts Options) (*Server, error) {
	return start(opts, func(s *Server) http.HandlerFunc { return (&ietfServer{s}).serve })
}

type ietfServer struct{ *Server }

func (t *ietfServer) serve(w http.ResponseWriter, r *http.Request) {
	t.record(r)
	if r.Header.Get("Upload-Draft-Interop-Version") != interopVersion {
		t.violated(r, "the interop version is missing or another")
	}
	switch {
	case r.Method == http.MethodOptions:
		t.options(w)
	case t.injectFault(w, r.Method, r.ContentLength):
	case r.URL.Path == Path && (r.Method == http.MethodPost || r.Method == http.MethodPut):
		t.create(w, r)
	case r.URL.Path == Path:
		w.WriteHeader(http.StatusMethodNotAllowed)
	default:
		t.resource(w, r)
	}
}

func (t *ietfServer) options(w http.ResponseWriter) {
	t.mu.Lock()
	status := t.faults.OptionsStatus
	t.mu.Unlock()
	if status == 0 {
		status = http.StatusNoContent
		t.limit(w)
	}
	w.WriteHeader(status)
}

// limit sets the Upload-Limit response header.
func (t *ietfServer) limit(w http.ResponseWriter) {
	var all []string
	for _, l := range []struct {
		name  string
		value int64
	}{
		{"max-size", t.opts.MaxSize},
		{"max-append-size", t.opts.MaxAppend},
		{"min-append-size", t.opts.MinAppend},
		{"max-age", int64(t.opts.Expires.Seconds())},
	} {
		if l.value > 0 {
			all = append(all, fmt.Sprintf("%s=%d", l.name, l.value))
		}
	}
	if len(all) == 0 {
		all = []string{"min-size=0"}
	}
	w.Header().Set("Upload-Limit", strings.Join(all, ", "))
}

// boolean parses a structured boolean header, which must be ?0 or ?1.
func boolean(h http.Header, name string) (value, ok bool) {
	v := h.Values(name)
	return len(v) == 1 && v[0] == "?1", len(v) == 1 && (v[0] == "?0" || v[0] == "?1")
}

func (t *ietfServer) create(w http.ResponseWriter, r *http.Request) {
	complete, ok := boolean(r.Header, "Upload-Complete")
	length, known := natural(r.Header, "Upload-Length")
	switch {
	case !ok:
		t.violated(r, "no Upload-Complete")
		w.WriteHeader(http.StatusBadRequest)
		return
	case !known:
		t.violated(r, "the length is known and not told")
		length = r.ContentLength
	case t.opts.MaxSize > 0 && length > t.opts.MaxSize:
		t.limit(w)
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		return
	}
	u, err := t.make(length)
	if err != nil {
		http.Error(w, "no room", http.StatusInternalServerError)
		return
	}
	u.busy.Lock()
	u.media = r.Header.Get("Content-Type")
	u.metadata = r.Header.Get("Content-Disposition")
	u.reprDigest = r.Header.Get("Repr-Digest")
	u.busy.Unlock()
	w.Header().Set("Location", u.location())
	t.limit(w)
	if t.interim() {
		informed(w)
	}
	t.loses(r.Method)
	if r.ContentLength != 0 || complete {
		r.URL.Path = u.path
		if u, ok := t.take(w, r); ok {
			defer u.release()
			t.append(w, r, u, complete)
		}
		return
	}
	w.Header().Set("Upload-Complete", "?0")
	w.WriteHeader(http.StatusCreated)
}

// informed sends a 104 informational response with the headers set so far.
func informed(w http.ResponseWriter) {
	w.Header().Set("Upload-Draft-Interop-Version", interopVersion)
	w.WriteHeader(104)
	w.Header().Del("Upload-Draft-Interop-Version")
}

func (t *ietfServer) interim() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.faults.NoInterim
}

func (t *ietfServer) resource(w http.ResponseWriter, r *http.Request) {
	u, ok := t.take(w, r)
	if !ok {
		return
	}
	defer u.release()
	switch r.Method {
	case http.MethodHead:
		w.Header().Set("Upload-Offset", strconv.FormatInt(u.offset, 10))
		w.Header().Set("Upload-Length", strconv.FormatInt(u.length, 10))
		w.Header().Set("Upload-Complete", "?0")
		if u.complete {
			w.Header().Set("Upload-Complete", "?1")
		}
		w.Header().Set("Cache-Control", "no-store")
		t.limit(w)
		w.WriteHeader(http.StatusNoContent)
	case http.MethodPatch:
		t.patch(w, r, u)
	case http.MethodDelete:
		u.forget()
		w.WriteHeader(http.StatusNoContent)
	default:
		w.WriteHeader(http.StatusMethodNotAllowed)
	}
}

func (t *ietfServer) patch(w http.ResponseWriter, r *http.Request, u *upload) {
	offset, told := natural(r.Header, "Upload-Offset")
	complete, ok := boolean(r.Header, "Upload-Complete")
	status := 0
	switch {
	case r.Header.Get("Content-Type") != "application/partial-upload":
		t.violated(r, "the content type is wrong")
		status = http.StatusUnsupportedMediaType
	case !told || !ok:
		t.violated(r, "no Upload-Offset or no Upload-Complete")
		status = http.StatusBadRequest
	case t.opts.MaxAppend > 0 && r.ContentLength > t.opts.MaxAppend:
		t.violated(r, "it is larger than max-append-size")
		status = http.StatusRequestEntityTooLarge
	case !complete && r.ContentLength < max(t.opts.MinAppend, 1):
		t.violated(r, "it is smaller than min-append-size")
		status = http.StatusBadRequest
	}
	if status != 0 {
		w.WriteHeader(status)
		return
	}
	if offset != u.offset || u.complete {
		t.mu.Lock()
		t.conflicts++
		t.mu.Unlock()
		w.Header().Set("Upload-Offset", strconv.FormatInt(u.offset, 10))
		problem(w, http.StatusConflict, "mismatching-upload-offset")
		return
	}
	if complete && offset+r.ContentLength != u.length {
		t.violated(r, "its length is another than that of the upload")
		problem(w, http.StatusBadRequest, "inconsistent-upload-length")
		return
	}
	t.append(w, r, u, complete)
}

func problem(w http.ResponseWriter, status int, name string) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.Header().Set("Upload-Complete", "?0")
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, `{"type":"https://iana.org/assignments/http-problem-types#%s","title":"refused"}`, name)
}

// append stores the request body and responds.
func (t *ietfServer) append(w http.ResponseWriter, r *http.Request, u *upload, complete bool) {
	before := u.offset
	last := u.offset
	digest := r.Header.Get("Content-Digest")
	// If the request has a digest, keep its bytes only once they are verified, so that a damaged or truncated body is
	// discarded.
	kept := digest == ""
	interim := t.interim() && kept && r.Method == http.MethodPatch
	defer func() {
		if !kept {
			u.offset = before
		}
	}()
	err := u.receive(r, func(offset int64) {
		if interim && offset-last >= tellEvery {
			last = offset
			w.Header().Set("Upload-Offset", strconv.FormatInt(offset, 10))
			informed(w)
			w.Header().Del("Upload-Offset")
		}
	})
	switch {
	case errors.Is(err, errTooMuch):
		t.violated(r, "it sends more than the upload's length")
		problem(w, http.StatusBadRequest, "inconsistent-upload-length")
		return
	case err != nil:
		return
	case digest != "" && digest != field(io.NewSectionReader(readerAt{u.content}, before, u.offset-before)):
		problem(w, http.StatusBadRequest, "digest-mismatching-values")
		return
	}
	kept = true
	t.answer(w, r, u, complete && u.offset == u.length)
}

// field is the value of a Content-Digest or Repr-Digest.
func field(r io.Reader) string {
	h := sha256.New()
	// Reading stored content cannot fail.
	_, _ = io.Copy(h, r)
	return "sha-256=:" + base64.StdEncoding.EncodeToString(h.Sum(nil)) + ":"
}

func (t *ietfServer) answer(w http.ResponseWriter, r *http.Request, u *upload, complete bool) {
	t.mu.Lock()
	u.complete = u.complete || complete
	result := t.faults.ResultStatus
	silent := t.faults.NoComplete
	t.mu.Unlock()
	t.loses(r.Method)
	if !silent {
		w.Header().Set("Upload-Complete", map[bool]string{true: "?1", false: "?0"}[complete])
	}
	if !complete {
		w.Header().Set("Upload-Offset", strconv.FormatInt(u.lied(), 10))
		w.WriteHeader(http.StatusNoContent)
		return
	}
	if u.reprDigest != "" && u.reprDigest != field(u.content.reader(u.offset)) {
		t.violated(r, "Repr-Digest is not that of the content")
	}
	if result != 0 {
		w.WriteHeader(result)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = fmt.Fprintf(w, `{"size":%d}`, u.offset)
}
