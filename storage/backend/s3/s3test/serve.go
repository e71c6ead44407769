package s3test

import (
	"bytes"
	"crypto/md5"
	"encoding/hex"
	"encoding/xml"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/minio/crc64nvme"
)

// failure is the status and code of an S3 error.
type failure struct {
	status int
	code   string
}

// request is one parsed S3 request.
type request struct {
	*http.Request
	op     string
	bucket string
	key    string
	body   []byte
	// size is the length of a body that was discarded.
	size int64
	// crc and etag are the checksums of the body. They are computed before the lock is taken,
	// because that may take seconds on a busy machine and would block all other requests.
	crc  uint64
	etag string
}

func (r *request) name() string { return r.bucket + "/" + r.key }

// answer is a response that has not been sent yet, so an injected fault can still replace it.
type answer struct {
	status int
	header http.Header
	body   []byte
}

// operations maps S3 operation names to their handlers.
var operations = map[string]func(*Fake, *request) (answer, *failure){
	"PutObject":               (*Fake).putObject,
	"GetObject":               (*Fake).getObject,
	"HeadObject":              (*Fake).getObject,
	"GetObjectTagging":        (*Fake).getTags,
	"PutObjectTagging":        (*Fake).putTags,
	"DeleteObject":            (*Fake).deleteObject,
	"ListObjectsV2":           (*Fake).listObjects,
	"HeadBucket":              (*Fake).headBucket,
	"CreateMultipartUpload":   (*Fake).createUpload,
	"UploadPart":              (*Fake).uploadPart,
	"ListParts":               (*Fake).listParts,
	"ListMultipartUploads":    (*Fake).listUploads,
	"CopyObject":              (*Fake).copyObject,
	"UploadPartCopy":          (*Fake).copyPart,
	"CompleteMultipartUpload": (*Fake).completeUpload,
	"AbortMultipartUpload":    (*Fake).abortUpload,
}

// operation returns the S3 operation of a request.
func operation(r *http.Request, key string) string {
	q := r.URL.Query()
	switch {
	case key == "" && r.Method == http.MethodHead:
		return "HeadBucket"
	case key == "" && q.Has("uploads"):
		return "ListMultipartUploads"
	case key == "":
		return "ListObjectsV2"
	case r.Method == http.MethodPost && q.Has("uploads"):
		return "CreateMultipartUpload"
	case r.Method == http.MethodPost:
		return "CompleteMultipartUpload"
	case q.Has("uploadId") && r.Header.Get(headerCopySource) != "":
		return "UploadPartCopy"
	case r.Header.Get(headerCopySource) != "":
		return "CopyObject"
	case q.Has("uploadId") && r.Method == http.MethodPut:
		return "UploadPart"
	case q.Has("uploadId") && r.Method == http.MethodDelete:
		return "AbortMultipartUpload"
	case q.Has("tagging") && r.Method == http.MethodGet:
		return "GetObjectTagging"
	case q.Has("tagging") && r.Method == http.MethodPut:
		return "PutObjectTagging"
	case q.Has("uploadId"):
		return "ListParts"
	}
	return map[string]string{
		http.MethodPut:    "PutObject",
		http.MethodDelete: "DeleteObject",
		http.MethodHead:   "HeadObject",
		http.MethodGet:    "GetObject",
	}[r.Method]
}

// ServeHTTP implements [http.Handler].
func (f *Fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	req := &request{Request: r}
	req.bucket, req.key, _ = strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	req.op = operation(r, req.key)
	fault := f.fault(req)
	if err := req.receive(f.discarding(req.op), fault.Damage); err != nil {
		return // the client went away; nothing happened
	}
	if fault.Wait != nil {
		select {
		case <-fault.Wait:
		case <-r.Context().Done():
			return
		}
	}
	failing := fault.Status != 0 || fault.Drop
	var a answer
	if !failing || fault.Apply {
		a = f.perform(req)
	}
	switch {
	case fault.Drop:
		panic(http.ErrAbortHandler)
	case fault.Status != 0 && fault.Raw != "":
		a = answer{status: fault.Status, body: []byte(fault.Raw)}
	case fault.Status != 0:
		a = errorAnswer(&failure{fault.Status, fault.Code})
	}
	f.send(w, req, a, fault.Header)
}

// send writes the response to the client.
func (f *Fake) send(w http.ResponseWriter, req *request, a answer, extra http.Header) {
	f.mu.Lock()
	w.Header().Set("Date", f.now().UTC().Format(http.TimeFormat))
	f.mu.Unlock()
	for _, header := range []http.Header{a.header, extra} {
		maps.Copy(w.Header(), header)
	}
	w.WriteHeader(a.status)
	if req.Method != http.MethodHead {
		w.Write(a.body) //nolint:errcheck // the client may have gone
	}
}

// fault counts the call and returns the fault to inject into it.
func (f *Fake) fault(req *request) Fault {
	f.mu.Lock()
	f.calls[req.op]++
	n := f.calls[req.op]
	faults := f.faults
	f.mu.Unlock()
	if faults == nil {
		return Fault{}
	}
	fault := faults(Call{Op: req.op, Name: req.name(), N: n, Header: req.Header})
	f.hits.Count(faults, fault)
	return fault
}

func (f *Fake) discarding(op string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.discard && (op == "UploadPart" || op == "PutObject")
}

// receive reads the whole body first, so that a truncated body changes nothing, as in S3.
func (req *request) receive(discard, damage bool) (err error) {
	if discard {
		req.size, err = io.Copy(io.Discard, req.Body)
		return err
	}
	body := bytes.NewBuffer(make([]byte, 0, max(req.ContentLength, 0)+bytes.MinRead))
	_, err = body.ReadFrom(req.Body)
	req.body = body.Bytes()
	if damage && len(req.body) > 0 {
		req.body[0] ^= 1
	}
	req.size = int64(len(req.body))
	req.crc = crc64nvme.Checksum(req.body)
	sum := md5.Sum(req.body)
	req.etag = hex.EncodeToString(sum[:])
	return err
}

// perform executes a request under the lock.
func (f *Fake) perform(req *request) answer {
	f.mu.Lock()
	defer f.mu.Unlock()
	do := operations[req.op]
	if do == nil || strings.HasPrefix(req.Header.Get("X-Amz-Content-Sha256"), "STREAMING-") {
		return errorAnswer(&failure{http.StatusNotImplemented, "NotImplemented"})
	}
	a, failed := do(f, req)
	if failed != nil {
		return errorAnswer(failed)
	}
	if a.status == 0 {
		a.status = http.StatusOK
	}
	return a
}

// condition returns the value of a request header, or "" if the fake is set to ignore that header.
func (f *Fake) condition(req *request, header string) string {
	if slices.Contains(f.ignores, header) {
		return ""
	}
	return req.Header.Get(header)
}

// check evaluates the If-None-Match and If-Match preconditions as AWS does.
func (f *Fake) check(req *request) *failure {
	o := f.objects[req.name()]
	if f.condition(req, "If-None-Match") == "*" && o != nil {
		return &failure{http.StatusPreconditionFailed, "PreconditionFailed"}
	}
	match := f.condition(req, "If-Match")
	switch {
	case match == "":
		return nil
	case o == nil:
		return &failure{http.StatusNotFound, "NoSuchKey"}
	case match != "*" && match != quote(o.etag):
		return &failure{http.StatusPreconditionFailed, "PreconditionFailed"}
	}
	return nil
}

func quote(etag string) string { return `"` + etag + `"` }

// errorAnswer builds an S3 error response.
func errorAnswer(failed *failure) answer {
	type errorBody struct {
		XMLName xml.Name `xml:"Error"`
		Code    string
		Message string
	}
	a := reply(errorBody{Code: failed.code, Message: "a fake refuses"})
	a.status = failed.status
	return a
}

// reply builds an answer from a value.
func reply(v any) answer {
	var buf bytes.Buffer
	buf.WriteString(xml.Header)
	if err := xml.NewEncoder(&buf).Encode(v); err != nil {
		panic(err) // a bug of this package: its own types always encode
	}
	return answer{status: http.StatusOK, header: http.Header{"Content-Type": {"application/xml"}}, body: buf.Bytes()}
}
