package httpupload

import (
	"net/http"
	"testing"

	"godwit/storage/backend/upload"
	"godwit/storage/backend/web/resumabletest"
	"godwit/storage/backend/webtest"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// The session URL of an upload is never shown, not even in responses that refuse the upload.
func TestSessionsAreNotShown(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{})
	u := newTusSender(t, s, 1000)
	session, f := u.c.OpenSession(t.Context(), &u.d)
	if f != nil {
		t.Fatal(f.Err)
	}
	u.d.Session = session.Session
	u.d.Session.Protocol = outgoing.ProtocolTus
	s.Set(func(f *resumabletest.Faults) {
		f.Status = http.StatusForbidden
		f.StatusTimes = webtest.Always
	})
	_, find := u.c.FindSession(t.Context(), &u.d)
	_, send := u.c.Send(t.Context(), &u.d, 0, u.progress())
	for name, f := range map[string]*upload.Failure{"find": find, "send": send} {
		if f == nil || f.Answer == nil || f.Answer.Redacted.StatusCode != http.StatusForbidden || f.Answer.Redacted.ActualURL != s.URL() {
			t.Errorf("%s fails with %+v, want a response with status 403 that is shown with the URL %s", name, f, s.URL())
		}
	}
}

// If the upload's origin has changed, leftovers are removed from the previous origin, without
// sending the headers that belong to the current origin.
func TestDiscardsAtAnotherOrigin(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{})
	u := newTusSender(t, s, 1000)
	session, f := u.c.OpenSession(t.Context(), &u.d)
	if f != nil {
		t.Fatal(f.Err)
	}
	u.d.URL = "http://another.example/files/"
	u.d.Headers = []place.Header{{Name: "Authorization", Value: "Bearer S3CRET"}}
	if e := u.c.Discard(t.Context(), &u.d, session.URL); e != nil || len(s.Uploads()) > 0 {
		t.Errorf("%v, %d are left", e, len(s.Uploads()))
	}
	for _, r := range s.Requests() {
		if len(r.Header["Authorization"]) > 0 {
			t.Errorf("%s has the headers of another origin", r.Method)
		}
	}
}
