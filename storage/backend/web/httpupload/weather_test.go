package httpupload

import (
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"godwit/internal/faulttest"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend/upload"
	"godwit/storage/backend/web/resumabletest"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// weather lists functions that each inject one fault.
var weather = []func(f *resumabletest.Faults, n int64){
	func(f *resumabletest.Faults, n int64) {
		f.CutAfter = n
		f.CutTimes = 1
	},
	func(f *resumabletest.Faults, n int64) {
		f.CutAfter = n/8 + 1
		f.CutTimes = 3
	},
	func(f *resumabletest.Faults, _ int64) {
		f.LoseMethod = http.MethodPatch
		f.LoseReplies = 1
	},
	func(f *resumabletest.Faults, _ int64) {
		f.LoseMethod = http.MethodPost
		f.LoseReplies = 1
	},
	func(f *resumabletest.Faults, _ int64) {
		f.LoseMethod = http.MethodHead
		f.LoseReplies = 1
	},
	func(f *resumabletest.Faults, n int64) {
		f.Status = []int{429, 500, 502, 503}[n%4]
		f.StatusTimes = 1
		f.StatusAfter = int(n % 5)
		f.Method = ""
	},
	func(f *resumabletest.Faults, n int64) { f.Locked = int(n % 3) },
	func(f *resumabletest.Faults, n int64) {
		f.KeepLess = n/3 + 1
		f.KeepTimes = 2
	},
	func(f *resumabletest.Faults, n int64) {
		f.Lie = -n
		f.LieTimes = 1
	},
	func(f *resumabletest.Faults, _ int64) { f.ForgetParts = true },
	func(f *resumabletest.Faults, _ int64) { f.NoInterim = !f.NoInterim },
}

// Under any number of faults, a successful upload has the right content, and no request violates
// the specification.
func TestResumableUploadInAnyWeather(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	everySpeech(t, func(t *testing.T, p speech) {
		faulttest.AllowMisses(t) // an upload may end before a random fault applies, so the failures are counted instead
		failures := 0
		for seed := range seedtest.Seeds(24) {
			random := rand.New(rand.NewPCG(seed, 5))
			s := p.serve(t, resumabletest.Options{})
			u := newSender(t, p.protocol, s, random.Int64N(3<<20)+1)
			u.d.Method = http.MethodPost
			u.d.PartSize = random.Int64N(400<<10) + 50<<10
			u.d.Connections = int(seed%2) * 3
			u.d.Outgoing.DigestHeaders = random.IntN(2) == 0
			answer, failed := u.inWeather(t, s, random)
			failures += failed
			kept := resumabletest.Stored{}
			for _, stored := range s.Uploads() {
				if strings.HasSuffix(answer.Redacted.ActualURL, stored.Path) {
					kept = stored
				}
			}
			if !kept.Complete || kept.SHA256 != u.content.SHA256() {
				t.Errorf("seed %d: %+v of %d bytes", seed, kept, u.d.Size)
			}
			if v := s.Violations(); len(v) > 0 {
				t.Errorf("seed %d: %v", seed, v)
			}
		}
		if failures == 0 {
			t.Error("no fault made an attempt fail")
		}
	})
}

// inWeather retries until it gets a response, with different faults each time. Each attempt may run
// on a different node, so only the session is kept.
func (u *sender) inWeather(t *testing.T, s *resumabletest.Server, random *rand.Rand) (_ *upload.Answer, failures int) {
	t.Helper()
	for try := range 500 {
		if try < 30 {
			s.Set(func(f *resumabletest.Faults) {
				weather[random.IntN(len(weather))](f, random.Int64N(u.d.PartSize)+1)
			})
		}
		if random.IntN(15) == 0 {
			s.Forget(http.StatusGone, "")
		}
		answer, f := u.once(t.Context())
		switch {
		case f == nil:
			return answer, try
		case f.Lost:
			u.d.Session = outgoing.Session{Protocol: u.d.Session.Protocol}
		case f.Err.Code.Class() != errcode.Transient:
			t.Fatalf("%v after %d tries", f.Err, try)
		}
	}
	t.Fatal("it never got through")
	return nil, 0
}
