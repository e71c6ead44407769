package web

import (
	"net/http"
	"testing"
	"time"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// part returns a request for bytes 10-19 of 100, and a matching response.
func part() (backend.Request, answer) {
	v := content.Validator{ETag: `"a"`, LastModified: "Mon, 01 Jan 2024 00:00:00 GMT"}
	req := backend.Request{Offset: 10, Length: 10, Size: 100, Validator: v}
	h := http.Header{"Etag": {v.ETag}, "Last-Modified": {v.LastModified}, "Content-Range": {"bytes 10-19/100"}}
	return req, answer{status: 206, header: h, length: 10, ranged: true, now: time.Now()}
}

func TestJudgingParts(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*backend.Request, *answer)
		want   errcode.Code
	}{
		"right":        {func(*backend.Request, *answer) {}, ""},
		"fewer":        {func(_ *backend.Request, a *answer) { a.header.Set("Content-Range", "bytes 10-12/100"); a.length = 3 }, ""},
		"more":         {func(_ *backend.Request, a *answer) { a.header.Set("Content-Range", "bytes 10-20/100"); a.length = 11 }, errcode.Range},
		"earlier":      {func(_ *backend.Request, a *answer) { a.header.Set("Content-Range", "bytes 9-18/100") }, errcode.Range},
		"later":        {func(_ *backend.Request, a *answer) { a.header.Set("Content-Range", "bytes 11-20/100") }, errcode.Range},
		"other length": {func(_ *backend.Request, a *answer) { a.length = 9 }, errcode.Range},
		"no length":    {func(_ *backend.Request, a *answer) { a.length = -1 }, ""},
		"tag lost":     {func(_ *backend.Request, a *answer) { a.header.Del("Etag") }, errcode.Range},
		"tag weak now": {func(_ *backend.Request, a *answer) { a.header.Set("Etag", `W/"a"`) }, ""},
		"other tag":    {func(_ *backend.Request, a *answer) { a.header.Set("Etag", `"b"`) }, errcode.OtherCopy},
		"other tag, date": {func(_ *backend.Request, a *answer) {
			a.header.Set("Etag", `"b"`)
			a.header.Set("Last-Modified", "Mon, 01 Jan 2024 00:00:01 GMT")
		}, errcode.SourceChanged},
		"other date": {func(_ *backend.Request, a *answer) { a.header.Set("Last-Modified", "Mon, 01 Jan 2024 00:00:01 GMT") }, ""},
		"date lost":  {func(r *backend.Request, a *answer) { r.Validator.ETag = ""; a.header.Del("Last-Modified") }, errcode.Range},
		"date lost, compared": {func(r *backend.Request, a *answer) {
			r.Validator.ETag = ""
			a.conditional = true
			a.header = http.Header{"Content-Range": a.header["Content-Range"]}
		}, ""},
		"date only, other": {func(r *backend.Request, a *answer) {
			r.Validator.ETag = ""
			a.header.Set("Last-Modified", "Mon, 01 Jan 2024 00:00:01 GMT")
		}, errcode.SourceChanged},
		"weak, other date": {func(r *backend.Request, a *answer) {
			r.Validator.ETag = `W/"a"`
			a.header.Set("Last-Modified", "Mon, 01 Jan 2024 00:00:01 GMT")
		}, errcode.SourceChanged},
		"first, any tag": {func(r *backend.Request, _ *answer) { r.Validator = content.Validator{} }, ""},
		"other total":    {func(_ *backend.Request, a *answer) { a.header.Set("Content-Range", "bytes 10-19/101") }, errcode.Range},
		"unproven, total": {func(r *backend.Request, a *answer) {
			r.Validator = content.Validator{}
			a.header.Set("Content-Range", "bytes 10-19/101")
		}, errcode.SourceChanged},
		"beyond the size": {func(r *backend.Request, a *answer) { r.Size = 19; a.header.Set("Content-Range", "bytes 10-19/*") }, errcode.Range},
		"total unknown":   {func(_ *backend.Request, a *answer) { a.header.Set("Content-Range", "bytes 10-19/*") }, ""},
		"multipart":       {func(_ *backend.Request, a *answer) { a.header.Set("Content-Type", "Multipart/ByteRanges; boundary=x") }, errcode.Range},
		"not asked for":   {func(_ *backend.Request, a *answer) { a.ranged = false }, errcode.Range},
		"encoded now":     {func(_ *backend.Request, a *answer) { a.header.Set("Content-Encoding", "zstd") }, errcode.OtherCopy},
		"encoded as before": {func(r *backend.Request, a *answer) {
			r.Validator.Encoding = "gzip"
			a.header.Set("Content-Encoding", "GZIP")
		}, ""},
		"part as 200":       {func(_ *backend.Request, a *answer) { a.status = 200 }, ""},
		"200, whose part":   {func(_ *backend.Request, a *answer) { a.status = 200; a.length = 100 }, errcode.Range},
		"encoded, in error": {func(_ *backend.Request, a *answer) { a.header.Set("Content-Encoding", "gzip"); a.status = 404 }, errcode.Status},
	} {
		req, a := part()
		tc.change(&req, &a)
		r, e := judge(&req, &a)
		if (e == nil) != (tc.want == "") || (e != nil && e.Code != tc.want) {
			t.Errorf("%s: %v, want %q", name, e, tc.want)
		}
		if e == nil && (r.Offset != 10 || r.Size != 100 || !r.Ranges || r.Length < 1 || r.Length > 10) {
			t.Errorf("%s: judge = %+v, want offset 10, size 100, support for ranges and a length from 1 to 10", name, r)
		}
	}
}

// For any server response, an accepted range is inside the requested range, or is the whole content
// from byte 0.
func TestAcceptedAnswersFitTheRequest(t *testing.T) {
	number := rapid.Custom(func(t *rapid.T) int64 { return rapid.Int64Range(0, 20).Draw(t, "n") })
	rapid.Check(t, func(t *rapid.T) {
		req, a := part()
		req.Offset = number.Draw(t, "offset")
		req.Length = rapid.SampledFrom([]int64{-1, 1, 5, 20}).Draw(t, "length")
		req.Size = rapid.SampledFrom([]int64{-1, 10, 20}).Draw(t, "size")
		a.status = rapid.SampledFrom([]int{200, 206}).Draw(t, "status")
		a.length = rapid.SampledFrom([]int64{-1, 1, 5, 10, 20}).Draw(t, "body")
		a.header.Set("Content-Range", rapid.StringMatching(`bytes (1?[0-9]-1?[0-9]|\*)/(20|10|\*)`).Draw(t, "range"))
		r, e := judge(&req, &a)
		if e != nil {
			return
		}
		span, _ := parseContentRange(a.header.Get("Content-Range"))
		switch {
		case a.status == 200 && r.Offset == 0 && r.Length == a.length:
		case a.status == 206 && r.Offset == 0 && r.Length == r.Size && span.whole() && r.Length == span.Total:
		case r.Offset != req.Offset || r.Length <= 0 || (req.Length > 0 && r.Length > req.Length) ||
			(req.Size >= 0 && r.Size != req.Size) || (r.Size >= 0 && r.Offset+r.Length > r.Size):
			t.Fatalf("%+v for %+v", r, req)
		}
	})
}
