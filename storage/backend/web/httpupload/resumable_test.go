package httpupload

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/web/resumabletest"
	"godwit/storage/backend/webtest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
)

// speech is a resumable protocol together with a server for it.
type speech struct {
	protocol outgoing.Protocol
	serve    func(testing.TB, resumabletest.Options) *resumabletest.Server
}

var speeches = []speech{
	{outgoing.ProtocolTus, resumabletest.NewTus},
	{outgoing.ProtocolIETF, resumabletest.NewIETF},
}

func everySpeech(t *testing.T, test func(*testing.T, speech)) {
	for _, s := range speeches {
		t.Run(string(s.protocol), func(t *testing.T) { test(t, s) })
	}
}

// sender imitates the decisions of a transfer. It opens, finds and sends, and remembers the
// reported progress.
type sender struct {
	c       *Client
	d       upload.Upload
	content webtest.Content
	// opened is how many bytes of the content were read.
	opened atomic.Int64

	mu        sync.Mutex
	confirmed []int64
	lost      int
	failures  []*upload.Failure
}

func newSender(t testing.TB, p outgoing.Protocol, s *resumabletest.Server, size int64) *sender {
	t.Helper()
	c := newClient(t, nil, func(c *network.Config) { c.RootCAs = s.RootCAs() })
	u := &sender{c: c, content: webtest.Content{Seed: 7, Generation: 1, Size: size}}
	u.d = upload.Upload{
		URL: s.URL(), Method: http.MethodPut, Size: size, PartSize: 1 << 20, ContentType: "video/x-test", Name: "näme.bin",
		Session: outgoing.Session{Protocol: p}, Open: u.open,
	}
	return u
}

type countedBody struct {
	io.Reader
	n *atomic.Int64
}

func (b countedBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	b.n.Add(int64(n))
	return n, err
}

func (u *sender) open(_ context.Context, offset, length int64) (io.ReadCloser, error) {
	return io.NopCloser(countedBody{io.NewSectionReader(u.content, offset, length), &u.opened}), nil
}

func (u *sender) progress() upload.Progress {
	return upload.Progress{
		Confirmed: func(offset int64, expires time.Time) {
			u.mu.Lock()
			defer u.mu.Unlock()
			u.confirmed = append(u.confirmed, offset)
			if offset > u.d.Session.Offset {
				u.d.Session.Offset = offset
			}
			if !expires.IsZero() {
				u.d.Session.Expires = expires
			}
		},
		PartSent: func(p outgoing.SessionPart) {
			u.mu.Lock()
			defer u.mu.Unlock()
			u.d.Session.Parts = append(slices.Clone(u.d.Session.Parts), p)
		},
	}
}

// once makes one attempt and returns the response or the failure.
func (u *sender) once(ctx context.Context) (*upload.Answer, *upload.Failure) {
	from := int64(0)
	s := &u.d.Session
	switch {
	case s.URL == "" && !s.Concatenate:
		opened, f := u.c.OpenSession(ctx, &u.d)
		if f != nil || opened.Answer != nil {
			return opened.Answer, f
		}
		opened.Session.Protocol = cmp.Or(opened.Protocol, s.Protocol)
		*s = opened.Session
	case s.URL != "":
		found, f := u.c.FindSession(ctx, &u.d)
		if f != nil || found.Answer != nil {
			return found.Answer, f
		}
		if from = found.Offset; from < s.Offset {
			return nil, &upload.Failure{Err: errcode.Errorf(errcode.SessionLost, "the offset went back"), Lost: true}
		}
	}
	d := u.d // what progress changes is for the next try
	return u.c.Send(ctx, &d, from, u.progress())
}

// run retries until it gets a response or a permanent failure.
func (u *sender) run(t testing.TB, tries int) (*upload.Answer, *upload.Failure) {
	t.Helper()
	for range tries {
		answer, f := u.once(t.Context())
		if f == nil {
			return answer, nil
		}
		u.failures = append(u.failures, f)
		switch {
		case f.Lost:
			u.lost++
			u.d.Session = outgoing.Session{Protocol: u.d.Session.Protocol}
		case f.Err.Code.Class() != errcode.Transient:
			return nil, f
		}
	}
	t.Fatalf("not done after %d tries; the last one: %v", tries, u.failures[len(u.failures)-1].Err)
	return nil, nil
}

// mustRun runs and checks that one upload has the whole content.
func (u *sender) mustRun(t testing.TB, s *resumabletest.Server, tries int) *upload.Answer {
	t.Helper()
	answer, f := u.run(t, tries)
	if f != nil {
		t.Fatalf("the upload failed within %d attempts: %v; the response is %+v", tries, f.Err, f.Answer)
	}
	if answer.Redacted.StatusCode/100 != 2 || answer.Redacted.ActualURL == "" {
		t.Errorf("the answer is %+v", answer.Redacted)
	}
	u.check(t, s)
	return answer
}

func (u *sender) check(t testing.TB, s *resumabletest.Server) {
	t.Helper()
	want := u.content.SHA256()
	whole := 0
	for _, stored := range s.Uploads() {
		if !stored.Partial && stored.Complete && stored.SHA256 == want {
			whole++
		}
	}
	if whole != 1 {
		t.Errorf("%d uploads have the content: %+v", whole, s.Uploads())
	}
	if v := s.Violations(); len(v) > 0 {
		t.Errorf("the specification was violated: %v", v)
	}
}

func TestResumableUploadOfAnySize(t *testing.T) {
	speedtest.Slow(t)
	everySpeech(t, func(t *testing.T, p speech) {
		for _, size := range []int64{0, 1, 1<<20 - 1, 1 << 20, 1<<20 + 1, 3<<20 + 17} {
			for _, digests := range []bool{false, true} {
				t.Run(fmt.Sprint(size, digests), func(t *testing.T) {
					s := p.serve(t, resumabletest.Options{Expires: time.Hour, Dir: t.TempDir()})
					u := newSender(t, p.protocol, s, size)
					u.d.Outgoing.DigestHeaders = digests
					u.d.SHA256 = u.content.SHA256()
					u.mustRun(t, s, 1)
					if s.Received() != size {
						t.Errorf("%d bytes were sent of %d", s.Received(), size)
					}
					if n := len(u.confirmed); (n > 0 && u.confirmed[n-1] != size) || (n == 0 && size > 0) {
						t.Errorf("confirmed: %v", u.confirmed)
					}
					if left := time.Until(u.d.Session.Expires); left < 50*time.Minute || left > time.Hour {
						t.Errorf("the session expires in %v", left)
					}
				})
			}
		}
	})
}

func TestResumableUploadOverTLS(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{TLS: true, HTTP2: true})
		u := newSender(t, p.protocol, s, 2<<20)
		u.c = newClient(t, nil, func(c *network.Config) { c.RootCAs = s.RootCAs() })
		u.mustRun(t, s, 1)
	})
}

// Bytes that arrived before a cut are never sent again, wherever the cut is.
func TestResumableUploadGoesOnAfterCuts(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	everySpeech(t, func(t *testing.T, p speech) {
		random := rand.New(rand.NewPCG(1, 2))
		for round := range 12 {
			size := random.Int64N(4<<20) + 1
			s := p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{NoInterim: round%2 == 0}})
			u := newSender(t, p.protocol, s, size)
			u.d.PartSize = random.Int64N(1<<20) + 64<<10
			cuts := 0
			for done := false; !done; {
				s.Set(func(f *resumabletest.Faults) {
					f.CutAfter = random.Int64N(u.d.PartSize) + 1
					f.CutTimes = 1
				})
				answer, f := u.once(t.Context())
				done = answer != nil
				if f != nil {
					cuts++
					if f.Err.Code.Class() != errcode.Transient || f.Lost {
						t.Fatal(f.Err)
					}
				}
			}
			u.check(t, s)
			if s.Received() != size {
				t.Errorf("%d bytes arrived of %d", s.Received(), size)
			}
			if most := size + int64(cuts)*u.d.PartSize; u.opened.Load() > most {
				t.Errorf("%d bytes were read for %d after %d cuts", u.opened.Load(), size, cuts)
			}
			if s.Conflicts() > 0 {
				t.Errorf("%d requests began at a wrong offset", s.Conflicts())
			}
		}
	})
}

func TestResumableUploadLosesReplies(t *testing.T) {
	faulttest.Total(t) // tus creates an upload with POST, and the other protocol with PUT
	everySpeech(t, func(t *testing.T, p speech) {
		for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodPatch} {
			for _, size := range []int64{700_000, 3 << 20} { // the last reply, the first one
				s := p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{LoseReplies: 1, LoseMethod: method}})
				u := newSender(t, p.protocol, s, size)
				u.mustRun(t, s, 3)
				if s.Received() != size {
					t.Errorf("%s: %d bytes arrived of %d", method, s.Received(), size)
				}
			}
		}
	})
}

func TestResumableUploadIsForgotten(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	everySpeech(t, func(t *testing.T, p speech) {
		for _, status := range []int{http.StatusNotFound, http.StatusGone} {
			s := p.serve(t, resumabletest.Options{})
			u := newSender(t, p.protocol, s, 3<<20)
			s.Set(func(f *resumabletest.Faults) {
				f.CutAfter = 500_000
				f.CutTimes = 1
			})
			if _, f := u.once(t.Context()); f == nil || f.Lost {
				t.Fatal("the cut was not noticed", f)
			}
			s.Forget(status, "")
			u.mustRun(t, s, 3)
			if u.lost != 1 || u.failures[0].Err.Code != errcode.SessionLost || u.failures[0].Err.Status != status {
				t.Errorf("lost %d times, %v", u.lost, u.failures[0].Err)
			}
		}
		// The server forgets the upload while it is being sent.
		s := p.serve(t, resumabletest.Options{})
		u := newSender(t, p.protocol, s, 3<<20)
		d := u.d
		session, f := u.c.OpenSession(t.Context(), &d)
		if f != nil {
			t.Fatal(f.Err)
		}
		d.Session.URL = session.URL
		s.Forget(http.StatusNotFound, "")
		if _, f := u.c.Send(t.Context(), &d, 0, u.progress()); f == nil || !f.Lost || f.Err.Code != errcode.SessionLost {
			t.Errorf("Send of a forgotten upload fails with %+v, want Lost and the code %s", f, errcode.SessionLost)
		}
	})
}

func TestResumableUploadIsRefused(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		for _, tc := range []struct {
			method string
			status int
			want   errcode.Code
		}{
			{"POST", 401, errcode.Status},
			{"POST", 413, errcode.UploadTooLarge},
			{"POST", 503, errcode.StatusRetry},
			{"PATCH", 400, errcode.Status},
			{"PATCH", 403, errcode.StatusRetry}, // because of Retry-After
			{"PATCH", 413, errcode.UploadTooLarge},
			{"PATCH", 415, errcode.Status},
			{"PATCH", 423, errcode.UploadLocked},
			{"PATCH", 429, errcode.StatusRetry},
			{"PATCH", 500, errcode.StatusRetry},
			{"PATCH", 502, errcode.StatusRetry},
		} {
			s := p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{
				Status: tc.status, StatusTimes: webtest.Always, Method: tc.method, RetryAfter: "7",
			}})
			u := newSender(t, p.protocol, s, 5000)
			u.d.Method = http.MethodPost
			answer, f := u.once(t.Context())
			switch {
			case f == nil:
				t.Errorf("with status %d for %s the upload succeeds with %+v, want the code %s",
					tc.status, tc.method, answer, tc.want)
			case f.Err.Code != tc.want, f.Err.Status != tc.status, f.Answer == nil, f.Lost, f.Sent != (tc.method == "PATCH"):
				t.Errorf("with status %d for %s the upload fails with %+v, "+
					"want that status, the code %s, a response, not Lost and Sent %t",
					tc.status, tc.method, f, tc.want, tc.method == "PATCH")
			case tc.want == errcode.StatusRetry && f.Err.RetryAfter != 7*time.Second:
				t.Errorf("%s %d: retried after %v", tc.method, tc.status, f.Err.RetryAfter)
			}
		}
	})
}

func TestResumableUploadWaitsForLocksAndServers(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{
			Locked: 3, Status: 503, StatusTimes: 2, StatusAfter: 2,
		}})
		u := newSender(t, p.protocol, s, 3<<20)
		u.mustRun(t, s, 8)
		if u.lost > 0 || s.Received() != 3<<20 {
			t.Errorf("lost %d, received %d", u.lost, s.Received())
		}
	})
}

// A server that stored fewer bytes than were sent receives the rest. A server that reports more
// bytes than were sent, or no progress, is not trusted.
func TestResumableUploadAndTheOffsetsToldIt(t *testing.T) {
	speedtest.Slow(t)
	t.Parallel()
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{KeepLess: 1000, KeepTimes: 3}})
		u := newSender(t, p.protocol, s, 3<<20)
		u.mustRun(t, s, 1)
		if s.Received() != 3<<20+3000 || s.Conflicts() > 0 {
			t.Errorf("received %d, conflicts %d", s.Received(), s.Conflicts())
		}
		for lie, want := range map[int64]errcode.Code{
			1: errcode.UploadProtocol, -1 << 20: errcode.UploadOffset, -1000: errcode.UploadOffset,
		} {
			s := p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{Lie: lie, LieTimes: 1}})
			u := newSender(t, p.protocol, s, 3<<20)
			if _, f := u.once(t.Context()); f == nil || f.Err.Code != want {
				t.Errorf("a lie of %d: %+v", lie, f)
			}
			u.mustRun(t, s, 1) // the truth is found
		}
	})
}

// Proxies limit the size of a request without announcing the limit.
func TestResumableUploadMakesChunksSmaller(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{MaxBody: 1 << 20}})
		u := newSender(t, p.protocol, s, 5<<20)
		u.d.PartSize = 0
		u.d.Outgoing.Expect = true // so that what is too large is not begun
		u.mustRun(t, s, 1)
		s = p.serve(t, resumabletest.Options{Faults: resumabletest.Faults{MaxBody: 1 << 19}})
		u = newSender(t, p.protocol, s, 5<<20)
		u.d.Outgoing.Expect = true
		if _, f := u.once(t.Context()); f == nil || f.Err.Code != errcode.UploadTooLarge {
			t.Errorf("the upload to a server that accepts only 512 KiB per request fails with %+v, want the code %s",
				f, errcode.UploadTooLarge)
		}
	})
}

func TestResumableUploadStopsBetweenChunks(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{})
		u := newSender(t, p.protocol, s, 3<<20)
		u.d.Finishing = func() bool { return s.Received() > 1<<20 }
		if _, f := u.once(t.Context()); f == nil || f.Err.Code != errcode.ShuttingDown || f.Lost || f.Unknown {
			t.Fatalf("during a shutdown the upload fails with %+v, want the code %s, not Lost and not Unknown",
				f, errcode.ShuttingDown)
		}
		u.d.Finishing = nil
		u.mustRun(t, s, 1)
		if s.Received() != 3<<20 {
			t.Errorf("received %d", s.Received())
		}
	})
}

func TestResumableUploadTooLargeForTheServer(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{MaxSize: 4999})
		u := newSender(t, p.protocol, s, 5000)
		if _, f := u.once(t.Context()); f == nil || f.Err.Code != errcode.UploadTooLarge || s.Received() > 0 {
			t.Errorf("the upload above the server's limit fails with %+v after %d bytes, want the code %s before any byte",
				f, s.Received(), errcode.UploadTooLarge)
		}
	})
}

func TestResumableUploadWhereItMustNotGo(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		other := p.serve(t, resumabletest.Options{})
		for location, want := range map[string]errcode.Code{
			other.URL() + "another":          errcode.RedirectBody,
			"http://" + other.Addr() + "/x":  errcode.RedirectBody,
			"ftp://example.org/":             errcode.RedirectScheme,
			"https://user:pw@example.org/u1": errcode.UploadProtocol,
		} {
			s := p.serve(t, resumabletest.Options{
				TLS: strings.HasSuffix(location, "/x"), Faults: resumabletest.Faults{Location: location},
			})
			u := newSender(t, p.protocol, s, 5000)
			if _, f := u.once(t.Context()); f == nil || f.Err.Code != want {
				t.Errorf("the upload with the Location %s fails with %+v, want the code %s", location, f, want)
			}
		}
		// A redirect does not send the content to a different origin either.
		front := webtest.New(t, webtest.Options{})
		front.Redirect("/in", http.StatusTemporaryRedirect, other.URL())
		u := newSender(t, p.protocol, other, 5000)
		u.d.URL = front.URL("/in")
		u.d.Headers = []place.Header{{Name: "Authorization", Value: "Bearer secret"}}
		if _, f := u.once(t.Context()); f == nil || f.Err.Code != errcode.RedirectBody {
			t.Errorf("the upload that is redirected to another origin fails with %+v, want the code %s", f, errcode.RedirectBody)
		}
		if len(other.Requests()) > 0 {
			t.Errorf("the other origin got the requests %+v, want none", other.Requests())
		}
	})
}

func TestResumableUploadSendsTheUsersHeaders(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{})
		u := newSender(t, p.protocol, s, 2<<20)
		u.d.Headers = []place.Header{{Name: "Authorization", Value: "Bearer secret"}, {Name: "Content-Type", Value: "audio/x-mine"}}
		u.d.Outgoing.IdempotencyKey = "only-one-request-could-have-it"
		u.mustRun(t, s, 1)
		for _, r := range s.Requests() {
			if r.Header.Get("Authorization") != "Bearer secret" || len(r.Header["Idempotency-Key"]) > 0 {
				t.Errorf("%s %s has the headers %v, want the user's Authorization and no Idempotency-Key",
					r.Method, r.Path, r.Header)
			}
		}
	})
}

func TestResumableUploadIsDiscarded(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{})
		u := newSender(t, p.protocol, s, 5000)
		session, f := u.c.OpenSession(t.Context(), &u.d)
		if f != nil {
			t.Fatal(f.Err)
		}
		for status, want := range map[int]errcode.Code{405: "", 501: "", 500: errcode.StatusRetry, 403: errcode.Status} {
			s.Set(func(f *resumabletest.Faults) {
				f.Status = status
				f.StatusTimes = 1
				f.Method = http.MethodDelete
			})
			e := u.c.Discard(t.Context(), &u.d, session.URL)
			if (e == nil) != (want == "") || (e != nil && e.Code != want) {
				t.Errorf("Discard with status %d = %v, want the code %q", status, e, want)
			}
		}
		for range 2 { // the second time it is gone
			if e := u.c.Discard(t.Context(), &u.d, session.URL); e != nil {
				t.Errorf("Discard = %v, want nil, also for an upload that is already discarded", e)
			}
		}
		if len(s.Uploads()) > 0 || len(s.Violations()) > 0 {
			t.Errorf("after Discard the server has the uploads %+v and the violations %v, want none of either",
				s.Uploads(), s.Violations())
		}
	})
}

// Only an unfinished upload may be deleted. A complete upload is a user's file, and a resource that
// is not an upload may also be a user's file.
func TestOnlyUnfinishedUploadsAreDiscarded(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		s := p.serve(t, resumabletest.Options{})
		u := newSender(t, p.protocol, s, 5000)
		u.mustRun(t, s, 1)
		if e := u.c.Discard(t.Context(), &u.d, u.d.Session.URL); e != nil || len(s.Uploads()) != 1 {
			t.Errorf("%v, %d uploads are left", e, len(s.Uploads()))
		}
		o := webtest.New(t, webtest.Options{})
		o.Handle("/file", interim{status: 200, header: http.Header{"Etag": {`"1"`}}})
		d := &upload.Upload{URL: o.URL("/file"), Session: outgoing.Session{Protocol: p.protocol}}
		if e := newClient(t, o).Discard(t.Context(), d, o.URL("/file")); e != nil || len(o.Requests()) != 1 {
			t.Errorf("Discard of an ordinary file = %v after the requests %+v, want nil after one request", e, o.Requests())
		}
	})
}

// If the source cannot be read, the upload fails with the source's error.
func TestResumableUploadOfAnUnreadableSource(t *testing.T) {
	everySpeech(t, func(t *testing.T, p speech) {
		for _, digests := range []bool{false, true} {
			s := p.serve(t, resumabletest.Options{})
			u := newSender(t, p.protocol, s, 5000)
			u.d.Outgoing.DigestHeaders = digests
			u.d.Open = func(context.Context, int64, int64) (io.ReadCloser, error) {
				return nil, errcode.Errorf(errcode.SourceChanged, "it is another file")
			}
			if _, f := u.once(t.Context()); f == nil || f.Err.Code != errcode.SourceChanged {
				t.Errorf("the upload of an unreadable source (digests: %t) fails with %+v, want the code %s",
					digests, f, errcode.SourceChanged)
			}
		}
	})
}
