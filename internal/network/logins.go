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
	// refusalMemory is how long a refused login is not tried again. acceptanceMemory is how long an
	// accepted login is assumed to keep working.
	refusalMemory    = time.Minute
	acceptanceMemory = 10 * time.Minute
	// loginWait is how long other login attempts wait for the result of the first attempt; servers
	// delay a refusal by seconds. requestWait is the same for HTTP. It is shorter because an HTTP
	// attempt also includes the transfer of the request's content. [HoldLogins] extends it.
	loginWait   = 10 * time.Second
	requestWait = 3 * time.Second
	// maxHold bounds that extension. A file that the server takes minutes to prepare would otherwise hold up all others.
	maxHold = time.Minute
	// maxRefusedFolders is in how many folders an HTTP server must refuse a login before the
	// refusal applies to the whole server.
	maxRefusedFolders = 3
	maxLogins         = 4096
)

// Logins keeps a wrong password from being sent once for each file, which locks accounts. Until a
// server has accepted some credentials, they are used for one attempt at a time. After a refusal
// the other attempts fail with the same error, without reaching the server.
//
// The zero value is ready, and safe for concurrent use.
type Logins struct {
	mu     sync.Mutex
	states map[[sha256.Size]byte]*loginState
}

// loginState is what is known about some credentials at one server.
type loginState struct {
	acceptedAt time.Time
	refusals   []refusal
	// trial is closed when the attempt that others wait for has ended. They stop waiting at trialEnd.
	trial    chan struct{}
	trialEnd time.Time
}

type refusal struct {
	// began is when the attempt started; at is when it ended.
	began, at time.Time
	folder    string
	err       errcode.Error
}

type retriedKey struct{}

// Retried returns the context for work that a user has asked to repeat after a refused login. Logins
// ignores the refusals of attempts that began up to the given time, because the account may have been repaired.
func Retried(ctx context.Context, failed time.Time) context.Context {
	return context.WithValue(ctx, retriedKey{}, failed)
}

type optionalKey struct{}

// Optional returns the context for a connection that may be one too many. If its login is refused, the caller
// repeats the work without this context.
func Optional(ctx context.Context) context.Context {
	return context.WithValue(ctx, optionalKey{}, true)
}

// Connect calls login, which connects to a server and logs in, unless the account was just refused.
// account identifies the server, the credentials and the network settings. A refusal is an error
// with the code errcode.Login. It is not remembered if ctx comes from [Optional].
func (l *Logins) Connect(ctx context.Context, account any, login func() error) error {
	a, e := l.begin(ctx, account, "", loginWait)
	if e != nil {
		return e
	}
	defer a.End()
	err := login()
	if e, ok := err.(*errcode.Error); ok && e.Code == errcode.Login && ctx.Value(optionalKey{}) == nil { //nolint:errorlint // a wrapped refusal is not the result
		a.refusedAtLogin(e)
	} else if err == nil {
		a.accepted()
	}
	return err
}

// Request begins a login attempt for an HTTP request to u with a user's headers. If an earlier
// request with the same password was refused, Request returns that error instead. The caller must
// end the attempt.
//
// Status 401 may concern only one file or one method. A refusal therefore blocks only requests with
// the same method, and only if the server has accepted no such request. Unless wholeServer is set,
// the refusal at first applies only to the folder of the file.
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

// refusedPath is the cause of a remembered refusal: the path of the request that got it.
type refusedPath string

func (refusedPath) Error() string { return "password was already rejected" }

// LoginAttempt is one use of some credentials. The methods of a nil attempt do nothing.
type LoginAttempt struct {
	logins *Logins
	state  *loginState
	// folder and path are those of an HTTP request.
	folder, path string
	began        time.Time
	// trial is not nil if others wait for the attempt.
	trial chan struct{}
}

type attemptKey struct{}

// Context returns the context for the requests of an attempt. If the password is refused while one of them waits
// at its gate, that request is not sent.
func (a *LoginAttempt) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, attemptKey{}, a)
}

// HoldLogins makes the attempts that wait for the one of a context wait for its response, which is due within the given
// timeout. A server that is slow to refuse would otherwise get the password from all of them. The request must have passed its
// gate, because the others may hold what it needs there.
func HoldLogins(ctx context.Context, timeout time.Duration) {
	a, _ := ctx.Value(attemptKey{}).(*LoginAttempt)
	a.update(func(s *loginState) {
		if a.trial != nil {
			s.trialEnd = time.Now().Add(min(timeout, maxHold) + requestWait)
		}
	})
}

// refusedMeanwhile returns the refusal that now applies to the attempt of a context, or nil.
func refusedMeanwhile(ctx context.Context) (e *errcode.Error) {
	if a, _ := ctx.Value(attemptKey{}).(*LoginAttempt); a != nil {
		failed, _ := ctx.Value(retriedKey{}).(time.Time)
		a.update(func(s *loginState) { e = s.refusalFor(a.folder, failed) })
	}
	return e
}

// isUnverified reports whether the attempt of a context has a password that the server has not accepted.
func isUnverified(ctx context.Context) (unverified bool) {
	a, _ := ctx.Value(attemptKey{}).(*LoginAttempt)
	a.update(func(s *loginState) { unverified = !s.isAccepted() })
	return unverified
}

func (l *Logins) begin(ctx context.Context, account any, folder string, wait time.Duration) (*LoginAttempt, *errcode.Error) {
	key := sha256.Sum256(fmt.Appendf(nil, "%#v", account))
	failed, _ := ctx.Value(retriedKey{}).(time.Time)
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

// stateOf must be called with mu held.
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

// refusalFor returns a copy of the error that applies to a folder, or nil. It considers only recent
// refusals of attempts that began after the given time.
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

// refusedAtLogin records a refusal. If the password has just been accepted, the refusal only puts it on trial again.
// Some servers give the reply for a wrong password to an additional connection, and some proxies give it for a blocked site.
func (a *LoginAttempt) refusedAtLogin(e *errcode.Error) {
	a.refused(e)
	a.update(func(s *loginState) { s.acceptedAt = time.Time{} })
}

// Responded records the final status of the server that got the password. For status 401, refusal
// returns the error.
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

// End releases the attempts that wait for this one.
func (a *LoginAttempt) End() {
	a.update(func(s *loginState) {
		if a.trial != nil {
			close(a.trial)
			a.trial = nil
			s.trial = nil
		}
	})
}
