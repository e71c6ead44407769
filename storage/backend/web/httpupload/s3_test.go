package httpupload

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"godwit/storage/backend/upload"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// presign makes an upload of size bytes to /o of a sink, in parts of partSize.
func presign(sink *webtest.Sink, size, partSize int64) (*upload.Upload, *source, string) {
	id := sink.NewUpload("/o")
	url := sink.URL("/o?uploadId=" + id)
	d, s := newUpload(outgoing.ProtocolS3, sink.URL("/o?uploadId="+id+"&partNumber={part}&X-Amz-Signature=S3CRET"), size)
	d.Session.PartSize = partSize
	d.Outgoing.Presigned = request.Presigned{CompleteURL: url, AbortURL: url, ObjectURL: sink.URL("/o")}
	return d, s, id
}

func TestPresignedDelivers(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{TLS: true})
	for _, size := range []int64{0, 1, 1000, 1001, 5500} {
		d, s, _ := presign(sink, size, 1000)
		n := &noted{}
		a, f := send(t, sinkClient(t, sink), d, s, 0, n)
		if f != nil || !strings.Contains(string(a.Body), "CompleteMultipartUploadResult") {
			t.Fatalf("the presigned upload of %d bytes = %+v, %+v; want a CompleteMultipartUploadResult and no failure",
				size, a, f)
		}
		has(t, sink, "/o", s)
		if want := max(1, int((size+999)/1000)); len(n.parts) != want {
			t.Errorf("%d: parts %v", size, n.parts)
		}
	}
	for _, r := range sink.Requests() {
		if r.Method == "PUT" && r.Header.Get("Content-Type") != "" {
			t.Errorf("a part has a type: %v", r.Header)
		}
	}
}

// Parts may have their own URLs at a different origin, which does not receive the user's headers.
func TestPresignedElsewhere(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	d, s, id := presign(sink, 2500, 1000)
	for n := range 3 {
		d.Outgoing.Presigned.PartURLs = append(d.Outgoing.Presigned.PartURLs,
			sink.URL("/o?uploadId="+id+"&partNumber="+strconv.Itoa(n+1)))
	}
	d.URL = "http://127.0.0.1:1/o"
	d.Outgoing.IdempotencyKey = "key"
	if _, f := send(t, sinkClient(t, sink), d, s, 0, &noted{}); f != nil {
		t.Fatalf("the upload with a presigned URL for each part failed: %+v", f)
	}
	has(t, sink, "/o", s)
	for _, r := range sink.Requests() {
		if r.Header.Get("Authorization")+r.Header.Get("Idempotency-Key") != "" {
			t.Errorf("%s has the user's headers", r.Path)
		}
	}
	d, s, _ = presign(sink, 2500, 1000)
	d.Outgoing.Presigned.PartURLs = []string{d.URL, d.URL}
	if _, f := send(t, sinkClient(t, sink), d, s, 0, &noted{}); failureCode(f) != errcode.Presigned || f.Unknown {
		t.Errorf("the upload with two URLs for three parts fails with %+v, want the code %s and not Unknown",
			f, errcode.Presigned)
	}
}

// After any failure, only unrecorded parts are sent again, and the object is created once.
func TestPresignedResumes(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		sink := webtest.NewSink(t, webtest.SinkOptions{})
		defer sink.Close()
		c := sinkClient(t, sink)
		d, s, _ := presign(sink, rapid.Int64Range(0, 500_000).Draw(rt, "size"), 100_000)
		d.Connections = rapid.IntRange(0, 4).Draw(rt, "connections")
		for range rapid.IntRange(0, 5).Draw(rt, "faults") {
			sink.Fault(webtest.SinkFault{
				Skip: rapid.IntRange(0, 4).Draw(rt, "skip"), At: rapid.Int64Range(0, 100_000).Draw(rt, "at"),
				Kind:   rapid.SampledFrom([]webtest.SinkFaultKind{webtest.FaultCut, webtest.FaultLost, webtest.FaultStatus}).Draw(rt, "kind"),
				Status: 503,
			})
		}
		for try := 0; ; try++ {
			n := &noted{}
			_, f := send(t, c, d, s, 0, n)
			for _, p := range n.parts {
				if d.Session.Has(p.Number) {
					rt.Errorf("part %d was sent again", p.Number)
				}
				d.Session.Parts = append(d.Session.Parts, p)
			}
			slices.SortFunc(d.Session.Parts, func(a, b outgoing.SessionPart) int { return a.Number - b.Number })
			if f == nil {
				break
			}
			if try > 10 || f.Err.Code.Class() != errcode.Transient {
				rt.Fatalf("attempt %d fails with %+v, want only transient errors and none after attempt 10", try, f)
			}
		}
		if o := has(t, sink, "/o", s); o.Writes != 1 {
			rt.Errorf("made %d times", o.Writes)
		}
	})
}

// If the response to the completion request was lost, the client determines the outcome by looking
// for the object.
func TestCompletionThatIsNotKnown(t *testing.T) {
	for name, tc := range map[string]struct {
		prepare func(*webtest.Sink, *upload.Upload)
		want    errcode.Code
		unknown bool
	}{
		"completed": {func(*webtest.Sink, *upload.Upload) {}, "", false},
		"nothing to ask": {func(_ *webtest.Sink, d *upload.Upload) {
			d.Outgoing.Presigned.ObjectURL = ""
		}, errcode.MaybeDuplicate, true},
		"another size": {func(_ *webtest.Sink, d *upload.Upload) { d.Size-- }, errcode.Status, false},
		"another content": {func(_ *webtest.Sink, d *upload.Upload) {
			d.Session.Parts[0].Ref = `"` + strings.Repeat("0", 32) + `"`
		}, errcode.Status, false},
		"not there": {func(s *webtest.Sink, d *upload.Upload) { d.Outgoing.Presigned.ObjectURL = s.URL("/other") }, errcode.Status, false},
		"not now": {func(s *webtest.Sink, _ *upload.Upload) {
			s.Fault(webtest.SinkFault{Kind: webtest.FaultStatus, Method: "HEAD", Status: 503})
		}, errcode.StatusRetry, false},
	} {
		sink := webtest.NewSink(t, webtest.SinkOptions{})
		c := sinkClient(t, sink)
		d, s, _ := presign(sink, 2500, 1000)
		sink.Fault(webtest.SinkFault{Kind: webtest.FaultLost, Method: "POST"})
		n := &noted{}
		_, f := send(t, c, d, s, 0, n)
		if f == nil || !f.Unknown || f.Err.Code != errcode.Reset {
			t.Fatalf("%s: the upload whose completion gets no response fails with %+v, want Unknown and the code %s",
				name, f, errcode.Reset)
		}
		d.Session.Parts = n.parts
		slices.SortFunc(d.Session.Parts, func(a, b outgoing.SessionPart) int { return a.Number - b.Number })
		tc.prepare(sink, d)
		before := sink.Received("/o")
		a, f := send(t, c, d, s, 0, &noted{})
		if failureCode(f) != tc.want || (f != nil && f.Unknown != tc.unknown) || (f == nil && a.Redacted.StatusCode != 200) {
			t.Errorf("%s: the second attempt = %+v, %+v; want the code %q and Unknown %t, or status 200 if that code is empty",
				name, a, f, tc.want, tc.unknown)
		}
		if f != nil && f.Err.Code == errcode.Status && f.Err.Status != 404 {
			t.Errorf("%s: status %d", name, f.Err.Status)
		}
		if sink.Received("/o") != before {
			t.Errorf("%s: parts were sent again", name)
		}
	}
}

func TestErrorsOfS3(t *testing.T) {
	const form = `<?xml version="1.0"?><Error><Code>%s</Code><Message>S3CRET</Message></Error>`
	for _, tc := range []struct {
		method, code string
		status       int
		want         errcode.Code
		unknown      bool
	}{
		{"POST", "InternalError", 200, errcode.StatusRetry, true},
		{"POST", "SlowDown", 200, errcode.StatusRetry, true},
		{"POST", "InvalidPart", 200, errcode.Status, false},
		{"POST", "InvalidPart", 400, errcode.Status, false},
		{"POST", "NoSuchUpload", 404, errcode.Status, false},
		{"POST", "AccessDenied", 403, errcode.Status, false},
		{"POST", "InternalError", 500, errcode.StatusRetry, true},
		{"PUT", "AccessDenied", 403, errcode.Status, false},
		{"PUT", "ExpiredToken", 400, errcode.Status, false},
		{"PUT", "RequestTimeout", 400, errcode.StatusRetry, false},
		{"PUT", "NoSuchUpload", 404, errcode.Status, false},
		{"PUT", "SlowDown", 503, errcode.StatusRetry, false},
		{"PUT", "", 200, errcode.UploadProtocol, false}, // no ETag
	} {
		sink := webtest.NewSink(t, webtest.SinkOptions{})
		sink.Fault(webtest.SinkFault{
			Kind: webtest.FaultStatus, Method: tc.method, Times: webtest.Always, Status: tc.status, Body: fmt.Sprintf(form, tc.code),
		})
		d, s, _ := presign(sink, 2500, 1000)
		_, f := sendTo(t, d, sink, s)
		if failureCode(f) != tc.want || f.Err.Status != tc.status || f.Unknown != tc.unknown {
			t.Errorf("with the S3 error %q for %s the upload fails with %+v, want the code %s, status %d and Unknown %t",
				tc.code, tc.method, f, tc.want, tc.status, tc.unknown)
		}
	}
}

// sendTo sends without checking for secrets in the stored response, which comes from the server.
func sendTo(t *testing.T, d *upload.Upload, sink *webtest.Sink, _ *source) (*upload.Answer, *upload.Failure) {
	t.Helper()
	return sinkClient(t, sink).Send(t.Context(), d, 0, (&noted{}).progress())
}

// The number of concurrent parts follows the host's connection limit.
func TestPartsShareAHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var room, active, most, connected atomic.Int64
		d := &upload.Upload{
			Connected:   func(n int) { connected.Store(int64(n)) },
			Connections: 8, MostConnections: func() int { return int(room.Load()) }, Size: 40, Session: outgoing.Session{PartSize: 1},
		}
		s := newParts(d, 1, 100, func(*outgoing.SessionPart) *upload.Failure {
			n := active.Add(1)
			for now := most.Load(); n > now && !most.CompareAndSwap(now, n); now = most.Load() {
				continue
			}
			time.Sleep(time.Second)
			active.Add(-1)
			return nil
		})
		room.Store(2)
		ended := make(chan int)
		go func() {
			have, _ := s.run(t.Context(), func(outgoing.SessionPart) {})
			ended <- len(have)
		}()
		time.Sleep(time.Second / 2) // parts begin and end at whole seconds
		for i, step := range []struct{ room, want int64 }{{2, 2}, {6, 6}, {1, 1}} {
			room.Store(step.room)
			time.Sleep(time.Second)
			most.Store(0)
			time.Sleep(time.Second)
			if got := most.Load(); got != step.want || connected.Load() != got {
				t.Errorf("step %d: %d at a time where there is room for %d, and %d are told", i, got, step.want, connected.Load())
			}
		}
		if n := <-ended; n != 40 || connected.Load() != 0 {
			t.Errorf("%d parts, %d connections at the end", n, connected.Load())
		}
	})
}

func TestFinishingEndsBetweenParts(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	d, s, id := presign(sink, 10_000, 1000)
	var mu sync.Mutex
	asked := 0
	d.Finishing = func() bool {
		mu.Lock()
		defer mu.Unlock()
		asked++
		return asked > 4
	}
	n := &noted{}
	_, f := send(t, sinkClient(t, sink), d, s, 0, n)
	if failureCode(f) != errcode.ShuttingDown || f.Unknown || len(n.parts) != 4 {
		t.Errorf("during a shutdown the upload sends the parts %v and fails with %+v, want 4 parts, the code %s and not Unknown",
			n.parts, f, errcode.ShuttingDown)
	}
	if parts, _ := sink.Parts(id); len(parts) != 4 {
		t.Errorf("the server has %v", parts)
	}
}

func TestAbortOfPresigned(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	d, _, id := presign(sink, 1000, 1000)
	d.URL = "http://127.0.0.1:1/o"
	for range 2 { // a second time is no failure
		if e := sinkClient(t, sink).Discard(t.Context(), d, d.Outgoing.Presigned.AbortURL); e != nil {
			t.Errorf("Discard = %v, want nil, also for an upload that is already aborted", e)
		}
	}
	if _, ok := sink.Parts(id); ok {
		t.Error("the upload is still there")
	}
	sink.Fault(webtest.SinkFault{Kind: webtest.FaultStatus, Method: http.MethodDelete, Status: 503})
	if e := sinkClient(t, sink).Discard(t.Context(), d, d.Outgoing.Presigned.AbortURL); e == nil || e.Code != errcode.StatusRetry {
		t.Errorf("Discard with status 503 = %v, want the code %s", e, errcode.StatusRetry)
	}
}

// A successful response that is not in S3 format is trusted if the object exists.
func TestCompletionOfAnotherServer(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	front := webtest.New(t, webtest.Options{})
	front.Handle("/complete", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("<html>welcome")) }))
	for url, want := range map[string]errcode.Code{"": "", sink.URL("/other"): errcode.UploadProtocol} {
		d, s, _ := presign(sink, 1000, 1000)
		d.Outgoing.Presigned.CompleteURL = front.URL("/complete")
		d.Outgoing.Presigned.ObjectURL = url
		if _, f := send(t, sinkClient(t, sink), d, s, 0, &noted{}); failureCode(f) != want {
			t.Errorf("object at %q: %+v", url, f)
		}
	}
	d, s, _ := presign(sink, 1000, 1000)
	if _, f := send(t, sinkClient(t, sink), d, s, 0, &noted{}); f != nil {
		t.Fatal(f.Err)
	}
	again, s, _ := presign(sink, 1000, 1000)
	again.Outgoing.Presigned.CompleteURL = front.URL("/complete")
	again.Outgoing.Presigned.ObjectURL = sink.URL("/o")
	if a, f := send(t, sinkClient(t, sink), again, s, 0, &noted{}); f != nil || string(a.Body) != "<html>welcome" {
		t.Errorf(`the upload that another server completes = %+v, %+v; want the body "<html>welcome" and no failure`, a, f)
	}
}

func TestETagsOfParts(t *testing.T) {
	part := func(s string) outgoing.SessionPart {
		return outgoing.SessionPart{Ref: fmt.Sprintf(`"%x"`, md5.Sum([]byte(s)))}
	}
	a := md5.Sum([]byte("a"))
	b := md5.Sum([]byte("b"))
	both := fmt.Sprintf(`"%x-2"`, md5.Sum(append(a[:], b[:]...)))
	for _, tc := range []struct {
		etag  string
		parts []outgoing.SessionPart
		want  bool
	}{
		{both, []outgoing.SessionPart{part("a"), part("b")}, true},
		{both, []outgoing.SessionPart{part("b"), part("a")}, false},
		{both, []outgoing.SessionPart{part("a")}, false},
		{both, []outgoing.SessionPart{part("a"), {Ref: "opaque"}}, true},
		{part("a").Ref, []outgoing.SessionPart{part("a")}, false},
		{part("a").Ref, []outgoing.SessionPart{{Ref: "opaque"}}, true},
		{`"opaque"`, []outgoing.SessionPart{part("a")}, true},
		{"", []outgoing.SessionPart{part("a")}, true},
	} {
		if got := madeOf(tc.etag, tc.parts); got != tc.want {
			t.Errorf("madeOf(%q, %+v) = %t, want %t", tc.etag, tc.parts, got, tc.want)
		}
	}
}
