package web

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/webtest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// newClient makes a client that may reach loopback and trusts o.
func newClient(t testing.TB, o *webtest.Origin, change ...func(*network.Config)) *Client {
	t.Helper()
	config := network.Config{Policy: network.ForegroundPolicy()}
	if o != nil {
		config.RootCAs = o.RootCAs()
	}
	for _, c := range change {
		c(&config)
	}
	routes, err := network.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(routes.Close)
	return New(routes)
}

// first is the request that every transfer begins with.
func first(url string) backend.Request {
	return backend.Request{URL: url, Length: content.UnknownSize, Size: content.UnknownSize}
}

func code(err error) errcode.Code {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e.Code
	}
	return ""
}

// fetch opens a source and reads the whole body. The error comes from either step.
func fetch(t testing.TB, c *Client, req backend.Request) (*backend.Response, []byte, error) {
	t.Helper()
	r, err := c.Open(t.Context(), req)
	if err != nil {
		if code(err) == "" {
			t.Errorf("Open failed with %T, not *errcode.Error: %v", err, err)
		}
		return nil, nil, err
	}
	defer r.Body.Close()
	data, err := io.ReadAll(r.Body)
	if err != nil && code(err) == "" {
		t.Errorf("Read failed with %T, not *errcode.Error: %v", err, err)
	}
	if err == nil && r.Length >= 0 && int64(len(data)) != r.Length {
		t.Errorf("%d bytes where %d were announced", len(data), r.Length)
	}
	return r, data, err
}

const testSize = 100_000

func TestFirstRequestTellsEverything(t *testing.T) {
	for name, opts := range map[string]webtest.Options{
		"http": {}, "https": {TLS: true}, "server offers HTTP/2": {TLS: true, HTTP2: true},
	} {
		t.Run(name, func(t *testing.T) {
			opts.Seed = 3
			opts.Size = testSize
			o := webtest.New(t, opts)
			c := newClient(t, o)
			r, data, err := fetch(t, c, first(o.URL("/dir/file?token=secret")))
			if err != nil {
				t.Fatal(err)
			}
			if err := o.Content().Verify(bytes.NewReader(data)); err != nil {
				t.Error(err)
			}
			if r.Size != testSize || r.Length != testSize || r.Offset != 0 || !r.Ranges || r.Validator.ETag != o.ETag() ||
				r.Validator.Date.IsZero() || r.ModTime.IsZero() || r.ContentType != "application/octet-stream" {
				t.Errorf("fetch = %+v, want all %d bytes from offset 0, ranges, the ETag %s, both times and application/octet-stream",
					r, testSize, o.ETag())
			}
			if r.Redacted.ActualURL != o.URL("/dir/file") || r.Redacted.StatusCode != 206 {
				t.Errorf("shown as %+v", r.Redacted)
			}
			q := o.Requests()[0]
			if q.Header.Get("Range") != "bytes=0-" || q.Header.Get("If-Range") != "" || q.Header.Get("Accept-Encoding") != "identity" ||
				q.Query != "token=secret" || q.Proto != "HTTP/1.1" {
				t.Errorf("the server got %+v, "+
					"want Range bytes=0-, no If-Range, Accept-Encoding identity, the query token=secret, HTTP/1.1", q)
			}
		})
	}
}

// If a server omits the validator from a partial response, the request is repeated so that the
// server compares the validator.
func TestPartsWithoutValidatorAreAskedForAgain(t *testing.T) {
	old := "Mon, 01 Jan 2024 00:00:00 GMT"
	date := time.Date(2024, 1, 1, 0, 1, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		v    content.Validator
		want []string // the If-Range of each request
	}{
		"strong":   {content.Validator{ETag: `"x"`, LastModified: old, Date: date}, []string{"", `"x"`}},
		"weak":     {content.Validator{ETag: `W/"x"`, LastModified: old, Date: date}, []string{""}},
		"old date": {content.Validator{LastModified: old, Date: date}, []string{"", old}},
		"none":     {content.Validator{}, []string{""}},
	} {
		o := webtest.New(t, webtest.Options{Size: testSize})
		o.Raw("/f", "HTTP/1.1 206 Partial Content\r\nContent-Range: bytes 10-14/100\r\nContent-Length: 5\r\n\r\nhello")
		req := first(o.URL("/f"))
		req.Offset = 10
		req.Length = 20
		req.Size = 100
		req.Validator = tc.v
		_, data, err := fetch(t, newClient(t, o), req)
		if (err != nil) != (name == "weak") || (err == nil && string(data) != "hello") {
			t.Errorf(`%s: fetch of a part = %q, %v; want an error for the case "weak", and "hello" for the others`,
				name, data, err)
		}
		var got []string
		for _, q := range o.Requests() {
			got = append(got, q.Header.Get("If-Range"))
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: If-Range %q, want %q", name, got, tc.want)
		}
	}
}

// Each case is a faulty server, with the expected result of a request for the range from byte 5000
// after a correct first response.
func TestWrongAnswersAreNeverDelivered(t *testing.T) {
	type behavior = webtest.Behavior
	for name, tc := range map[string]struct {
		b    behavior
		do   func(*webtest.Origin)
		want errcode.Code
	}{
		"right":               {b: behavior{}},
		"unknown total":       {b: behavior{Ranges: webtest.RangesUnknownTotal}},
		"shorter part":        {b: behavior{Ranges: webtest.RangesShort}},
		"wrong start":         {b: behavior{Ranges: webtest.RangesWrongStart}, want: errcode.Range},
		"wrong total":         {b: behavior{Ranges: webtest.RangesWrongTotal}, want: errcode.Range},
		"weak, wrong total":   {b: behavior{Ranges: webtest.RangesWrongTotal, ETag: webtest.ETagWeak, Modified: webtest.ModifiedNone}, want: errcode.SourceChanged},
		"no Content-Range":    {b: behavior{Ranges: webtest.RangesNoHeader}, want: errcode.Range},
		"unsatisfied 206":     {b: behavior{Ranges: webtest.RangesUnsatisfied}, want: errcode.Range},
		"multipart":           {b: behavior{Ranges: webtest.RangesMultipart}, want: errcode.Range},
		"416":                 {b: behavior{Ranges: webtest.RangesRefused}, want: errcode.Range},
		"gzip":                {b: behavior{Encoding: "gzip"}, want: errcode.Range},
		"br":                  {b: behavior{Encoding: "br"}, want: errcode.OtherCopy},
		"gzip twice":          {b: behavior{Encoding: "identity, gzip"}, want: errcode.OtherCopy},
		"identity":            {b: behavior{Encoding: "identity"}},
		"changed":             {do: (*webtest.Origin).Change, b: behavior{ETag: webtest.ETagWeak}, want: errcode.SourceChanged},
		"changed size only":   {do: func(o *webtest.Origin) { o.Resize(testSize + 1) }, b: behavior{ETag: webtest.ETagNone, Modified: webtest.ModifiedNone}, want: errcode.SourceChanged},
		"ends early":          {b: behavior{CutAt: 6000, CutTimes: 1, Cut: webtest.CutClose}, want: errcode.Reset},
		"reset":               {b: behavior{CutAt: 6000, CutTimes: 1}, want: errcode.Reset},
		"reset at once":       {b: behavior{CutAt: 5000, CutTimes: 1}, want: errcode.Reset},
		"chunks cut":          {b: behavior{CutAt: 6000, CutTimes: 1, Cut: webtest.CutClose, Length: webtest.LengthNone}, want: errcode.Reset},
		"chunked":             {b: behavior{Length: webtest.LengthNone}},
		"until close":         {b: behavior{Length: webtest.LengthClose}},
		"close early":         {b: behavior{Length: webtest.LengthClose, CutAt: 6000, CutTimes: 1, Cut: webtest.CutClose}, want: errcode.Reset},
		"announces too much":  {b: behavior{Length: webtest.LengthLong}, want: errcode.Range},
		"announces too few":   {b: behavior{Length: webtest.LengthShort}, want: errcode.Range},
		"404":                 {b: behavior{Status: 404, StatusTimes: 1}, want: errcode.Status},
		"204":                 {b: behavior{Status: 204, StatusTimes: 1}, want: errcode.Status},
		"205":                 {b: behavior{Status: 205, StatusTimes: 1}, want: errcode.Status},
		"304":                 {b: behavior{Status: 304, StatusTimes: 1}, want: errcode.Status},
		"412":                 {b: behavior{Status: 412, StatusTimes: 1}, want: errcode.Status},
		"503":                 {b: behavior{Status: 503, StatusTimes: 1}, want: errcode.StatusRetry},
		"401":                 {b: behavior{Status: 401, StatusTimes: 1}, want: errcode.Status},
		"999":                 {b: behavior{Status: 999, StatusTimes: 1}, want: errcode.Status},
		"100 informational":   {b: behavior{Informational: 100}},
		"too large a header":  {b: behavior{HeaderBytes: 300 << 10}, want: errcode.Protocol},
		"a large header":      {b: behavior{HeaderBytes: 200 << 10}},
		"redirect to nowhere": {b: behavior{Status: 302, StatusTimes: 1}, want: errcode.RedirectBad},
	} {
		t.Run(name, func(t *testing.T) {
			o := webtest.New(t, webtest.Options{Size: testSize, Behavior: webtest.Behavior{
				ETag: tc.b.ETag, Modified: tc.b.Modified,
			}})
			c := newClient(t, o)
			r, _, err := fetch(t, c, first(o.URL("/f")))
			if err != nil {
				t.Fatal(err)
			}
			req := first(o.URL("/f"))
			req.Offset = 5000
			req.Length = 10_000
			req.Size = r.Size
			req.Validator = r.Validator
			if tc.do != nil {
				tc.do(o)
			}
			o.Set(func(b *webtest.Behavior) { *b = tc.b })
			part, data, err := fetch(t, c, req)
			if code(err) != tc.want {
				t.Fatalf("error %v, want %q", err, tc.want)
			}
			if err != nil {
				e, _ := errors.AsType[*errcode.Error](err)
				if e.Op == "" || e.Subject != o.Addr() {
					t.Errorf("op %q, subject %q", e.Op, e.Subject)
				}
			}
			if err == nil {
				checkPart(t, o, part, data, 5000)
			}
		})
	}
}

func checkPart(t *testing.T, o *webtest.Origin, r *backend.Response, data []byte, offset int64) {
	t.Helper()
	want := make([]byte, len(data))
	if _, err := o.Content().ReadAt(want, offset); err != nil && !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	if r.Offset != offset || !bytes.Equal(data, want) || len(data) == 0 || r.Size != testSize {
		t.Errorf("%d bytes from %d, size %d", len(data), r.Offset, r.Size)
	}
}

func TestAnswersToTheFirstRequest(t *testing.T) {
	type behavior = webtest.Behavior
	for name, tc := range map[string]struct {
		b      behavior
		size   int64
		want   errcode.Code
		known  bool // the size
		ranges bool
	}{
		"ranges":          {size: testSize, known: true, ranges: true},
		"no ranges":       {b: behavior{Ranges: webtest.RangesOff}, size: testSize, known: true},
		"ranges refused":  {b: behavior{Ranges: webtest.RangesRefused}, size: testSize, want: errcode.Range},
		"total unknown":   {b: behavior{Ranges: webtest.RangesUnknownTotal}, size: testSize, want: errcode.Range},
		"empty":           {known: true, ranges: true},
		"encoded":         {b: behavior{Encoding: "br"}, size: testSize, want: errcode.Encoded},
		"gzip on the way": {b: behavior{Encoding: "gzip"}, size: testSize, want: errcode.Range},
		"empty, off":      {b: behavior{Ranges: webtest.RangesOff}, known: true},
		"no length":       {b: behavior{Ranges: webtest.RangesOff, Length: webtest.LengthNone}, size: testSize},
		"until close":     {b: behavior{Ranges: webtest.RangesOff, Length: webtest.LengthClose}, size: testSize},
		"no length, cut":  {b: behavior{Ranges: webtest.RangesOff, Length: webtest.LengthNone, CutAt: 9, CutTimes: 1, Cut: webtest.CutClose}, size: testSize, want: errcode.Reset},
		"length too long": {b: behavior{Ranges: webtest.RangesOff, Length: webtest.LengthLong}, size: testSize, want: errcode.Reset},
		"part of whole":   {b: behavior{Ranges: webtest.RangesAlways}, size: testSize, known: true, ranges: true},
	} {
		t.Run(name, func(t *testing.T) {
			o := webtest.New(t, webtest.Options{Size: tc.size, Behavior: tc.b})
			r, data, err := fetch(t, newClient(t, o), first(o.URL("/f")))
			if code(err) != tc.want {
				t.Fatal(err)
			}
			if err != nil {
				return
			}
			if err := o.Content().Verify(bytes.NewReader(data)); err != nil {
				t.Error(err)
			}
			want := int64(content.UnknownSize)
			if tc.known {
				want = tc.size
			}
			if r.Size != want || r.Length != want || r.Ranges != tc.ranges {
				t.Errorf("fetch = %+v, want size and length %d, and Ranges %t", r, want, tc.ranges)
			}
		})
	}
}

func TestPlainRequests(t *testing.T) {
	for name, tc := range map[string]struct {
		answer string
		want   errcode.Code
	}{
		"whole as a part":    {"HTTP/1.1 206 P\r\nContent-Range: bytes 0-4/5\r\nContent-Length: 5\r\n\r\nhello", ""},
		"whole, cut short":   {"HTTP/1.1 206 P\r\nContent-Range: bytes 0-9/10\r\nConnection: close\r\n\r\nhello", errcode.Reset},
		"206 without range":  {"HTTP/1.1 206 P\r\nContent-Length: 5\r\n\r\nhello", ""},
		"part":               {"HTTP/1.1 206 P\r\nContent-Range: bytes 0-4/9\r\nContent-Length: 5\r\n\r\nhello", errcode.Range},
		"several parts":      {"HTTP/1.1 206 P\r\nContent-Type: multipart/byteranges; boundary=x\r\nContent-Length: 5\r\n\r\nhello", errcode.Range},
		"nonsense as header": {"HTTP/1.1 200 OK\r\nContent-Range: all\r\nContent-Length: 5\r\n\r\nhello", ""},
		"203":                {"HTTP/1.1 203 N\r\nContent-Length: 5\r\n\r\nhello", ""},
		"299":                {"HTTP/1.1 299\r\nContent-Length: 5\r\n\r\nhello", ""},
	} {
		o := webtest.New(t, webtest.Options{})
		o.Raw("/f", tc.answer)
		req := first(o.URL("/f"))
		req.Whole = true
		if _, data, err := fetch(t, newClient(t, o), req); code(err) != tc.want || (err == nil && string(data) != "hello") {
			t.Errorf(`%s: fetch of the whole file = %q, %v; want the code %q, and "hello" if there is no error`,
				name, data, err, tc.want)
		}
		if h := o.Requests()[0].Header; h.Get("Range") != "" || h.Get("Accept-Encoding") != "" || h.Get("Accept") != "*/*" {
			t.Errorf("%s: sent with %v", name, h)
		}
	}
}

func TestWholeAnswerToAnOffsetIsLeftToTheCaller(t *testing.T) {
	for name, change := range map[string]bool{"same": false, "another": true} {
		o := webtest.New(t, webtest.Options{Size: testSize})
		c := newClient(t, o)
		r, _, err := fetch(t, c, first(o.URL("/f")))
		if err != nil {
			t.Fatal(err)
		}
		if change {
			o.Change()
		}
		o.Set(func(b *webtest.Behavior) { b.Ranges = webtest.RangesOff })
		req := first(o.URL("/f"))
		req.Offset = 5000
		req.Validator = r.Validator
		req.Size = r.Size
		again, data, err := fetch(t, c, req)
		if err != nil {
			t.Fatal(err)
		}
		if again.Offset != 0 || again.Ranges || again.Validator.ETag != o.ETag() || (again.Validator.ETag != r.Validator.ETag) != change {
			t.Errorf("%s: fetch from offset 5000 = %+v, want offset 0, no ranges and the ETag %s (changed: %t)",
				name, again, o.ETag(), change)
		}
		if err := o.Content().Verify(bytes.NewReader(data)); err != nil {
			t.Errorf("%s: the body of the second response is not the whole current file: %v", name, err)
		}
	}
}

func TestChangedContentAtByteZeroIsAnError(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: testSize})
	c := newClient(t, o)
	r, _, err := fetch(t, c, first(o.URL("/f")))
	if err != nil {
		t.Fatal(err)
	}
	o.Change()
	req := first(o.URL("/f"))
	req.Validator = r.Validator
	req.Size = r.Size
	if _, _, err := fetch(t, c, req); code(err) != errcode.SourceChanged {
		t.Error(err)
	}
}

func TestStatusSaysWhenToComeBack(t *testing.T) {
	for status, want := range map[int]errcode.Code{
		408: errcode.StatusRetry, 421: errcode.StatusRetry, 425: errcode.StatusRetry, 429: errcode.StatusRetry,
		500: errcode.StatusRetry, 502: errcode.StatusRetry, 503: errcode.StatusRetry, 504: errcode.StatusRetry,
		202: errcode.StatusRetry, 507: errcode.StatusRetry, 520: errcode.StatusRetry, 529: errcode.StatusRetry, 599: errcode.StatusRetry,
		400: errcode.Status, 401: errcode.Status, 403: errcode.StatusRetry, 404: errcode.Status, 410: errcode.Status,
		451: errcode.Status, 501: errcode.Status, 204: errcode.Status, 300: errcode.Status, 499: errcode.Status,
		505: errcode.Status,
	} {
		o := webtest.New(t, webtest.Options{
			Size:     testSize,
			Behavior: webtest.Behavior{Status: status, StatusTimes: 2, RetryAfter: "120"},
		})
		_, _, err := fetch(t, newClient(t, o), first(o.URL("/f")))
		e, ok := errors.AsType[*errcode.Error](err)
		if !ok || e.Code != want || e.Status != status {
			t.Errorf("%d: %v, status %d", status, err, e.Status)
		}
		if wait := map[bool]time.Duration{true: 2 * time.Minute}[want == errcode.StatusRetry]; e.RetryAfter != wait {
			t.Errorf("%d: wait %v", status, e.RetryAfter)
		}
	}
}

func TestBrokenMessages(t *testing.T) {
	ok := "HTTP/1.1 200 OK\r\n"
	for name, tc := range map[string]struct {
		answer string
		want   errcode.Code
	}{
		"no HTTP":           {"220 mail.example ESMTP\r\n", errcode.Protocol},
		"no status":         {"HTTP/1.1\r\n\r\n", errcode.Protocol},
		"nothing":           {"", errcode.Reset},
		"half a header":     {ok + "Content-Le", errcode.Reset},
		"half a status":     {"HTTP/1.1 2", errcode.Reset},
		"two lengths":       {ok + "Content-Length: 5\r\nContent-Length: 6\r\n\r\nhello", errcode.Protocol},
		"negative length":   {ok + "Content-Length: -5\r\n\r\nhello", errcode.Protocol},
		"signed length":     {ok + "Content-Length: +5\r\n\r\nhello", errcode.Protocol},
		"length list":       {ok + "Content-Length: 5, 6\r\n\r\nhello", errcode.Protocol},
		"length 2^64":       {ok + "Content-Length: 18446744073709551616\r\n\r\nhello", errcode.Protocol},
		"header name":       {ok + "X\x01Y: 1\r\nContent-Length: 5\r\n\r\nhello", errcode.Protocol},
		"header line":       {ok + "secret-without-colon\r\n\r\n", errcode.Protocol},
		"transfer coding":   {ok + "Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", errcode.Protocol},
		"chunk size":        {ok + "Transfer-Encoding: chunked\r\n\r\nzz\r\nhello\r\n", errcode.Protocol},
		"chunk size 2^64":   {ok + "Transfer-Encoding: chunked\r\n\r\n10000000000000000\r\nhello\r\n", errcode.Protocol},
		"chunks, no end":    {ok + "Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n", errcode.Reset},
		"HTTP/1.0":          {"HTTP/1.0 200 OK\r\n\r\nhello", ""},
		"more than length":  {ok + "Content-Length: 5\r\n\r\nhello and more", ""},
		"chunks after part": {"HTTP/1.1 206 Partial Content\r\nContent-Range: bytes 0-4/5\r\nTransfer-Encoding: chunked\r\n\r\n6\r\nhello!\r\n0\r\n\r\n", errcode.Protocol},
		"two ranges":        {"HTTP/1.1 206 Partial Content\r\nContent-Range: bytes 0-4/5\r\nContent-Range: bytes 0-4/6\r\nContent-Length: 5\r\n\r\nhello", errcode.Range},
	} {
		t.Run(name, func(t *testing.T) {
			o := webtest.New(t, webtest.Options{})
			o.Raw("/f", tc.answer)
			_, data, err := fetch(t, newClient(t, o), first(o.URL("/f")))
			if code(err) != tc.want || (err == nil && string(data) != "hello") {
				t.Errorf("%q, %v, want %q", data, err, tc.want)
			}
			if err != nil && strings.Contains(err.Error(), "secret") {
				t.Errorf("%v repeats the answer", err)
			}
		})
	}
}

func TestTLSFailuresSayWhy(t *testing.T) {
	for name, tc := range map[string]struct {
		opts    webtest.Options
		trusted bool
		want    errcode.Code
		says    string
	}{
		"expired":    {webtest.Options{TLS: true, Cert: webtest.CertExpired}, true, errcode.TLSVerify, "expired"},
		"wrong host": {webtest.Options{TLS: true, Cert: webtest.CertWrongHost}, true, errcode.TLSVerify, "another host"},
		"unknown":    {webtest.Options{TLS: true}, false, errcode.TLSVerify, "unknown CA"},
		"no TLS":     {webtest.Options{}, true, errcode.TLSHandshake, "plain HTTP"},
	} {
		o := webtest.New(t, tc.opts)
		c := newClient(t, o, func(c *network.Config) {
			if !tc.trusted {
				c.RootCAs = nil
			}
		})
		_, _, err := fetch(t, c, first("https://"+o.Addr()+"/f"))
		if code(err) != tc.want || !strings.Contains(err.Error(), tc.says) {
			t.Errorf("%s: fetch returns the error %v, want the code %s and the text %q", name, err, tc.want, tc.says)
		}
		if n := len(o.Requests()); n > 0 && o.RootCAs() != nil {
			t.Errorf("%s: %d requests were sent", name, n)
		}
	}
}

func TestNobodyListens(t *testing.T) {
	o := webtest.New(t, webtest.Options{})
	url := o.URL("/f?secret")
	o.Close()
	if _, _, err := fetch(t, newClient(t, o), first(url)); code(err) != errcode.Connect {
		t.Error(err)
	}
}

func TestImpossibleRequests(t *testing.T) {
	c := newClient(t, nil)
	for _, tc := range []struct {
		change func(*backend.Request)
		want   errcode.Code
	}{
		{func(r *backend.Request) { r.Offset = -1 }, errcode.Internal},
		{func(r *backend.Request) { r.Length = 0 }, errcode.Internal},
		{func(r *backend.Request) { r.Length = -2 }, errcode.Internal},
		{func(r *backend.Request) { r.URL = "" }, errcode.URLEmpty},
		{func(r *backend.Request) { r.URL = "file:///etc/passwd" }, errcode.URLScheme},
		{func(r *backend.Request) { r.URL = "http://user:pass@h/" }, errcode.URLUserinfo},
		{func(r *backend.Request) { r.Method = "BAD METHOD" }, errcode.URLInvalid},
	} {
		req := first("http://h.example/")
		tc.change(&req)
		if _, _, err := fetch(t, c, req); code(err) != tc.want {
			t.Errorf("%v, want %s", err, tc.want)
		}
	}
}

func TestOtherMethodsHaveNoRanges(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: testSize})
	req := first(o.URL("/f"))
	req.Method = http.MethodPost
	req.Body = []byte("query")
	req.Offset = 5000
	r, data, err := fetch(t, newClient(t, o), req)
	if err != nil || r.Offset != 0 || len(data) != testSize {
		t.Fatalf("POST from offset 5000 = %+v with %d bytes, %v; want all %d bytes from offset 0", r, len(data), err, testSize)
	}
	if q := o.Requests()[0]; q.Header.Get("Range") != "" || string(q.Body) != "query" || q.Method != http.MethodPost {
		t.Errorf(`the server got %+v, want a POST with the body "query" and no Range`, q)
	}
}

func TestCanceledContextIsTheCause(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: testSize, Behavior: webtest.Behavior{StallAt: 5000, StallTimes: 1}})
	ctx, cancel := context.WithCancel(t.Context())
	r, err := newClient(t, o).Open(ctx, first(o.URL("/f")))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	o.When(5000, cancel)
	if _, err := io.ReadAll(r.Body); !errors.Is(err, context.Canceled) || code(err) == "" {
		t.Error(err)
	}
	if _, err := newClient(t, o).Open(ctx, first(o.URL("/f"))); !errors.Is(err, context.Canceled) || code(err) == "" {
		t.Error(err)
	}
}

func TestCloseEndsABlockedRead(t *testing.T) {
	o := webtest.New(t, webtest.Options{Size: testSize, Behavior: webtest.Behavior{StallAt: 5000, StallTimes: 1}})
	r, err := newClient(t, o).Open(t.Context(), first(o.URL("/f")))
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() {
		_, err := io.ReadAll(r.Body)
		ended <- err
	}()
	if err := o.WaitServed(t.Context(), 5000); err != nil {
		t.Fatal(err)
	}
	if err := r.Body.Close(); err != nil {
		t.Error(err)
	}
	if err := <-ended; code(err) == "" {
		t.Error(err)
	}
	if err := r.Body.Close(); err != nil {
		t.Errorf("second Close: %v", err)
	}
}

func TestConnectionsAreUsedAgain(t *testing.T) {
	speedtest.Full(t)
	for name, tc := range map[string]struct {
		b    webtest.Behavior
		read bool
		most int
	}{
		"read":             {read: true, most: 1},
		"chunked, read":    {b: webtest.Behavior{Length: webtest.LengthNone}, read: true, most: 1},
		"short rest":       {most: 1},
		"refused":          {b: webtest.Behavior{Status: 503, StatusTimes: webtest.Always}, most: 1},
		"redirect":         {most: 1, read: true},
		"rest that stalls": {b: webtest.Behavior{StallAt: 600, StallTimes: webtest.Always}, most: 3},
	} {
		t.Run(name, func(t *testing.T) {
			o := webtest.New(t, webtest.Options{Size: 1000, Behavior: tc.b})
			o.Redirect("/r", 302, "/f")
			c := newClient(t, o)
			path := map[bool]string{true: "/r", false: "/f"}[name == "redirect"]
			for range 3 {
				r, err := c.Open(t.Context(), first(o.URL(path)))
				if err != nil {
					continue
				}
				if tc.read {
					if _, err := io.Copy(io.Discard, r.Body); err != nil {
						t.Error(err)
					}
				} else if _, err := io.ReadFull(r.Body, make([]byte, 500)); err != nil {
					t.Error(err)
				}
				_ = r.Body.Close()
			}
			if total, _ := o.Connections(); total != tc.most {
				t.Errorf("%d connections", total)
			}
		})
	}
}

// Parts are requested concurrently, each on its own connection.
func TestConcurrentPartsMakeTheWhole(t *testing.T) {
	const parts = 16
	o := webtest.New(t, webtest.Options{Seed: 9, Size: parts * testSize})
	c := newClient(t, o)
	whole := make([]byte, parts*testSize)
	var all sync.WaitGroup
	for i := range parts {
		all.Go(func() {
			req := first(o.URL("/f"))
			req.Offset = int64(i) * testSize
			req.Length = testSize
			r, data, err := fetch(t, c, req)
			if err != nil || r.Length != testSize {
				t.Errorf("part %d: %v", i, err)
				return
			}
			copy(whole[i*testSize:], data)
		})
	}
	all.Wait()
	if err := o.Content().Verify(bytes.NewReader(whole)); err != nil {
		t.Error(err)
	}
	if again := o.Refetched("/f"); again != 0 {
		t.Errorf("%d bytes twice", again)
	}
}
