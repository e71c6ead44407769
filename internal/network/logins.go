package network

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const (
	// refusalMemory is how long to wait before retrying rejected credentials. acceptanceMemory is how long accepted
	// credentials are assumed to remain valid.
	refusalMemory    = time.Minute
	acceptanceMemory = 10 * time.Minute
	// While credentials are being tried for the first time, other attempts wait for the result, so that a wrong
	// password is not sent many times. loginWait limits that wait; it is long because servers delay a rejection by
	// seconds. requestWait is the limit for HTTP. It is shorter because an HTTP attempt includes sending the request
	// body. [HoldLogins] extends it.
	loginWait   = 10 * time.Second
	requestWait = 3 * time.Second
	// maxHold limits how long [HoldLogins] can delay other login attempts, so that one request that takes the server
	// minutes to answer does not block all the others.
	maxHold = time.Minute
	// maxRefusedFolders is the number of folders in which an HTTP server must reject a login before the rejection
	// applies to the whole server.
	maxRefusedFolders = 3
	maxLogins         = 4096
)

// Logins prevents a wrong password from being sent once per file, which can lock the account. Until a server accepts a
// set of credentials, only one attempt uses them at a time. After a rejection, the other attempts fail with the same
// error without contacting the server.
//
// The zero value is ready to use and safe for concurrent use.
type Logins struct {
	mu     sync.Mutex
	states map[[sha256.Size]byte]*loginState
}

// loginState tracks one set of credentials at one server.
type loginState struct {
	acceptedAt time.Time
	refusals   []refusal
	// trial is closed when the first attempt to log in with these credentials finishes. Concurrent attempts wait for it
	// until trialEnd at the latest, so that a wrong password is sent only once.
	trial    chan struct{}
	trialEnd time.Time
}

type refusal struct {
	// began and at are the start and end times of the rejected login attempt.
	began, at time.Time
	folder    string
	err       errcode.Error
}

// Retried returns a context for a job that the user retried after a login failure. With this context, Logins ignores
// cached rejections of attempts that started at or before failed, because the account may have been fixed since.
func Retried(ctx context.Context, failed time.Time) context.Context {
	return withScope(ctx, func(s *scope) { s.retried = failed })
}

// Optional returns a context for opening an extra connection that may exceed the server's connection limit. Some
// servers report that as a failed login, so a rejection in this context is not cached, and the caller retries with a
// regular context.
func Optional(ctx context.Context) context.Context {
	return withScope(ctx, func(s *scope) { s.optional = true })
}

// Connect calls login, which connects to a server and logs in, unless the account was recently rejected. account
// identifies the server, credentials and network settings. An errcode.Login error counts as a rejection, but is not
// cached if ctx comes from [Optional].
func (l *Logins) Connect(ctx context.Context, account any, login func() error) error {
	a, e := l.begin(ctx, account, "", loginWait)
	if e != nil {
		return e
	}
	defer a.End()
	err := login()
	if e, ok := err.(*errcode.Error); ok && e.Code == errcode.Login && !scopeOf(ctx).optional { //nolint:errorlint // a wrapped refusal is not the result
		a.refusedAtLogin(e)
	} else if err == nil {
		a.accepted()
	}
	return err
}

// Request starts a login attempt for an HTTP request to u with the user's headers. If an earlier request with the same
// password was rejected, Request returns that error instead. The caller must end the attempt.
//
// A 401 may apply to only one file or method, so a rejection blocks only requests with the same method, and only if the
// server has not accepted one. Unless wholeServer is set, the rejection initially applies only to the file's folder.
func (l *Logins) Request(ctx context.Context, method string, u *url.URL, headers []place.Header, n place.Network, wholeServer bool) (*LoginAttempt, *errcode.Error) {
	if _, password, _ := place.BasicLogin(headers); password == "" {
		return nil, nil
	}
	folder := ""
	if !wholeServer {
		folder = u.ResolveReference(&url.URL{Path: "."}).Path
	}
	a, e := l.begin(ctx, []any{method, u.Scheme, u.Host, headers, n}, folder, requestWait)
	if a != nil {
		a.path = u.Path
	} else if other, ok := errors.AsType[refusedPath](e.Err); ok && string(other) != u.Path {
		cause := errcode.WithoutAdvice(e.Message)
		e.Message = cause + " for another file, so the password was not sent again" + e.Message[len(cause):]
	}
	return a, e
}

// refusedPath is the cause of a cached login error. It holds the path of the rejected request.
type refusedPath string

func (refusedPath) Error() string { return "password was already rejected" }

// LoginAttempt is a single use of a set of credentials. The methods of a nil attempt do nothing.
type LoginAttempt struct {
	logins *Logins
	state  *loginState
	// folder and path are set for HTTP requests.
	folder, path string
	began        time.Time
	// trial is non-nil if other login attempts must wait for the result of this attempt.
	trial chan struct{}
}

// Context returns the context to use for the attempt's requests. If the server rejects the password while a request is
// waiting for the host limiter, that request is not sent.
func (a *LoginAttempt) Context(ctx context.Context) context.Context {
	return withScope(ctx, func(s *scope) { s.login = a })
}

// HoldLogins makes concurrent login attempts wait longer for the result of the attempt in ctx, which is expected within
// timeout. Otherwise they would all send the password to a server that is slow to reject it. Call it only after the
// host limiter has admitted the request, because the waiting attempts may hold the slots that the request needs.
func HoldLogins(ctx context.Context, timeout time.Duration) {
	a := scopeOf(ctx).login
	a.update(func(s *loginState) {
		if a.trial != nil {
			s.trialEnd = time.Now().Add(min(timeout, maxHold) + requestWait)
		}
	})
}

// refusedMeanwhile checks whether the server has rejected the credentials since the login attempt in ctx began. It
// returns the cached login error, or nil.
func refusedMeanwhile(ctx context.Context) (e *errcode.Error) {
	a := scopeOf(ctx).login
	a.update(func(s *loginState) { e = s.refusalFor(a.folder, scopeOf(ctx).retried) })
	return e
}

// isUnverified reports whether ctx's login attempt uses a password that the server has not yet accepted.
func isUnverified(ctx context.Context) (unverified bool) {
	scopeOf(ctx).login.update(func(s *loginState) { unverified = !s.isAccepted() })
	return unverified
}

func (l *Logins) begin(ctx context.Context, account any, folder string, wait time.Duration) (*LoginAttempt, *errcode.Error) {
	key := sha256.Sum256(fmt.Appendf(nil, "%#v", account))
	failed := scopeOf(ctx).retried
	for {
		l.mu.Lock()
		s := l.stateOf(key)
		now := time.Now()
		a := &LoginAttempt{logins: l, state: s, folder: folder, began: now}
		e := s.refusalFor(folder, failed)
		trial := s.trial
		left := s.trialEnd.Sub(now)
		free := s.isAccepted() || trial == nil || left <= 0
		if e == nil && trial == nil && !s.isAccepted() {
			a.trial = make(chan struct{})
			s.trial = a.trial
			s.trialEnd = now.Add(wait)
		}
		l.mu.Unlock()
		if e != nil {
			return nil, e
		}
		if free {
			return a, nil
		}
		select {
		case <-trial:
		case <-time.After(left):
		case <-ctx.Done():
			return nil, canceled(context.Cause(ctx), "the server")
		}
	}
}

// stateOf returns the state for key, creating it if necessary. The caller must hold mu.
func (l *Logins) stateOf(key [sha256.Size]byte) *loginState {
	if l.states[key] == nil {
		if l.states == nil || len(l.states) >= maxLogins {
			l.states = map[[sha256.Size]byte]*loginState{}
		}
		l.states[key] = &loginState{}
	}
	return l.states[key]
}

func (s *loginState) isAccepted() bool { return time.Since(s.acceptedAt) < acceptanceMemory }

// refusalFor returns a copy of the cached login error for folder, or nil if there is none. It considers only recent
// rejections of attempts that started after the given time.
func (s *loginState) refusalFor(folder string, after time.Time) *errcode.Error {
	count := 0
	for _, r := range s.refusals {
		if time.Since(r.at) >= refusalMemory || !r.began.After(after) {
			continue
		}
		count++
		if count == maxRefusedFolders || r.folder == folder {
			return &r.err
		}
	}
	return nil
}

func (a *LoginAttempt) update(change func(*loginState)) {
	if a != nil {
		a.logins.mu.Lock()
		defer a.logins.mu.Unlock()
		change(a.state)
	}
}

func (a *LoginAttempt) accepted() {
	a.update(func(s *loginState) {
		s.acceptedAt = time.Now()
		s.refusals = nil
	})
}

func (a *LoginAttempt) refused(e *errcode.Error) {
	a.update(func(s *loginState) {
		if !s.isAccepted() {
			s.refusals = append(s.refusals, refusal{a.began, time.Now(), a.folder, *e})
			s.refusals = s.refusals[max(0, len(s.refusals)-maxRefusedFolders):]
		}
	})
}

// refusedAtLogin records a rejected login. If the password was recently accepted, it is only marked as unverified
// rather than as wrong. Some servers report a wrong password when there are too many connections, and some proxies do
// so for blocked sites.
func (a *LoginAttempt) refusedAtLogin(e *errcode.Error) {
	a.refused(e)
	a.update(func(s *loginState) { s.acceptedAt = time.Time{} })
}

// Responded records the final HTTP status of a request that carried the password. If the status is 401, it calls
// refusal to get the error to cache.
func (a *LoginAttempt) Responded(status int, refusal func() *errcode.Error) {
	switch {
	case a == nil:
	case status == http.StatusUnauthorized:
		e := *refusal()
		e.Err = refusedPath(a.path)
		a.refused(&e)
	case status >= http.StatusOK && status < http.StatusBadRequest:
		a.accepted()
	}
}

// End finishes the attempt and unblocks any attempts that are waiting for it.
func (a *LoginAttempt) End() {
	a.update(func(s *loginState) {
		if a.trial != nil {
			close(a.trial)
			a.trial = nil
			s.trial = nil
		}
	})
}
