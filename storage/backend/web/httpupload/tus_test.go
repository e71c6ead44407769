package httpupload

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/web/resumabletest"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

func newTusSender(t testing.TB, s *resumabletest.Server, size int64) *sender {
	t.Helper()
	return newSender(t, outgoing.ProtocolTus, s, size)
}

func TestTusMetadata(t *testing.T) {
	encode := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	for name, tc := range map[string]struct {
		change func(*upload.Upload)
		want   string
	}{
		"both":    {func(*upload.Upload) {}, "filename " + encode("näme.bin") + ",filetype " + encode("video/x-test")},
		"no name": {func(d *upload.Upload) { d.Name = "" }, "filetype " + encode("video/x-test")},
		"nothing": {func(d *upload.Upload) {
			d.Name = ""
			d.ContentType = ""
		}, ""},
		"another type": {func(d *upload.Upload) { d.Headers = []place.Header{{Name: "Content-Type", Value: "a/b"}} }, "filename " + encode("näme.bin") + ",filetype " + encode("a/b")},
		"the user's": {func(d *upload.Upload) {
			d.Headers = []place.Header{{Name: "Upload-Metadata", Value: "mine " + encode("x")}}
		}, "mine " + encode("x")},
	} {
		t.Run(name, func(t *testing.T) {
			s := resumabletest.NewTus(t, resumabletest.Options{})
			u := newTusSender(t, s, 1000)
			tc.change(&u.d)
			u.mustRun(t, s, 1)
			if got := s.Uploads()[0].Metadata; got != tc.want {
				t.Errorf("%q, not %q", got, tc.want)
			}
		})
	}
}

func TestTusServerThatSaysNothingOfItself(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{Faults: resumabletest.Faults{OptionsStatus: 405}})
	u := newTusSender(t, s, 3<<20)
	u.d.Connections = 4 // it may have concatenation: nobody knows
	u.mustRun(t, s, 1)
}

func TestTusOfAnotherVersion(t *testing.T) {
	front := webtest.New(t, webtest.Options{})
	front.Handle("/in", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Tus-Version", "2.0.0, 1.1.0")
	}))
	s := resumabletest.NewTus(t, resumabletest.Options{Faults: resumabletest.Faults{
		Status: http.StatusPreconditionFailed, StatusTimes: webtest.Always,
	}})
	for _, url := range []string{front.URL("/in"), s.URL()} {
		u := newTusSender(t, s, 3<<20)
		u.d.URL = url
		if _, f := u.once(t.Context()); f == nil || f.Err.Code != errcode.UploadProtocol || f.Err.Code.Retryable() {
			t.Errorf("the upload to %s, which has another tus version, fails with %+v; want the code %s, which is not retryable",
				url, f, errcode.UploadProtocol)
		}
	}
}

func TestTusChecksums(t *testing.T) {
	for _, algorithms := range [][]string{{"md5", "sha1"}, {"sha1", "sha256"}, {"md5"}} {
		s := resumabletest.NewTus(t, resumabletest.Options{
			Algorithms: algorithms, Faults: resumabletest.Faults{Damage: 2},
		})
		u := newTusSender(t, s, 3<<20)
		u.d.Outgoing.DigestHeaders = true
		if algorithms[0] == "md5" && len(algorithms) == 1 {
			_, f := u.run(t, 1) // nothing is checked that cannot be
			if f != nil || u.d.Session.Checksum != "" {
				t.Errorf("with only md5 on offer the upload fails with %+v and uses the checksum %q, want no failure and no checksum",
					f, u.d.Session.Checksum)
			}
			continue
		}
		u.mustRun(t, s, 3)
		want := algorithms[len(algorithms)-1]
		if len(u.failures) != 2 || u.failures[0].Err.Code != errcode.UploadChecksum || u.d.Session.Checksum != want {
			t.Errorf("with two damaged chunks the upload uses the checksum %q and fails with %+v; "+
				"want %q and two failures, the first with the code %s",
				u.d.Session.Checksum, u.failures, want, errcode.UploadChecksum)
		}
		for _, r := range s.Requests() {
			if r.Method == http.MethodPatch && !strings.HasPrefix(r.Header.Get("Upload-Checksum"), want+" ") {
				t.Errorf("a PATCH has the headers %v, want an Upload-Checksum with %s", r.Header, want)
			}
		}
	}
}

// A chunk with a checksum is stored whole or not at all.
func TestTusChecksumsAndCuts(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{Faults: resumabletest.Faults{CutAfter: 700_000, CutTimes: 2}})
	u := newTusSender(t, s, 3<<20)
	u.d.Outgoing.DigestHeaders = true
	u.mustRun(t, s, 3)
	if s.Received() != 3<<20+2*700_000 {
		t.Errorf("received %d", s.Received())
	}
}

func TestTusWithoutPatch(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	s := resumabletest.NewTus(t, resumabletest.Options{Faults: resumabletest.Faults{NoPatch: true}})
	u := newTusSender(t, s, 3<<20)
	u.mustRun(t, s, 1)
	patches := slices.DeleteFunc(s.Requests(), func(r webtest.Request) bool { return r.Method != http.MethodPatch })
	if len(patches) != 1 {
		t.Errorf("PATCH was tried %d times", len(patches))
	}
}

func TestTusFindJudges(t *testing.T) {
	o := webtest.New(t, webtest.Options{})
	for name, tc := range map[string]struct {
		status int
		header map[string]string
		want   errcode.Code
		lost   bool
	}{
		"no offset":         {200, nil, errcode.UploadProtocol, false},
		"negative":          {200, map[string]string{"Upload-Offset": "-1"}, errcode.UploadProtocol, false},
		"too much":          {200, map[string]string{"Upload-Offset": "1001"}, errcode.UploadProtocol, false},
		"another length":    {200, map[string]string{"Upload-Offset": "1", "Upload-Length": "999"}, errcode.UploadProtocol, false},
		"no length":         {204, map[string]string{"Upload-Offset": "1"}, "", false},
		"forbidden by tus":  {403, map[string]string{"Tus-Resumable": "1.0.0"}, errcode.SessionLost, true},
		"forbidden by else": {403, nil, errcode.Status, false},
		"locked":            {423, nil, errcode.UploadLocked, false},
		"busy":              {503, nil, errcode.StatusRetry, false},
		"gone":              {410, nil, errcode.SessionLost, true},
	} {
		o.Handle("/u", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			for k, v := range tc.header {
				w.Header().Set(k, v)
			}
			w.WriteHeader(tc.status)
		}))
		d := &upload.Upload{URL: o.URL("/"), Size: 1000, Session: outgoing.Session{Protocol: outgoing.ProtocolTus, URL: o.URL("/u")}}
		found, f := newClient(t, o).FindSession(t.Context(), d)
		switch {
		case f == nil:
			if tc.want != "" || found.Offset != 1 || found.Answer != nil {
				t.Errorf("%s: FindSession = %+v without a failure; "+
					"want the code %q, or offset 1 and no response if that code is empty", name, found, tc.want)
			}
		case f.Err.Code != tc.want, f.Lost != tc.lost:
			t.Errorf("%s: FindSession fails with %v and Lost %t, want the code %q and Lost %t",
				name, f.Err, f.Lost, tc.want, tc.lost)
		}
	}
}

// newJoiner sends in parts of 1 MiB, several at a time.
func newJoiner(t testing.TB, s *resumabletest.Server, size int64) *sender {
	u := newTusSender(t, s, size)
	u.d.Connections = 4
	return u
}

func TestTusParts(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{Dir: t.TempDir()})
	u := newJoiner(t, s, 9<<20+5)
	u.d.Outgoing.DigestHeaders = true
	answer := u.mustRun(t, s, 1)
	session := &u.d.Session
	if !session.Concatenate || session.URL != "" || session.PartSize != 1<<20 || len(session.Parts) != 10 || session.Bytes() != u.d.Size {
		t.Errorf("after the upload the session is %+v, "+
			"want Concatenate, no URL, a part size of 1 MiB and 10 parts with %d bytes in all", session, u.d.Size)
	}
	stored := s.Uploads()
	final := stored[len(stored)-1]
	if !strings.HasSuffix(answer.Redacted.ActualURL, final.Path) || answer.Redacted.StatusCode != http.StatusCreated || final.Metadata == "" {
		t.Errorf("%+v is not the answer for %+v", answer.Redacted, final)
	}
	if s.Received() != u.d.Size {
		t.Errorf("received %d", s.Received())
	}
}

func TestTusPartsAreOfUse(t *testing.T) {
	const mib = 1 << 20
	server := tusServer{extensions: []string{"creation", "concatenation"}}
	for name, tc := range map[string]struct {
		size, part  int64
		connections int
		want        int64
	}{
		"small":             {32 * mib, 0, 4, 0},
		"larger":            {32*mib + 1, 0, 4, 16 * mib},
		"one connection":    {100 * mib, 0, 1, 0},
		"unless asked":      {100 * mib, 0, 0, 0},
		"parts grow":        {128 * 20 * mib, 0, 4, 20 * mib},
		"not too far":       {128*32*mib + 1, 0, 4, 0},
		"the user's":        {100 * mib, 5 * mib, 4, 5 * mib},
		"too many of them":  {129 * mib, 1 * mib, 4, 0},
		"too large of them": {1000 * mib, 33 * mib, 4, 0},
		"empty":             {0, 0, 4, 0},
	} {
		d := &upload.Upload{Size: tc.size, PartSize: tc.part, Connections: tc.connections}
		if got := server.partSize(d); got != tc.want {
			t.Errorf("%s: %d, not %d", name, got, tc.want)
		}
		if (&tusServer{}).partSize(d) != 0 {
			t.Errorf("%s: without concatenation", name)
		}
		d.MostConnections = func() int { return 1 }
		if server.partSize(d) != 0 {
			t.Errorf("%s: to a host that has room for one", name)
		}
	}
}

// Parts that the server has are not sent again, whichever node resumes the upload.
func TestTusPartsAfterFailures(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	for name, faults := range map[string]resumabletest.Faults{
		"cuts":             {CutAfter: 300_000, CutTimes: 30},
		"creations fail":   {Status: 503, StatusTimes: 2, StatusAfter: 5, Method: http.MethodPost},
		"patches fail":     {Status: 500, StatusTimes: 2, StatusAfter: 5, Method: http.MethodPatch},
		"replies of PATCH": {LoseReplies: 3, LoseMethod: http.MethodPatch},
		"less is kept":     {KeepLess: 1000, KeepTimes: 4},
		"locked":           {Locked: 3},
	} {
		t.Run(name, func(t *testing.T) {
			s := resumabletest.NewTus(t, resumabletest.Options{Faults: faults})
			u := newJoiner(t, s, 9<<20+5)
			u.mustRun(t, s, 6)
			// Parts that were in flight without a response are sent again.
			if most := u.d.Size + 6*4<<20; s.Received() > most {
				t.Errorf("received %d", s.Received())
			}
			seen := map[int]bool{}
			for _, p := range u.d.Session.Parts {
				if seen[p.Number] {
					t.Errorf("part %d was sent twice", p.Number)
				}
				seen[p.Number] = true
			}
		})
	}
}

// A part that is cut resumes from the received bytes within the same attempt.
func TestTusPartsSurviveCutsAtOnce(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{Faults: resumabletest.Faults{CutAfter: 300_000, CutTimes: 20}})
	u := newJoiner(t, s, 9<<20+5)
	u.mustRun(t, s, 1)
	if s.Received() != u.d.Size {
		t.Errorf("received %d", s.Received())
	}
}

func TestTusPartsWhenTheLastReplyIsLost(t *testing.T) {
	for _, forget := range []bool{false, true} {
		s := resumabletest.NewTus(t, resumabletest.Options{Faults: resumabletest.Faults{ForgetParts: forget}})
		u := newJoiner(t, s, 4<<20)
		session, f := u.c.OpenSession(t.Context(), &u.d)
		if f != nil {
			t.Fatal(f.Err)
		}
		session.Protocol = outgoing.ProtocolTus
		u.d.Session = session.Session
		created := 0
		u.mustSendParts(t)
		s.Set(func(f *resumabletest.Faults) {
			f.LoseMethod = http.MethodPost
			f.LoseReplies = 1
		})
		if _, f := u.once(t.Context()); f == nil || !f.Unknown || f.Lost {
			t.Fatalf("the upload whose last response is lost fails with %+v, want Unknown and not Lost", f)
		}
		answer, f := u.once(t.Context())
		switch {
		case forget && (f == nil || !f.Lost || f.Err.Code != errcode.SessionLost):
			t.Errorf("the parts are gone: %+v %+v", answer, f)
		case !forget && f != nil:
			t.Errorf("the parts are there: %v", f.Err)
		}
		for _, stored := range s.Uploads() {
			if !stored.Partial && stored.SHA256 == u.content.SHA256() {
				created++
			}
		}
		if want := map[bool]int{true: 1, false: 2}[forget]; created != want || len(s.Violations()) > 0 {
			t.Errorf("%d uploads were made, %v", created, s.Violations())
		}
	}
}

// mustSendParts sends all parts, but does not concatenate them.
func (u *sender) mustSendParts(t *testing.T) {
	t.Helper()
	d := u.d
	s := newParts(&d, 1, concatInFlight, func(part *outgoing.SessionPart) *upload.Failure { return sendPartial(t.Context(), u.c, &d, part) })
	if _, f := s.run(t.Context(), u.progress().PartSent); f != nil {
		t.Fatal(f.Err)
	}
}

func TestTusPartsAreForgotten(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{})
	u := newJoiner(t, s, 4<<20)
	u.d.Session = outgoing.Session{Protocol: outgoing.ProtocolTus, Concatenate: true, PartSize: 1 << 20}
	u.mustSendParts(t)
	s.Forget(http.StatusGone, "u3")
	u.mustRun(t, s, 2)
	if u.lost != 1 {
		t.Errorf("lost %d times: %+v", u.lost, u.failures)
	}
}

// A failed part is not recorded anywhere, so it is removed from the server.
func TestTusPartsThatFailAreRemoved(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	s := resumabletest.NewTus(t, resumabletest.Options{Faults: resumabletest.Faults{
		Status: http.StatusForbidden, StatusTimes: 1, StatusAfter: 3, Method: http.MethodPatch,
	}})
	u := newJoiner(t, s, 4<<20)
	if _, f := u.once(t.Context()); f == nil {
		t.Fatal("no part has failed")
	}
	for _, left := range s.Uploads() {
		if !left.Complete {
			t.Errorf("after the failure the server keeps the incomplete part %+v, want only complete parts", left)
		}
	}
}

func TestTusPartsStopWhenFinishing(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{})
	u := newJoiner(t, s, 9<<20)
	u.d.Finishing = func() bool { return s.Received() > 3<<20 }
	if _, f := u.once(t.Context()); f == nil || f.Err.Code != errcode.ShuttingDown {
		t.Fatalf("during a shutdown the upload fails with %+v, want the code %s", f, errcode.ShuttingDown)
	}
	u.d.Finishing = nil
	if len(u.d.Session.Parts) == 0 {
		t.Error("the parts under way were not finished")
	}
	u.mustRun(t, s, 1)
}

func TestTusPartsAreRefused(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	for _, tc := range []struct {
		method string
		after  int
		status int
		want   errcode.Code
	}{
		{http.MethodPost, 0, 403, errcode.Status},
		{http.MethodPatch, 3, 413, errcode.UploadTooLarge},
		{http.MethodPost, 9, 400, errcode.Status}, // the last one, which puts them together
		{http.MethodPost, 9, 423, errcode.UploadLocked},
	} {
		s := resumabletest.NewTus(t, resumabletest.Options{Faults: resumabletest.Faults{
			Method: tc.method, Status: tc.status, StatusTimes: webtest.Always, StatusAfter: tc.after,
		}})
		u := newJoiner(t, s, 9<<20)
		if _, f := u.once(t.Context()); f == nil || f.Err.Code != tc.want || f.Lost || f.Answer == nil {
			t.Errorf("with the refusal %+v the upload fails with %+v, want the code %s, a response and not Lost", tc, f, tc.want)
		}
	}
}

func TestTusDiscardsParts(t *testing.T) {
	s := resumabletest.NewTus(t, resumabletest.Options{})
	u := newJoiner(t, s, 4<<20)
	u.d.Session = outgoing.Session{Protocol: outgoing.ProtocolTus, Concatenate: true, PartSize: 1 << 20}
	u.mustSendParts(t)
	for _, p := range u.d.Session.Parts {
		if e := u.c.Discard(t.Context(), &u.d, p.Ref); e != nil {
			t.Errorf("Discard of part %d = %v, want nil", p.Number, e)
		}
	}
	if len(s.Uploads()) > 0 {
		t.Errorf("after Discard of every part the server has the uploads %+v, want none", s.Uploads())
	}
}

func TestTusExpiresIsADate(t *testing.T) {
	h := http.Header{}
	for value, want := range map[string]time.Time{
		"":                              {},
		"tomorow":                       {},
		"Wed, 25 Jun 2014 16:00:00 GMT": time.Date(2014, 6, 25, 16, 0, 0, 0, time.UTC),
	} {
		h.Set("Upload-Expires", value)
		if got := tusExpires(h); !got.Equal(want) {
			t.Errorf("tusExpires for %q = %v, want %v", value, got, want)
		}
	}
}

var errBroken = errors.New("broken")

// A read error of the source is not mistaken for a network error.
func TestChunkDigestOfABrokenSource(t *testing.T) {
	d := &upload.Upload{Size: 10, Open: func(context.Context, int64, int64) (io.ReadCloser, error) { return nil, errBroken }}
	if _, f := hashRange(t.Context(), d, sha256.New(), 0, 10); f == nil || f.Err.Code != errcode.StoreUnavailable || f.Sent {
		t.Errorf("hashRange of an unreadable source fails with %+v, want the code %s and not Sent", f, errcode.StoreUnavailable)
	}
}
