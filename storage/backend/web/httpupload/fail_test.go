package httpupload

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/webtest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// rawServer hands each connection to serve and returns its URL.
func rawServer(t testing.TB, serve func(*net.TCPConn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			running.Go(func() {
				defer conn.Close()
				serve(conn.(*net.TCPConn))
			})
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		running.Wait()
	})
	return "http://" + l.Addr().String() + "/f" + secretQuery
}

// A server may refuse and close the connection while content is still being sent. Its response is
// reported, not the reset.
func TestEarlyRefusalIsReported(t *testing.T) {
	const size = 20 << 20
	for _, status := range []int{401, 413} {
		for _, tls := range []bool{false, true} {
			for _, at := range []int64{0, 1 << 20} {
				sink := webtest.NewSink(t, webtest.SinkOptions{TLS: tls})
				sink.Fault(webtest.SinkFault{
					Kind: webtest.FaultEarly, At: at, Times: webtest.Always, Status: status, Body: "no",
				})
				c := sinkClient(t, sink)
				for range 5 {
					d, s := newUpload(outgoing.ProtocolPut, sink.URL("/f"), size)
					_, f := send(t, c, d, s, 0, &noted{})
					if f == nil || f.Err.Status != status || f.Unknown || (at > 0 && !f.Sent) || string(f.Answer.Body) != "no" {
						t.Fatalf("%d at %d: %+v", status, at, f)
					}
					if read := s.read.Load(); read >= size {
						t.Errorf("all of %d bytes were sent", read)
					}
				}
			}
		}
	}
}

// The response is also reported if the server closes immediately with unread bytes, so that the
// kernel sends a reset after the response.
func TestAnswerCountsMoreThanAReset(t *testing.T) {
	url := rawServer(t, func(conn *net.TCPConn) {
		_, _ = io.CopyN(io.Discard, conn, 300_000)
		_, _ = io.WriteString(conn, "HTTP/1.1 413 Content Too Large\r\nContent-Length: 5\r\nConnection: close\r\n\r\nlarge")
	})
	c := newClient(t, nil)
	for range 50 {
		d, s := newUpload(outgoing.ProtocolPost, url, 20<<20)
		_, f := send(t, c, d, s, 0, &noted{})
		if failureCode(f) != errcode.UploadTooLarge || string(f.Answer.Body) != "large" || f.Unknown {
			t.Fatalf(`after status 413 and a reset the upload fails with %+v, want the code %s, the body "large" and not Unknown`,
				f, errcode.UploadTooLarge)
		}
	}
}

// A successful response that arrives before all content was sent is a failure.
func TestEarlySuccessIsIncomplete(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	for _, status := range []int{200, 204, 303} {
		sink.Fault(webtest.SinkFault{Kind: webtest.FaultEarly, At: 1 << 20, Status: status, Location: "/x"})
		d, s := newUpload(outgoing.ProtocolPut, sink.URL("/f"), 20<<20)
		if _, f := send(t, sinkClient(t, sink), d, s, 0, &noted{}); failureCode(f) != errcode.UploadIncomplete {
			t.Errorf("after an early status %d the upload fails with %+v, want the code %s", status, f, errcode.UploadIncomplete)
		}
	}
}

func TestAnswersAreBounded(t *testing.T) {
	long := strings.Repeat("x", 200_000)
	for name, tc := range map[string]struct {
		answer     string
		stall      bool
		kept, size int64
	}{
		"empty":       {"Content-Length: 0\r\n\r\n", false, 0, 0},
		"short":       {"Content-Length: 5\r\n\r\nhello", false, 5, 5},
		"limit":       {"Content-Length: 65536\r\n\r\n" + long[:upload.MaxAnswer], false, upload.MaxAnswer, upload.MaxAnswer},
		"long":        {"Content-Length: 200000\r\n\r\n" + long, false, upload.MaxAnswer, 200_000},
		"unknown":     {"Connection: close\r\n\r\n" + long, false, upload.MaxAnswer, content.UnknownSize},
		"known later": {"Connection: close\r\n\r\nhello", false, 5, 5},
		"broken":      {"Content-Length: 10\r\n\r\nhello", false, 5, 10},
		"stalls":      {"Content-Length: 10\r\n\r\nhello", true, 5, 10},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := pipeClient(t, func(far net.Conn, r *http.Request) {
					_, _ = io.Copy(io.Discard, r.Body)
					_, _ = io.WriteString(far, "HTTP/1.1 200 OK\r\n"+tc.answer)
					if tc.stall {
						_, _ = io.Copy(io.Discard, far)
					}
				})
				d, s := newUpload(outgoing.ProtocolPost, "http://h.example/f", 1000)
				a, f := send(t, c, d, s, 0, &noted{})
				if f != nil || int64(len(a.Body)) != tc.kept || a.Size != tc.size {
					t.Errorf("the upload = %+v, %+v; want a response of size %d of which %d bytes are kept, and no failure",
						a, f, tc.size, tc.kept)
				}
			})
		})
	}
}

func TestNothingIsUnknownBeforeARequest(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = l.Close()
	notFound := func(c *network.Config) {
		c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
			return nil, &net.DNSError{Err: "no such host", Name: "h", IsNotFound: true}
		}
	}
	tls := webtest.NewSink(t, webtest.SinkOptions{TLS: true})
	for url, want := range map[string]errcode.Code{
		"http://" + l.Addr().String() + "/f": errcode.Connect,
		"http://nowhere.example/f":           errcode.DNS,
		tls.URL("/f"):                        errcode.TLSVerify,
	} {
		d, s := newUpload(outgoing.ProtocolPost, url, 1000)
		_, f := send(t, newClient(t, nil, notFound), d, s, 0, &noted{})
		if failureCode(f) != want || f.Unknown || f.Sent {
			t.Errorf("the upload to %s fails with %+v, want the code %s, not Unknown and not Sent", url, f, want)
		}
	}
}

// If the connection breaks at any point after the first byte of the request, the outcome is
// unknown. The server never mistakes a truncated request for a complete one.
func TestCutAnywhereIsUnknown(t *testing.T) {
	var cut atomic.Int64
	var whole atomic.Int64
	url := rawServer(t, func(conn *net.TCPConn) {
		at := cut.Load()
		r, err := http.ReadRequest(bufio.NewReader(io.LimitReader(conn, at)))
		if err == nil {
			if n, err := io.Copy(io.Discard, r.Body); err == nil && n == r.ContentLength {
				whole.Add(1)
			}
		}
		_ = conn.SetLinger(0)
	})
	c := newClient(t, nil)
	rapid.Check(t, func(t *rapid.T) {
		const size = 400_000
		cut.Store(rapid.Int64Range(1, size).Draw(t, "at")) // header and content are longer than that
		s := &source{content: webtest.Content{Size: size}}
		d := &upload.Upload{URL: url, Method: "POST", Size: size, Open: s.Open, Session: outgoing.Session{Protocol: outgoing.ProtocolPost}}
		_, f := c.Send(t.Context(), d, 0, upload.Progress{})
		if f == nil || f.Err.Code != errcode.Reset || !f.Unknown || f.Sent != (s.read.Load() > 0) || s.open.Load() != 0 {
			t.Fatalf("the cut Send fails with %+v after reading %d bytes, with %d readers open; "+
				"want the code %s, Unknown, Sent exactly if bytes were read, and no open reader",
				f, s.read.Load(), s.open.Load(), errcode.Reset)
		}
	})
	if whole.Load() != 0 {
		t.Errorf("%d requests came whole", whole.Load())
	}
}

// shortStall sets time-outs that a test can wait for.
func shortStall(c *network.Config) {
	c.StallTimeout = time.Second / 2
	c.HeaderTimeout = time.Second / 2
}

func TestLostAndLateAnswers(t *testing.T) {
	speedtest.Full(t)
	for kind, want := range map[webtest.SinkFaultKind]errcode.Code{
		webtest.FaultLost:   errcode.Reset,
		webtest.FaultSilent: errcode.Timeout,
		webtest.FaultStall:  errcode.Stall,
	} {
		for _, tls := range []bool{false, true} {
			t.Run(fmt.Sprintf("fault %d, TLS %v", kind, tls), func(t *testing.T) {
				t.Parallel()
				sink := webtest.NewSink(t, webtest.SinkOptions{TLS: tls})
				sink.Fault(webtest.SinkFault{Kind: kind})
				size := int64(100_000)
				change := shortStall
				switch kind {
				case webtest.FaultStall:
					size = 20 << 20 // more than sockets hold
				case webtest.FaultLost:
					change = func(*network.Config) {}
				}
				d, s := newUpload(outgoing.ProtocolPost, sink.URL("/f"+secretQuery), size)
				_, f := send(t, sinkClient(t, sink, change), d, s, 0, &noted{})
				if failureCode(f) != want || !f.Unknown || !f.Sent || f.Answer != nil {
					t.Errorf("fault %d, TLS %v: %+v", kind, tls, f)
				}
				if _, ok := sink.Object("/f"); ok == (kind == webtest.FaultStall) {
					t.Errorf("fault %d: taken %v", kind, ok)
				}
				if n := len(sink.Requests()); n != 1 {
					t.Errorf("fault %d: %d requests", kind, n)
				}
			})
		}
	}
}

// The response timeout starts after the last byte was sent, and a server that keeps reading content
// has not stalled.
func TestSlowUploadIsNoStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, r *http.Request) {
			buf := make([]byte, 8<<10)
			for {
				time.Sleep(50 * time.Second)
				if _, err := r.Body.Read(buf); err != nil {
					break
				}
			}
			time.Sleep(59 * time.Second)
			_, _ = io.WriteString(far, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		})
		d, s := newUpload(outgoing.ProtocolPut, "http://h.example/f", 200_000)
		if _, f := send(t, c, d, s, 0, &noted{}); f != nil {
			t.Error(f.Err)
		}
	})
}

// The response timeout is the same as for downloads, and restarts with each sign that the server is
// working.
func TestSlowAnswersToUploads(t *testing.T) {
	for _, tc := range []struct {
		silent, most time.Duration
		signs        int
		want         errcode.Code
	}{
		{silent: 14 * time.Minute},
		{silent: 16 * time.Minute, want: errcode.Timeout},
		{silent: 14 * time.Minute, signs: 20},
		{silent: 2 * time.Hour, most: 3 * time.Hour},
		{silent: 2 * time.Minute, most: time.Minute, want: errcode.Timeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := pipeClient(t, func(far net.Conn, r *http.Request) {
				_, _ = io.Copy(io.Discard, r.Body)
				for range tc.signs {
					time.Sleep(tc.silent)
					_, _ = io.WriteString(far, "HTTP/1.1 102 Processing\r\n\r\n")
				}
				time.Sleep(tc.silent)
				_, _ = io.WriteString(far, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
			})
			d, s := newUpload(outgoing.ProtocolPost, "http://h.example/f", 1000)
			d.Network.FirstByteTimeout = tc.most
			if _, f := send(t, c, d, s, 0, &noted{}); failureCode(f) != tc.want || (f != nil && !f.Unknown) {
				t.Errorf("with the slow response %+v the upload fails with %+v, want the code %q, and Unknown for a failure",
					tc, f, tc.want)
			}
		})
	}
}

func TestStallWhileSending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, r *http.Request) {
			_, _ = io.CopyN(io.Discard, r.Body, 50_000)
			time.Sleep(time.Hour)
		})
		start := time.Now()
		d, s := newUpload(outgoing.ProtocolPut, "http://h.example/f", 200_000)
		_, f := send(t, c, d, s, 0, &noted{})
		if took := time.Since(start); failureCode(f) != errcode.Stall || !f.Unknown || took < time.Minute || took > 2*time.Minute {
			t.Errorf("%+v after %v", f, took)
		}
	})
}

func TestExpect(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	c := sinkClient(t, sink)
	d, s := newUpload(outgoing.ProtocolPost, sink.URL("/f"), 100_000)
	d.Outgoing.Expect = true
	if _, f := send(t, c, d, s, 0, &noted{}); f != nil {
		t.Error(f.Err)
	}
	has(t, sink, "/f", s)
	sink.Fault(webtest.SinkFault{Kind: webtest.FaultEarly, Status: 417, Times: 1})
	if _, f := send(t, c, d, s, 0, &noted{}); f != nil || sink.Count("POST", "/f") != 3 {
		t.Errorf("after status 417 the upload fails with %+v and the server has seen %d POSTs, want no failure and 3 POSTs",
			f, sink.Count("POST", "/f"))
	}
	for _, status := range []int{401, 413} {
		sink.Fault(webtest.SinkFault{Kind: webtest.FaultEarly, Status: status})
		d, s := newUpload(outgoing.ProtocolPost, sink.URL("/refused"), 100_000)
		d.Outgoing.Expect = true
		_, f := send(t, c, d, s, 0, &noted{})
		if f == nil || f.Err.Status != status || f.Sent || f.Unknown || s.read.Load() != 0 {
			t.Errorf("%d: %+v, %d bytes sent", status, f, s.read.Load())
		}
	}
}

func TestExpectIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := pipeClient(t, func(far net.Conn, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			_, _ = io.WriteString(far, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		})
		start := time.Now()
		d, s := newUpload(outgoing.ProtocolPut, "http://h.example/f", 200_000)
		d.Outgoing.Expect = true
		if _, f := send(t, c, d, s, 0, &noted{}); f != nil || time.Since(start) != 5*time.Second {
			t.Errorf("%+v after %v", f, time.Since(start))
		}
	})
}

// An error in the content is reported as the failure, and the server cannot mistake the received
// bytes for the whole content.
func TestContentThatFails(t *testing.T) {
	changed := errcode.Errorf(errcode.SourceChanged, "it is another")
	for name, tc := range map[string]struct {
		failAt int64
		err    error
		want   errcode.Code
	}{
		"open":    {-1, changed, errcode.SourceChanged},
		"at once": {0, changed, errcode.SourceChanged},
		"midway":  {500_000, changed, errcode.SourceChanged},
		"other":   {500_000, errors.New("disk on fire"), errcode.StoreUnavailable},
		"short":   {500_000, io.EOF, errcode.SourceChanged},
	} {
		sink := webtest.NewSink(t, webtest.SinkOptions{})
		d, s := newUpload(outgoing.ProtocolPost, sink.URL("/f"), 1_000_000)
		s.failAt = tc.failAt
		s.err = tc.err
		_, f := send(t, sinkClient(t, sink), d, s, 0, &noted{})
		if failureCode(f) != tc.want || f.Unknown != (tc.failAt >= 0) || f.Sent != (tc.failAt > 0) {
			t.Errorf("%s: the upload of failing content fails with %+v, want the code %s, Unknown %t and Sent %t",
				name, f, tc.want, tc.failAt >= 0, tc.failAt > 0)
		}
		if o, ok := sink.Object("/f"); ok {
			t.Errorf("%s: the server has %d bytes", name, o.Size)
		}
	}
}

func TestCanceledUpload(t *testing.T) {
	sink := webtest.NewSink(t, webtest.SinkOptions{})
	sink.Fault(webtest.SinkFault{Kind: webtest.FaultStall, At: 100_000})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	d, s := newUpload(outgoing.ProtocolPost, sink.URL("/f"), 20<<20)
	go func() {
		_ = sink.WaitReceived(ctx, "/f", 100_000)
		cancel()
	}()
	_, f := sinkClient(t, sink).Send(ctx, d, 0, upload.Progress{})
	if f == nil || !errors.Is(f.Err, context.Canceled) || !f.Unknown || !f.Sent || s.open.Load() != 0 {
		t.Errorf("the canceled Send fails with %+v and leaves %d readers open, "+
			"want context.Canceled, Unknown, Sent and no open reader", f, s.open.Load())
	}
}

// Package net/http would automatically retry a request with an Idempotency-Key that gets no
// response on a reused connection.
func TestEachTryIsOurs(t *testing.T) {
	var requests atomic.Int64
	url := rawServer(t, func(conn *net.TCPConn) {
		in := bufio.NewReader(conn)
		for n := 1; ; n++ {
			r, err := http.ReadRequest(in)
			if err != nil {
				return
			}
			requests.Add(1)
			_, _ = io.Copy(io.Discard, r.Body)
			if n == 2 || strings.Contains(r.URL.Path, "lost") {
				return
			}
			_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
		}
	})
	c := newClient(t, nil)
	for _, fresh := range []bool{false, true} {
		for i, path := range []string{"/f", "/lost"} {
			requests.Store(0)
			d, s := newUpload(outgoing.ProtocolPost, strings.Replace(url, "/f", path, 1), 1000)
			d.Outgoing.IdempotencyKey = "k"
			m := Message{
				Method: d.Method, URL: d.URL, Size: d.Size, Fresh: fresh,
				Body: func() (io.ReadCloser, error) { return s.Open(t.Context(), 0, d.Size) },
			}
			_, f := c.sender.Deliver(t.Context(), d, m)
			if (f != nil) != (i == 1) || requests.Load() != 1 {
				t.Errorf("fresh %v, %s: %d requests, %+v", fresh, path, requests.Load(), f)
			}
		}
	}
}

// Reusing a connection that the server has closed would give an unknown outcome to a request that
// never arrived.
func TestWholeHasAConnectionOfItsOwn(t *testing.T) {
	url := rawServer(t, func(conn *net.TCPConn) {
		r, err := http.ReadRequest(bufio.NewReader(conn))
		if err != nil {
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		_, _ = fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
	})
	c := newClient(t, nil)
	for range 20 {
		d, s := newUpload(outgoing.ProtocolPost, url, 1000)
		if _, f := send(t, c, d, s, 0, &noted{}); f != nil {
			t.Fatalf("an upload to a server that serves one request per connection failed: %+v", f)
		}
	}
}
