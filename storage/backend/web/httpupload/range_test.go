package httpupload

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// resume acts as the engine. It sends the content, and after each transient failure it queries the
// offset and resumes, until the upload has ended.
func resume(t testing.TB, c *Client, d *upload.Upload, s *source) (*upload.Answer, *upload.Failure) {
	t.Helper()
	from := d.Session.Offset
	for range 20 {
		n := &noted{}
		a, f := send(t, c, d, s, from, n)
		for _, o := range n.offsets {
			if o <= d.Session.Offset || o > d.Size {
				t.Errorf("confirmed %d after %d", o, d.Session.Offset)
			}
			d.Session.Offset = o
		}
		if f == nil || f.Lost || f.Err.Code.Class() != errcode.Transient {
			return a, f
		}
		found, f := c.FindSession(t.Context(), d)
		for range 10 {
			checkFailure(t, f)
			if f != nil {
				found, f = c.FindSession(t.Context(), d)
			}
		}
		if found.Answer != nil {
			return found.Answer, nil
		}
		if found.Offset < d.Session.Offset {
			t.Fatalf("%d bytes found, %d confirmed", found.Offset, d.Session.Offset)
		}
		from = found.Offset
	}
	t.Fatal("the upload does not end")
	return nil, nil
}

func TestRangesDeliverInChunks(t *testing.T) {
	for _, opts := range []webtest.SinkOptions{{}, {NoHead: true}, {TLS: true}} {
		sink := webtest.NewSink(t, opts)
		for _, size := range []int64{0, 1, 100_000, 100_001, 250_000} {
			d, s := newUpload(outgoing.ProtocolRange, sink.URL("/f"+secretQuery), size)
			d.PartSize = 100_000
			d.Outgoing.IdempotencyKey = "key"
			n := &noted{}
			before := sink.Count("PUT", "/f")
			received := sink.Received("/f")
			if _, f := send(t, sinkClient(t, sink), d, s, 0, n); f != nil {
				t.Fatalf("the upload of %d bytes in ranges failed: %+v", size, f)
			}
			has(t, sink, "/f", s)
			if got := sink.Received("/f") - received; got != size {
				t.Errorf("%d: %d bytes came", size, got)
			}
			want := max(1, (size+99_999)/100_000)
			if requests := sink.Requests(); size > 0 && slices.ContainsFunc(requests, func(r webtest.Request) bool {
				return r.Header.Get("Content-Range") != "" && r.Header.Get("Idempotency-Key") != ""
			}) {
				t.Error("requests that differ have one key")
			}
			if got := int64(sink.Count("PUT", "/f") - before); got != want || int64(len(n.offsets)) != want-1 {
				t.Errorf("%d: %d requests, confirmed %v", size, got, n.offsets)
			}
		}
	}
}

func TestRangesResume(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		sink := webtest.NewSink(t, webtest.SinkOptions{NoHead: rapid.Bool().Draw(rt, "no HEAD")})
		defer sink.Close()
		d, s := newUpload(outgoing.ProtocolRange, sink.URL("/f"), rapid.Int64Range(1, 300_000).Draw(rt, "size"))
		d.PartSize = rapid.Int64Range(20_000, 200_000).Draw(rt, "part")
		for range rapid.IntRange(0, 4).Draw(rt, "faults") {
			sink.Fault(webtest.SinkFault{
				Method: "PUT", Skip: rapid.IntRange(0, 2).Draw(rt, "skip"), At: rapid.Int64Range(0, 100_000).Draw(rt, "at"),
				Kind:   rapid.SampledFrom([]webtest.SinkFaultKind{webtest.FaultCut, webtest.FaultLost, webtest.FaultStatus}).Draw(rt, "kind"),
				Status: 503,
			})
		}
		c := sinkClient(t, sink)
		if _, f := resume(t, c, d, s); f != nil {
			rt.Fatalf("resuming the upload in ranges failed: %+v", f)
		}
		has(t, sink, "/f", s)
	})
}

func TestRangesAreRefused(t *testing.T) {
	for _, status := range []int{400, 416, 501} {
		sink := webtest.NewSink(t, webtest.SinkOptions{})
		sink.Fault(webtest.SinkFault{Kind: webtest.FaultStatus, Status: status})
		d, s := newUpload(outgoing.ProtocolRange, sink.URL("/f"), 1000)
		_, f := send(t, sinkClient(t, sink), d, s, 0, &noted{})
		if failureCode(f) != errcode.UploadProtocol || f.Err.Status != status || !strings.Contains(f.Err.Message, "Content-Range") {
			t.Errorf("after status %d the upload fails with %+v, want that status, the code %s and a message that names Content-Range",
				status, f, errcode.UploadProtocol)
		}
	}
}

// A server that ignores Content-Range stores only the last chunk, and reports that size.
func TestIgnoredRangesAreNoticed(t *testing.T) {
	for _, noHead := range []bool{false, true} {
		sink := webtest.NewSink(t, webtest.SinkOptions{IgnoreRanges: true, NoHead: noHead})
		d, s := newUpload(outgoing.ProtocolRange, sink.URL("/f"), 1000)
		d.PartSize = 600
		want := errcode.UploadIncomplete
		if noHead {
			want = "" // nobody can tell
		}
		if _, f := send(t, sinkClient(t, sink), d, s, 0, &noted{}); failureCode(f) != want {
			t.Errorf("the upload to a server that ignores ranges (NoHead %t) fails with %+v, want the code %q", noHead, f, want)
		}
	}
}

// Bytes beyond the confirmed offset are not trusted, because the content at the URL may come from
// an earlier upload.
func TestRangesBelieveNoMoreThanConfirmed(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	c := sinkClient(t, sink)
	old, s := newUpload(outgoing.ProtocolPut, sink.URL("/f"), 5000)
	if _, f := send(t, c, old, s, 0, &noted{}); f != nil {
		t.Fatal(f.Err)
	}
	d, _ := newUpload(outgoing.ProtocolRange, sink.URL("/f"), 9000)
	for _, recorded := range []int64{0, 3000, 5000, 9000} {
		d.Session.Offset = recorded
		found, f := c.FindSession(t.Context(), d)
		if f != nil || found.Offset != min(recorded, 5000) || found.Answer != nil {
			t.Errorf("FindSession with the recorded offset %d = %+v, %+v; want offset %d, no response and no failure",
				recorded, found, f, min(recorded, 5000))
		}
	}
}

// A 308 may confirm less than was sent.
func TestRangesConfirmedInPart(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{NoHead: true})
	c := sinkClient(t, sink)
	d, s := newUpload(outgoing.ProtocolRange, sink.URL("/f"), 1000)
	sink.Fault(webtest.SinkFault{Kind: webtest.FaultStatus, Status: 308})
	n := &noted{}
	d.PartSize = 600
	if _, f := send(t, c, d, s, 0, n); f != nil || !slices.Equal(n.offsets, []int64{600}) {
		t.Errorf("after status 308 the upload confirms the offsets %v and fails with %+v, want [600] and no failure",
			n.offsets, f)
	}
	for value, want := range map[string]int64{"bytes=0-299": 300, "bytes=0-": -1, "bytes=1-5": -1, "": -1, "0-4": -1} {
		r := &Reply{Header: http.Header{"Range": {value}}}
		if got, ok := Received(r.Header); ok != (want >= 0) || (ok && got != want) {
			t.Errorf("Received for the Range %q = %d, %t; want %d (-1 stands for false)", value, got, ok, want)
		}
	}
}

func TestFinishingBeginsNothing(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	for _, protocol := range []outgoing.Protocol{outgoing.ProtocolPut, outgoing.ProtocolRange} {
		d, s := newUpload(protocol, sink.URL("/f"), 1000)
		d.Finishing = func() bool { return true }
		_, f := send(t, sinkClient(t, sink), d, s, 0, &noted{})
		if failureCode(f) != errcode.ShuttingDown || f.Unknown || f.Sent || len(sink.Requests()) != 0 {
			t.Errorf("during a shutdown the %s upload fails with %+v after %d requests, "+
				"want the code %s, not Unknown, not Sent and no request", protocol, f, len(sink.Requests()), errcode.ShuttingDown)
		}
	}
}

func TestFinishingEndsBetweenChunks(t *testing.T) {
	for _, protocol := range []outgoing.Protocol{outgoing.ProtocolRange, outgoing.ProtocolGCS} {
		sink := webtest.NewSink(t, webtest.SinkOptions{})
		c := sinkClient(t, sink)
		d, s := newUpload(protocol, sink.URL("/f"), 1_000_000)
		d.PartSize = gcsUnit
		if protocol.HasSession() {
			openSession(t, c, d)
		}
		asked := 0
		d.Finishing = func() bool { asked++; return asked > 2 }
		n := &noted{}
		_, f := send(t, c, d, s, 0, n)
		if failureCode(f) != errcode.ShuttingDown || f.Unknown || !slices.Equal(n.offsets, []int64{gcsUnit, 2 * gcsUnit}) {
			t.Errorf("during a shutdown the %s upload confirms the offsets %v and fails with %+v, "+
				"want [%d %d], the code %s and not Unknown", protocol, n.offsets, f, gcsUnit, 2*gcsUnit, errcode.ShuttingDown)
		}
	}
}

func openSession(t testing.TB, c *Client, d *upload.Upload) {
	t.Helper()
	opened, f := c.OpenSession(t.Context(), d)
	if f != nil {
		t.Fatalf("OpenSession failed: %+v", f)
	}
	opened.Session.Protocol = d.Session.Protocol
	d.Session = opened.Session
}

func TestSessionsDeliver(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{TLS: true})
	c := sinkClient(t, sink)
	for _, size := range []int64{0, 1, gcsUnit, gcsUnit + 1, 5*gcsUnit + 77} {
		d, s := newUpload(outgoing.ProtocolGCS, sink.URL("/f"+secretQuery), size)
		d.Headers = append(d.Headers, place.Header{Name: "Content-Type", Value: "text/csv"})
		d.PartSize = 2*gcsUnit + 5
		openSession(t, c, d)
		if left := time.Until(d.Session.Expires); left < gcsLife-time.Hour || left > gcsLife {
			t.Errorf("it is kept for %v", left)
		}
		n := &noted{}
		received := sink.Received("/f")
		if _, f := send(t, c, d, s, 0, n); f != nil {
			t.Fatalf("the upload of %d bytes in a session failed: %+v", size, f)
		}
		if o := has(t, sink, "/f", s); o.ContentType != "text/csv" {
			t.Errorf("content type %q", o.ContentType)
		}
		if got := sink.Received("/f") - received; got != size {
			t.Errorf("%d: %d bytes came", size, got)
		}
	}
}

func TestSessionsResume(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		sink := webtest.NewSink(t, webtest.SinkOptions{})
		defer sink.Close()
		c := sinkClient(t, sink)
		d, s := newUpload(outgoing.ProtocolGCS, sink.URL("/f"), rapid.Int64Range(0, 5*gcsUnit).Draw(rt, "size"))
		d.PartSize = gcsUnit
		openSession(t, c, d)
		faults := rapid.IntRange(0, 4).Draw(rt, "faults")
		for range faults {
			sink.Fault(webtest.SinkFault{
				Method: "PUT", Skip: rapid.IntRange(0, 3).Draw(rt, "skip"), At: rapid.Int64Range(0, gcsUnit).Draw(rt, "at"),
				Kind:   rapid.SampledFrom([]webtest.SinkFaultKind{webtest.FaultCut, webtest.FaultLost, webtest.FaultStatus}).Draw(rt, "kind"),
				Status: 503,
			})
		}
		if _, f := resume(t, c, d, s); f != nil {
			rt.Fatalf("resuming the session after %d faults failed: %+v", faults, f)
		}
		if o := has(t, sink, "/f", s); o.Writes != 1 {
			rt.Errorf("made %d times", o.Writes)
		}
		// The server stores bytes as they arrive, so no stored byte is sent again.
		if got := sink.Received("/f"); got > d.Size {
			rt.Errorf("%d bytes came of %d", got, d.Size)
		}
	})
}

func TestSessionsAreLostAndCanceled(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	c := sinkClient(t, sink)
	for name, end := range map[string]func(*upload.Upload){
		"forgotten": func(*upload.Upload) { sink.Forget() },
		"canceled": func(d *upload.Upload) {
			for range 2 { // a second time is no failure
				if e := c.Discard(t.Context(), d, d.Session.URL); e != nil {
					t.Errorf("Discard = %v, want nil, also for a session that is already discarded", e)
				}
			}
		},
	} {
		d, s := newUpload(outgoing.ProtocolGCS, sink.URL("/f"), 1000)
		openSession(t, c, d)
		end(d)
		_, f := c.FindSession(t.Context(), d)
		checkFailure(t, f)
		if f == nil || !f.Lost || f.Err.Code != errcode.SessionLost {
			t.Errorf("FindSession of a %s session fails with %+v, want Lost and the code %s", name, f, errcode.SessionLost)
		}
		if _, f = send(t, c, d, s, 0, &noted{}); f == nil || !f.Lost {
			t.Errorf("the upload in a %s session fails with %+v, want Lost", name, f)
		}
	}
}

func TestSessionsElsewhereAreRefused(t *testing.T) {
	other := webtest.NewSink(t, webtest.SinkOptions{})
	sink := webtest.NewSink(t, webtest.SinkOptions{TLS: true})
	for location, want := range map[string]errcode.Code{
		"":                               errcode.UploadProtocol,
		other.URL("/s"):                  errcode.RedirectBody,
		"https://storage.example/s?id=1": errcode.RedirectBody,
		"ftp://" + sink.Addr() + "/s":    errcode.RedirectScheme,
	} {
		sink.Heal()
		sink.Fault(webtest.SinkFault{Kind: webtest.FaultStatus, Status: 200, Location: location})
		d, _ := newUpload(outgoing.ProtocolGCS, sink.URL("/f"), 1000)
		session, f := sinkClient(t, sink).OpenSession(t.Context(), d)
		checkFailure(t, f)
		if failureCode(f) != want || session.URL != "" {
			t.Errorf("OpenSession with the Location %q = %+v, %+v; want no session URL and the code %q",
				location, session, f, want)
		}
		d.Session.URL = "https://elsewhere.example/s"
		if want == "" {
			continue
		}
		if _, f = sinkClient(t, sink).FindSession(t.Context(), d); failureCode(f) != errcode.RedirectBody {
			t.Errorf("FindSession at another host fails with %+v, want the code %s", f, errcode.RedirectBody)
		}
	}
	if len(other.Requests()) != 0 {
		t.Error("something went to another origin")
	}
}

// If a server reports too few bytes, or all bytes without completing the upload, the engine queries
// it again.
func TestOffsetsThatDoNotFit(t *testing.T) {
	at := func(r *Reply, before, has int64) errcode.Code {
		return failureCode(misplaced(r, before, has, 1000))
	}
	home, _ := network.ParseURL("http://h.example/")
	r := &Reply{Status: 308, URL: home}
	if got := at(r, 0, 500); got != "" {
		t.Errorf("more: %s", got)
	}
	for _, tc := range [][2]int64{{500, 500}, {500, 0}, {500, 1000}} {
		if got := at(r, tc[0], tc[1]); got != errcode.UploadOffset {
			t.Errorf("misplaced with the offset %d before and %d after a chunk gives the code %q, want %q",
				tc[0], tc[1], got, errcode.UploadOffset)
		}
	}
}
