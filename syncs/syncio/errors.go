package syncio

import (
	"context"
	"net/http"

	"godwit/syncs/filetree"
	"godwit/transfer/errcode"
)

// explainRefusal adds advice to status 401 if files have been copied with the same logins. Some servers
// refuse one request too many as they refuse a wrong password.
func (s *Syncer) explainRefusal(e *errcode.Error) *errcode.Error {
	if e.Status != http.StatusUnauthorized || !s.learned.hasCopied.Load() || errcode.HasAdvice(e.Message) {
		return e
	}
	explained := *e
	explained.Message += "; other files succeeded, so if the credentials are valid for this one, the server may be limiting requests: " +
		"raise its limit, or pass a low --connections, such as 2"
	return &explained
}

// ConcernsRun reports whether the error with which a large file has failed, after all its retries,
// would fail every other file too.
func (s *Syncer) ConcernsRun(ctx context.Context, err *errcode.Error) bool {
	if s.AwaitsRoom(err) {
		return false
	}
	if err.Code == errcode.StoreDenied && err.Err == nil { // a record does not keep the cause
		return s.pool.IsOutage(ctx)
	}
	return filetree.ConcernsAll(err) || (err.Code.Class() == errcode.Transient && s.pool.IsOutage(ctx))
}

// AwaitsRoom reports whether a file that meets an error is left until the run has deleted; see
// [godwit/syncs/plan.Rules.AwaitingSpace].
func (s *Syncer) AwaitsRoom(err *errcode.Error) bool { return s.rules.AwaitingSpace(err) != nil }
