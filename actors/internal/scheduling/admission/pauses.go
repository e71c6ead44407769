package admission

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"net/http" //nolint:depguard // only for constants; no request is made here
	"time"

	"godwit/transfer/request"
)

// Retry-After pauses are normally keyed by a hash of the request's credentials. These special keys are for pauses that
// apply to all requests, or only to those without credentials.
const (
	everyone  = ""
	anonymous = "anonymous"
)

// maxPauses limits the number of Retry-After delays stored per host. Any further delay applies only to the job that received it.
const maxPauses = 1000

// hashCredentials returns a keyed hash that identifies the credentials across nodes. Without the key, it reveals nothing
// about the credentials.
func hashCredentials(keyOf func() []byte, login request.Login) string {
	if login == (request.Login{}) {
		return anonymous
	}
	var key []byte
	if keyOf != nil {
		key = keyOf()
	}
	m := hmac.New(sha256.New, key)
	m.Write([]byte("login\n"))
	m.Write(login[:])
	return hex.EncodeToString(m.Sum(nil)[:8])
}

// pauses maps hashed credentials to the end of the pause that a host requested for them. Servers may rate limit per
// user (RFC 6585, section 4), so requests with other credentials are not paused.
type pauses map[string]time.Time

// merge adds other to p, keeping the later end times, and returns the result. It may modify p, which may be nil.
func (p pauses) merge(other pauses) pauses {
	for login, until := range other {
		last, known := p[login]
		overflows := !known && login != everyone && len(p) >= maxPauses
		if !until.After(last) || overflows {
			continue
		}
		if p == nil {
			p = pauses{}
		}
		p[login] = until
	}
	return p
}

// expire removes expired pauses.
func (p pauses) expire(now time.Time) {
	maps.DeleteFunc(p, func(_ string, until time.Time) bool { return !until.After(now) })
}

// hostBusy applies the pause requested by a Retry-After response.
func (s *scheduler) hostBusy(msg *HostBusy, now time.Time) {
	login := everyone
	// With status 503, Retry-After applies to the whole service (RFC 9110, section 10.2.3).
	if msg.Status != http.StatusServiceUnavailable {
		login = hashCredentials(s.loginKey, msg.Login)
	}
	h := s.host(msg.Host)
	h.pauses.expire(now)
	s.addPauses(h, pauses{login: msg.Until})
}

func (s *scheduler) addPauses(h *hostState, p pauses) {
	h.pauses = h.pauses.merge(p)
	s.reindex(h)
}

// expirePauses removes a host's expired pauses.
func (s *scheduler) expirePauses(h *hostState, now time.Time) {
	if len(h.pauses) > 0 {
		h.pauses.expire(now)
		s.reindex(h)
	}
}

// pausedUntil returns when the Retry-After delay that applies to the job expires.
func (w *waiter) pausedUntil() time.Time {
	return latest(w.host.pauses[w.login], w.host.pauses[everyone])
}

// unstartedJobs counts a namespace's waiting jobs for a host, including those delayed by a pause.
func (s *scheduler) unstartedJobs(namespace string, h *hostState) (jobs int) {
	for _, e := range s.byID {
		if e.host == h && e.ns.name == namespace {
			jobs++
		}
	}
	return jobs
}
