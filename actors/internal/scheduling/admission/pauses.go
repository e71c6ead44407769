package admission

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"time"

	"godwit/transfer/request"
)

// The keys of pauses for all requests, and for those without credentials.
const (
	everyone  = ""
	anonymous = "anonymous"
)

// statusUnavailable is the HTTP status whose Retry-After concerns the whole service (RFC 9110, section 10.2.3).
const statusUnavailable = 503

// maxPauses is the limit for the logins whose pauses are kept for one host. The jobs of further
// logins wait only for the responses that they get themselves.
const maxPauses = 1000

// pseudonym returns the name of a login among the nodes that have the key. Without the key it
// reveals nothing about the credentials.
func pseudonym(keyOf func() []byte, login request.Login) string {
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

// pauses has the times until which one host asked for no requests, by the pseudonym of the login. A
// server may count requests by credentials (RFC 6585, section 4), so other logins continue.
type pauses map[string]time.Time

// with returns p with those of the other pauses that end later. It may change p, which may be nil.
func (p pauses) with(other pauses) pauses {
	for login, until := range other {
		last, known := p[login]
		if !until.After(last) || (!known && login != everyone && len(p) >= maxPauses) {
			continue
		}
		if p == nil {
			p = pauses{}
		}
		p[login] = until
	}
	return p
}

// expire removes the pauses that have ended.
func (p pauses) expire(now time.Time) {
	maps.DeleteFunc(p, func(_ string, until time.Time) bool { return !until.After(now) })
}

// hostBusy applies the pause that a response has asked for.
func (s *scheduler) hostBusy(msg *HostBusy, now time.Time) {
	login := everyone
	if msg.Status != statusUnavailable {
		login = pseudonym(s.loginKey, msg.Login)
	}
	h := s.host(msg.Host)
	h.pauses.expire(now)
	s.pause(h, pauses{login: msg.Until})
}

// pause applies pauses of a host.
func (s *scheduler) pause(h *hostState, p pauses) {
	h.pauses = h.pauses.with(p)
	s.update(h)
}

// expirePauses removes the pauses of a host that have ended.
func (s *scheduler) expirePauses(h *hostState, now time.Time) {
	if len(h.pauses) > 0 {
		h.pauses.expire(now)
		s.update(h)
	}
}

// pausedUntil returns the time until which the host of a job asked for no requests with its login.
func (w *waiter) pausedUntil() time.Time {
	p := w.host.pauses
	if p[w.login].After(p[everyone]) {
		return p[w.login]
	}
	return p[everyone]
}

// unstartedJobs counts the jobs of a namespace for a host, including those that a pause has postponed.
func (s *scheduler) unstartedJobs(namespace string, h *hostState) (jobs int) {
	for _, e := range s.byID {
		if e.host == h && e.tenant.name == namespace {
			jobs++
		}
	}
	return jobs
}
