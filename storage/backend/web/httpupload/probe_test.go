package httpupload

import (
	"net/http"
	"testing"

	"godwit/storage/backend/upload"
	"godwit/storage/backend/web/resumabletest"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

func TestProbe(t *testing.T) {
	tus := http.Header{"Tus-Version": {"1.0.0,0.2.2"}, "Tus-Resumable": {"1.0.0"}, "Tus-Extension": {"expiration, creation"}}
	const one = ": uploading in a single PUT request"
	for name, tc := range map[string]struct {
		method string
		status int
		header http.Header
		want   outgoing.Protocol
		reason string
		asked  int
	}{
		"POST":           {"POST", 200, tus, outgoing.ProtocolPost, "request method is POST", 0},
		"PATCH":          {"PATCH", 200, tus, outgoing.ProtocolPut, "request method is PATCH", 0},
		"tus":            {"PUT", 204, tus, outgoing.ProtocolTus, "server supports tus 1.0.0 with the creation extension", 1},
		"tus, no method": {"", 200, tus, outgoing.ProtocolTus, "server supports tus 1.0.0 with the creation extension", 1},
		"tus, resumable only": {
			"PUT", 204,
			http.Header{"Tus-Resumable": {"1.0.0"}, "Tus-Extension": {"creation"}},
			outgoing.ProtocolTus, "server supports tus 1.0.0 with the creation extension", 1,
		},
		"tus without creation": {"PUT", 204, http.Header{"Tus-Version": {"1.0.0"}}, outgoing.ProtocolPut, "OPTIONS response lists no resumable protocol" + one, 1},
		"tus of another version": {
			"PUT", 204,
			http.Header{"Tus-Version": {"0.2.2"}, "Tus-Extension": {"creation"}},
			outgoing.ProtocolPut, "OPTIONS response lists no resumable protocol" + one, 1,
		},
		"ietf": {
			"PUT", 200,
			http.Header{"Upload-Limit": {"min-size=0"}},
			outgoing.ProtocolIETF, "server advertises resumable uploads with Upload-Limit", 1,
		},
		"ietf, malformed": {"PUT", 200, http.Header{"Upload-Limit": {"min-size"}}, outgoing.ProtocolPut, "OPTIONS response lists no resumable protocol" + one, 1},
		"nothing":         {"PUT", 200, nil, outgoing.ProtocolPut, "OPTIONS response lists no resumable protocol" + one, 1},
		"405":             {"PUT", 405, tus, outgoing.ProtocolPut, "server responded to OPTIONS with 405" + one, 1},
		"500":             {"PUT", 500, nil, outgoing.ProtocolPut, "server responded to OPTIONS with 500" + one, 1},
		"another origin": {
			"PUT", 307,
			http.Header{"Location": {"http://example.org/"}},
			outgoing.ProtocolPut, "invalid response to OPTIONS" + one, 1,
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := webtest.New(t, webtest.Options{})
			o.Handle("/in", interim{status: tc.status, header: tc.header})
			d := &upload.Upload{URL: o.URL("/in"), Method: tc.method, Size: 1000}
			choice, f := newClient(t, o).Probe(t.Context(), d)
			if f != nil {
				t.Fatal(f.Err)
			}
			if choice.Protocol != tc.want || choice.Reason != tc.reason {
				t.Errorf("Probe = %+v, want the protocol %q and the reason %q", choice, tc.want, tc.reason)
			}
			requests := o.Requests()
			if len(requests) != tc.asked {
				t.Errorf("%d requests", len(requests))
			}
			for _, r := range requests {
				if r.Method != http.MethodOptions || len(r.Body) > 0 {
					t.Errorf("Probe sent %+v, want only OPTIONS requests without a body", r)
				}
			}
		})
	}
}

// A server whose response may be different later is probed again.
func TestProbeThatFails(t *testing.T) {
	o := webtest.New(t, webtest.Options{})
	for _, status := range []int{429, 502, 503, 504, 522} {
		o.Handle("/in", interim{status: status, header: http.Header{"Retry-After": {"3"}}})
		_, f := newClient(t, o).Probe(t.Context(), &upload.Upload{URL: o.URL("/in"), Method: http.MethodPut})
		if f == nil || f.Err.Code != errcode.StatusRetry || f.Err.RetryAfter == 0 {
			t.Errorf("after status %d Probe fails with %+v, want the code %s with a RetryAfter", status, f, errcode.StatusRetry)
		}
	}
	o.Close()
	_, f := newClient(t, o).Probe(t.Context(), &upload.Upload{URL: o.URL("/in"), Method: http.MethodPut})
	if f == nil || f.Err.Code.Class() != errcode.Transient {
		t.Errorf("Probe of a closed server fails with %+v, want a transient error", f)
	}
}

func TestProbeFindsTheServersOfTheTests(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{})
		u := newSender(t, p.protocol, s, 1000)
		choice, f := u.c.Probe(t.Context(), &u.d)
		if f != nil || choice.Protocol != p.protocol || len(s.Uploads()) > 0 || len(s.Violations()) > 0 {
			t.Errorf("Probe = %+v, %+v, with %d uploads and the violations %v; "+
				"want the protocol %s and no failure, upload or violation",
				choice, f, len(s.Uploads()), s.Violations(), p.protocol)
		}
	})
}
