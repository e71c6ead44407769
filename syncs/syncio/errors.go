package syncio

import (
	"context"
	"net/http"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/transfer/errcode"
)

// explainRefusal adds a hint to a 401 error if other files were copied with the same credentials. Some servers respond
// to too many requests as they do to a wrong password.
func (s *Syncer) explainRefusal(e *errcode.Error) *errcode.Error {
	if e.Status != http.StatusUnauthorized || !s.learned.hasCopied.Load() || errcode.HasAdvice(e.Message) {
		return e
	}
	explained := *e
	explained.Message += "; other files succeeded, so if the credentials are valid for this one, the server may be limiting requests: " +
		"raise its limit, or pass a low --connections, such as 2"
	return &explained
}

// failsOneFile reports whether err, which may be nil, neither stops the run nor affects all files.
func failsOneFile(err error) bool {
	return err != nil && !filework.IsStop(err) && !filetree.ConcernsAll(backend.AsError(err))
}

// ConcernsRun reports whether err affects every file in the run. err is the error that a large file failed with after
// all its retries.
func (s *Syncer) ConcernsRun(ctx context.Context, err *errcode.Error) bool {
	if s.AwaitsRoom(err) {
		return false
	}
	if err.Code == errcode.StoreDenied && err.Err == nil { // a stored error has no cause
		return s.pool.IsOutage(ctx)
	}
	return filetree.ConcernsAll(err) || (err.Code.Class() == errcode.Transient && s.pool.IsOutage(ctx))
}

// AwaitsRoom reports whether a file that fails with err is retried after the run's deletions; see
// [godwit/syncs/plan.Rules.AwaitingSpace].
func (s *Syncer) AwaitsRoom(err *errcode.Error) bool { return s.rules.AwaitingSpace(err) != nil }
