package httpupload

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"godwit/storage/backend/upload"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// The client validates the server's description of the concatenated upload.
func TestTusPartsPutTogetherAreJudged(t *testing.T) {
	for name, tc := range map[string]struct {
		made, head interim
		want       errcode.Code
	}{
		"another length": {
			interim{status: 201, header: locationHeader("/made")},
			interim{status: 200, header: http.Header{"Upload-Length": {"1999"}}},
			errcode.UploadIncomplete,
		},
		"done": {
			interim{status: 201, header: locationHeader("/made")},
			interim{status: 200, header: http.Header{"Upload-Length": {"2000"}, "Upload-Offset": {"2000"}}},
			"",
		},
		"not done":     {interim{status: 201, header: locationHeader("/made")}, interim{status: 200, header: http.Header{"Upload-Length": {"2000"}}}, errcode.Timeout},
		"not answered": {interim{status: 201, header: locationHeader("/made")}, interim{status: 500}, errcode.Timeout},
		"not shown":    {interim{status: 201, header: locationHeader("/made")}, interim{status: 403}, ""},
		"no place":     {interim{status: 201}, interim{}, errcode.UploadProtocol},
		"elsewhere":    {interim{status: 201, header: locationHeader("http://example.org/made")}, interim{status: 404}, errcode.RedirectBody},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				asked := make(chan string, 1)
				c := pipeClient(t, func(far net.Conn, r *http.Request) {
					w := httptest.NewRecorder()
					answer := tc.head
					if r.URL.Path == "/in" {
						asked <- r.Header.Get("Upload-Concat")
						answer = tc.made
					}
					answer.ServeHTTP(w, r)
					result := w.Result()
					result.Close = true
					_ = result.Write(far)
				})
				d := &upload.Upload{URL: "http://h.example/in", Size: 2000, Session: outgoing.Session{
					Protocol: outgoing.ProtocolTus, Concatenate: true, PartSize: 1000, Parts: []outgoing.SessionPart{
						{Number: 1, Size: 1000, Ref: "http://h.example/1?a=b"}, {Number: 2, Offset: 1000, Size: 1000, Ref: "http://h.example/2"},
					},
				}}
				answer, f := c.Send(t.Context(), d, 0, upload.Progress{})
				if failureCode(f) != tc.want || (f == nil && answer.Redacted.ActualURL != "http://h.example/made") {
					t.Errorf("Send = %+v, %+v; want the code %q, or the URL http://h.example/made if that code is empty",
						answer, f, tc.want)
				}
				if got := <-asked; got != "final;/1?a=b /2" {
					t.Errorf("the server was asked to concatenate %q, want %q", got, "final;/1?a=b /2")
				}
			})
		})
	}
}

// A server may concatenate the parts after its response, and the concatenation may fail.
func TestTusPartsArePutTogetherLater(t *testing.T) {
	for status, want := range map[int]errcode.Code{200: "", 410: errcode.UploadIncomplete} {
		o := webtest.New(t, webtest.Options{})
		o.Handle("/in", interim{status: 201, header: locationHeader("/made")})
		looks := 0
		o.Handle("/made", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			looks++
			if looks > 1 {
				w.Header().Set("Upload-Offset", "2000")
				w.WriteHeader(status)
			}
		}))
		d := &upload.Upload{URL: o.URL("/in"), Size: 2000, Session: outgoing.Session{
			Protocol: outgoing.ProtocolTus, Concatenate: true, PartSize: 2000, Parts: []outgoing.SessionPart{{Number: 1, Size: 2000, Ref: o.URL("/1")}},
		}}
		if _, f := newClient(t, o).Send(t.Context(), d, 0, upload.Progress{}); failureCode(f) != want || looks != 2 {
			t.Errorf("%d: %+v after %d looks", status, f, looks)
		}
	}
}

// If no bytes are left to send, the client queries the server, and succeeds only if the server
// confirms all bytes.
func TestTusWithNothingLeftToSend(t *testing.T) {
	for name, tc := range map[string]struct {
		answer interim
		want   errcode.Code
	}{
		"complete": {interim{status: 200, header: http.Header{"Upload-Offset": {"1000"}}}, ""},
		"not":      {interim{status: 200, header: http.Header{"Upload-Offset": {"999"}}}, errcode.UploadOffset},
		"gone":     {interim{status: 404}, errcode.SessionLost},
	} {
		o := webtest.New(t, webtest.Options{})
		o.Handle("/u", tc.answer)
		d := &upload.Upload{URL: o.URL("/in"), Size: 1000, Session: outgoing.Session{Protocol: outgoing.ProtocolTus, URL: o.URL("/u")}}
		answer, f := newClient(t, o).Send(t.Context(), d, 1000, upload.Progress{})
		if (f == nil) != (tc.want == "") || (f != nil && f.Err.Code != tc.want) || (f == nil && answer.Redacted.StatusCode != 200) {
			t.Errorf("%s: Send from the end of the content = %+v, %+v; want the code %q, or status 200 if that code is empty",
				name, answer, f, tc.want)
		}
	}
}

// TestAnswersToAppends checks how the client handles invalid responses to append requests.
func TestAnswersToAppends(t *testing.T) {
	for name, tc := range map[string]struct {
		protocol outgoing.Protocol
		answer   interim
		want     errcode.Code
	}{
		"tus, no offset":       {outgoing.ProtocolTus, interim{status: 204}, errcode.UploadProtocol},
		"tus, no number":       {outgoing.ProtocolTus, interim{status: 204, header: http.Header{"Upload-Offset": {"1e3"}}}, errcode.UploadProtocol},
		"tus, conflict":        {outgoing.ProtocolTus, interim{status: 409}, errcode.UploadOffset},
		"tus, version":         {outgoing.ProtocolTus, interim{status: 412}, errcode.UploadProtocol},
		"tus, checksum":        {outgoing.ProtocolTus, interim{status: 460}, errcode.UploadChecksum},
		"ietf, offset":         {outgoing.ProtocolIETF, interim{status: 409, header: http.Header{"Upload-Offset": {"7"}}}, errcode.UploadOffset},
		"ietf, other conflict": {outgoing.ProtocolIETF, interim{status: 409}, errcode.Status},
		"ietf, other problem": {outgoing.ProtocolIETF, interim{
			status: 400, header: http.Header{"Content-Type": {"application/problem+json"}}, body: "{",
		}, errcode.Status},
		"ietf, more than sent": {outgoing.ProtocolIETF, interim{status: 204, header: http.Header{"Upload-Offset": {"501"}}}, errcode.UploadProtocol},
	} {
		o := webtest.New(t, webtest.Options{})
		o.Handle("/u", tc.answer)
		u := &sender{c: newClient(t, o), content: webtest.Content{Size: 1000}}
		u.d = upload.Upload{URL: o.URL("/in"), Size: 1000, PartSize: 500, Session: outgoing.Session{Protocol: tc.protocol, URL: o.URL("/u")}, Open: u.open}
		if _, f := u.c.Send(t.Context(), &u.d, 0, u.progress()); f == nil || f.Err.Code != tc.want || !f.Sent || f.Answer == nil {
			t.Errorf("%s: Send fails with %+v, want the code %s, Sent and a response", name, f, tc.want)
		}
	}
}
