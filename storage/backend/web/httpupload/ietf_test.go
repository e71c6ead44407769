package httpupload

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend/upload"
	"godwit/storage/backend/web/resumabletest"
	"godwit/storage/backend/webtest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

func newIETFSender(t testing.TB, s *resumabletest.Server, size int64) *sender {
	t.Helper()
	return newSender(t, outgoing.ProtocolIETF, s, size)
}

func TestIETFCreation(t *testing.T) {
	s := resumabletest.NewIETF(t, resumabletest.Options{})
	u := newIETFSender(t, s, 5000)
	u.d.Outgoing.DigestHeaders = true
	u.d.SHA256 = u.content.SHA256()
	answer := u.mustRun(t, s, 1)
	stored := s.Uploads()[0]
	if stored.ContentType != "video/x-test" || stored.Metadata != "inline; filename*=utf-8''n%C3%A4me.bin" {
		t.Errorf("the server stored %+v, want the content type video/x-test and the file name näme.bin in the metadata", stored)
	}
	if string(answer.Body) != `{"size":5000}` {
		t.Errorf(`the response to the upload has the body %s, want {"size":5000}`, answer.Body)
	}
	requests := s.Requests()
	if len(requests) != 3 || requests[1].Method != http.MethodPut || requests[1].Header.Get("Content-Length") != "0" ||
		requests[1].Header.Get("Repr-Digest") == "" || requests[2].Header.Get("Content-Digest") == "" {
		t.Errorf("the server got %+v, want 3 requests: the second an empty PUT with Repr-Digest, the third with Content-Digest",
			requests)
	}
}

// An upload that an informational response has announced continues even if the final response is
// lost.
func TestIETFCreationIsAnnounced(t *testing.T) {
	for _, announced := range []bool{true, false} {
		s := resumabletest.NewIETF(t, resumabletest.Options{Faults: resumabletest.Faults{
			LoseMethod: http.MethodPut, LoseReplies: 1, NoInterim: !announced,
		}})
		u := newIETFSender(t, s, 5000)
		session, f := u.c.OpenSession(t.Context(), &u.d)
		if (announced && (f != nil || !strings.HasSuffix(session.URL, "/u1"))) || (!announced && (f == nil || !f.Unknown)) {
			t.Errorf("announced: %v, %+v %+v", announced, session, f)
		}
	}
}

// interim is a response that is preceded by some 104 responses.
type interim struct {
	before []http.Header
	status int
	header http.Header
	body   string
	// offers is the Upload-Limit in the response to OPTIONS. If it is "", OPTIONS is handled like
	// any other request.
	offers string
}

func (i interim) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodOptions && i.offers != "" {
		w.Header().Set("Upload-Limit", i.offers)
		return
	}
	set := func(h http.Header) {
		clear(w.Header())
		maps.Copy(w.Header(), h)
	}
	for _, h := range i.before {
		set(h)
		if w.Header().Get("Upload-Draft-Interop-Version") == "" {
			w.Header().Set("Upload-Draft-Interop-Version", "11")
		}
		w.WriteHeader(104)
	}
	set(i.header)
	w.WriteHeader(i.status)
	_, _ = w.Write([]byte(i.body))
}

func locationHeader(path string) http.Header { return http.Header{"Location": {path}} }

func TestIETFCreationIsJudged(t *testing.T) {
	limit := func(s string) http.Header { return http.Header{"Location": {"/u"}, "Upload-Limit": {s}} }
	const inconsistent = `{"type":"https://iana.org/assignments/http-problem-types#inconsistent-upload-length"}`
	for name, tc := range map[string]struct {
		answer interim
		want   errcode.Code
	}{
		"200":                  {interim{status: 200, header: locationHeader("/u")}, ""},
		"201 and 104":          {interim{status: 201, before: []http.Header{locationHeader("/u")}, header: locationHeader("/u")}, ""},
		"104 only":             {interim{status: 204, before: []http.Header{locationHeader("/u")}}, ""},
		"104 and 500":          {interim{status: 500, before: []http.Header{locationHeader("/u")}}, ""},
		"104 and 400":          {interim{status: 400, before: []http.Header{locationHeader("/u")}}, errcode.Status},
		"two places":           {interim{status: 201, before: []http.Header{locationHeader("/v")}, header: locationHeader("/u")}, errcode.UploadProtocol},
		"no place":             {interim{status: 200}, errcode.UploadProtocol},
		"another origin":       {interim{status: 200, header: locationHeader("http://example.org/u")}, errcode.RedirectBody},
		"announced elsewhere":  {interim{status: 500, before: []http.Header{locationHeader("http://example.org/u")}}, errcode.RedirectBody},
		"500":                  {interim{status: 500}, errcode.StatusRetry},
		"see other":            {interim{status: 303, header: locationHeader("/u")}, errcode.Status},
		"limits":               {interim{status: 201, header: limit("min-append-size=5, max-append-size=5, max-size=1000")}, ""},
		"too small":            {interim{status: 201, header: limit("max-size=999")}, errcode.UploadTooLarge},
		"nothing may be added": {interim{status: 201, header: limit("max-append-size=0")}, errcode.UploadProtocol},
		"none fits":            {interim{status: 201, header: limit("min-append-size=6, max-append-size=5")}, errcode.UploadProtocol},
		"limits in 104":        {interim{status: 204, before: []http.Header{limit("max-size=999")}}, errcode.UploadTooLarge},
		"unreadable limits":    {interim{status: 201, header: limit("max-size=999, max-age=soon")}, ""},
		"another length": {interim{
			status: 400, header: http.Header{"Content-Type": {"application/problem+json"}}, body: inconsistent,
		}, errcode.UploadProtocol},
	} {
		t.Run(name, func(t *testing.T) {
			o := webtest.New(t, webtest.Options{})
			tc.answer.offers = "min-size=0"
			o.Handle("/in", tc.answer)
			d := &upload.Upload{URL: o.URL("/in"), Method: http.MethodPost, Size: 1000, Session: outgoing.Session{Protocol: outgoing.ProtocolIETF}}
			session, f := newClient(t, o).OpenSession(t.Context(), d)
			switch {
			case f == nil:
				if tc.want != "" || session.URL != o.URL("/u") {
					t.Errorf("OpenSession = %+v without a failure; want the code %q, and the URL %s if that is empty",
						session, tc.want, o.URL("/u"))
				}
			case f.Err.Code != tc.want:
				t.Errorf("OpenSession fails with %v, want the code %q", f.Err, tc.want)
			}
		})
	}
}

func TestIETFLimitsAreKept(t *testing.T) {
	for _, tc := range []struct{ least, most, part int64 }{
		{0, 100_000, 1 << 20}, {300_000, 300_000, 1 << 20}, {2 << 20, 0, 1 << 20}, {10, 500_000, 400_000}, {2 << 30, 0, 0},
	} {
		s := resumabletest.NewIETF(t, resumabletest.Options{MinAppend: tc.least, MaxAppend: tc.most, Expires: time.Hour})
		u := newIETFSender(t, s, 3<<20+1)
		u.d.PartSize = tc.part
		u.mustRun(t, s, 1)
	}
}

func TestIETFTellsProgress(t *testing.T) {
	s := resumabletest.NewIETF(t, resumabletest.Options{})
	u := newIETFSender(t, s, 3<<20)
	u.d.PartSize = 0 // one request
	u.mustRun(t, s, 1)
	if n := len(u.confirmed); n < 10 {
		t.Errorf("only %d times: %v", n, u.confirmed)
	}
	for i, offset := range u.confirmed {
		if i > 0 && offset <= u.confirmed[i-1] {
			t.Errorf("it went back: %v", u.confirmed)
		}
	}
}

// Invalid progress reports from a server are not passed on.
func TestIETFProgressIsJudged(t *testing.T) {
	var told []int64
	r := &reporting{p: upload.Progress{Confirmed: func(n int64, _ time.Time) { told = append(told, n) }}, after: 10, most: 20}
	for _, v := range []string{"9", "10", "12", "11", "21", "x", "-1", "20"} {
		r.informed(104, http.Header{"Upload-Offset": {v}, "Upload-Draft-Interop-Version": {"11"}})
		r.informed(103, http.Header{"Upload-Offset": {"19"}, "Upload-Draft-Interop-Version": {"11"}})
		r.informed(104, http.Header{"Upload-Offset": {"19"}, "Upload-Draft-Interop-Version": {"7"}})
		r.informed(104, http.Header{"Upload-Offset": {"19"}})
	}
	r.end()
	r.informed(104, http.Header{"Upload-Offset": {"20"}, "Upload-Draft-Interop-Version": {"11"}})
	if fmt.Sprint(told) != "[12 20]" {
		t.Errorf("the interim responses confirmed the offsets %v, want [12 20]", told)
	}
}

func TestIETFDigestsAreCompared(t *testing.T) {
	s := resumabletest.NewIETF(t, resumabletest.Options{Faults: resumabletest.Faults{Damage: 2}})
	u := newIETFSender(t, s, 3<<20)
	u.d.Outgoing.DigestHeaders = true
	u.mustRun(t, s, 3)
	if len(u.failures) != 2 || u.failures[0].Err.Code != errcode.UploadChecksum {
		t.Errorf("with two damaged chunks the attempts fail with %+v, want two failures, the first with the code %s",
			u.failures, errcode.UploadChecksum)
	}
}

// Content that the server refused after receiving it is not reported as complete later.
func TestIETFResultIsAFailure(t *testing.T) {
	for status, lost := range map[int]bool{422: false, 500: true, 503: true} {
		s := resumabletest.NewIETF(t, resumabletest.Options{Faults: resumabletest.Faults{ResultStatus: status}})
		u := newIETFSender(t, s, 2<<20)
		_, f := u.once(t.Context())
		if f == nil || f.Lost != lost || f.Err.Status != status {
			t.Fatalf("after the final status %d the upload fails with %+v, want that status and Lost %t", status, f, lost)
		}
		if found, f := u.c.FindSession(t.Context(), &u.d); f == nil || !f.Lost {
			t.Errorf("%d: it is there: %+v", status, found)
		}
		s.Set(func(f *resumabletest.Faults) { f.ResultStatus = 0 })
		u.mustRun(t, s, 2)
	}
}

// If a server does not report that the upload is complete, the client queries it.
func TestIETFCompletionIsNotTold(t *testing.T) {
	s := resumabletest.NewIETF(t, resumabletest.Options{Faults: resumabletest.Faults{NoComplete: true}})
	u := newIETFSender(t, s, 2<<20)
	u.mustRun(t, s, 2)
	if len(u.failures) != 1 || u.failures[0].Err.Code != errcode.UploadOffset || s.Received() != 2<<20 {
		t.Errorf("%+v, received %d", u.failures, s.Received())
	}
}

func TestIETFFindJudges(t *testing.T) {
	o := webtest.New(t, webtest.Options{})
	for name, tc := range map[string]struct {
		status int
		header http.Header
		want   errcode.Code
		found  int64
		done   bool
	}{
		"half":            {204, http.Header{"Upload-Offset": {"500"}, "Upload-Complete": {"?0"}}, "", 500, false},
		"all":             {200, http.Header{"Upload-Offset": {"1000"}, "Upload-Complete": {"?1"}}, "", 1000, true},
		"all, incomplete": {200, http.Header{"Upload-Offset": {"1000"}}, "", 1000, false},
		"too soon":        {200, http.Header{"Upload-Offset": {"999"}, "Upload-Complete": {"?1"}}, errcode.UploadIncomplete, 0, false},
		"another length":  {200, http.Header{"Upload-Offset": {"9"}, "Upload-Length": {"999"}}, errcode.UploadProtocol, 0, false},
		"too much":        {200, http.Header{"Upload-Offset": {"1001"}}, errcode.UploadProtocol, 0, false},
		"nothing":         {200, nil, errcode.UploadProtocol, 0, false},
		"twice":           {200, http.Header{"Upload-Offset": {"5", "6"}}, errcode.UploadProtocol, 0, false},
		"no integer":      {200, http.Header{"Upload-Offset": {"5.0"}}, errcode.UploadProtocol, 0, false},
		"404":             {404, nil, errcode.SessionLost, 0, false},
		"403":             {403, nil, errcode.Status, 0, false},
		"500":             {500, nil, errcode.StatusRetry, 0, false},
	} {
		o.Handle("/u", interim{status: tc.status, header: tc.header})
		d := &upload.Upload{URL: o.URL("/"), Size: 1000, Session: outgoing.Session{Protocol: outgoing.ProtocolIETF, URL: o.URL("/u")}}
		found, f := newClient(t, o).FindSession(t.Context(), d)
		switch {
		case f == nil:
			if tc.want != "" || found.Offset != tc.found || (found.Answer != nil) != tc.done {
				t.Errorf("%s: FindSession = %+v without a failure; want the code %q, offset %d and complete: %t",
					name, found, tc.want, tc.found, tc.done)
			}
		case f.Err.Code != tc.want, f.Lost != (tc.want == errcode.SessionLost):
			t.Errorf("%s: FindSession fails with %+v, want the code %q and Lost %t",
				name, f, tc.want, tc.want == errcode.SessionLost)
		}
	}
}

func TestUploadLimit(t *testing.T) {
	const no = content.UnknownSize
	for value, want := range map[string]*uploadLimit{
		"":                                     nil,
		"min-size=0":                           {no, 0, no, no, no},
		"max-size=5,max-age=7":                 {5, no, no, no, 7},
		"max-size=5, other=(1 2)":              {5, no, no, no, no},
		"max-size=5;q=1, x":                    {5, no, no, no, no},
		"max-size=1, max-size=2":               {2, no, no, no, no},
		"max-size=5.0, max-age=1":              nil,
		"max-size=(1)":                         nil,
		"max-size":                             nil,
		"max-size=-1":                          nil,
		"MAX-SIZE=1":                           nil,
		"max-size=9999999999999999":            nil,
		"max-append-size=3, min-append-size=2": {no, no, 3, 2, no},
	} {
		got, ok := limitOf(http.Header{"Upload-Limit": {value}})
		if value == "" { // an empty dictionary says nothing
			want = &uploadLimit{no, no, no, no, no}
		}
		if ok != (want != nil) || (ok && got != *want) || (!ok && got != noLimit()) {
			t.Errorf("limitOf(%q) = %+v, %t; want %+v, %t (nil stands for no limit)", value, got, ok, want, want != nil)
		}
	}
	if _, ok := limitOf(http.Header{}); ok {
		t.Error("no limit is one")
	}
}

func FuzzUploadFields(f *testing.F) {
	for _, s := range []string{"", "1", "?1", "max-size=1, max-age=2", "a=(1 2);b", "max-size=:YQ==:", "999999999999999"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		h := http.Header{"Upload-Limit": {s}, "Upload-Offset": {s}, "Upload-Complete": {s}}
		limit, ok := limitOf(h)
		for _, n := range []int64{limit.maxSize, limit.minSize, limit.maxAppend, limit.minAppend, limit.maxAge} {
			if (n < 0 && n != content.UnknownSize) || (!ok && n != content.UnknownSize) {
				t.Errorf("limitOf(%q) = %+v, %t; want each limit unknown or not negative, and all unknown for an invalid value",
					s, limit, ok)
			}
		}
		now := time.Unix(1e9, 0)
		if at := limit.expires(now); !at.IsZero() && at.Before(now) {
			t.Errorf("with Upload-Limit %q the upload expires at %v, want never or not before %v", s, at, now)
		}
		if n, ok := fieldInteger(h, "Upload-Offset"); ok && (n < 0 || n > 999_999_999_999_999) {
			t.Errorf("fieldInteger(%q) = %d, want a number from 0 to 999,999,999,999,999", s, n)
		}
		if declaresComplete(h) && !strings.Contains(s, "?1") {
			t.Error("it is not true")
		}
	})
}
