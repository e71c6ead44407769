package syncio

import (
	"context"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// page holds the read-only state that is shared while one batch of plan entries is executed.
type page struct {
	*pair
	guard Guard
	// grace is [Hooks.Grace].
	grace context.Context
	// preview is true if nothing may be changed.
	preview bool
}

// publishing returns the context for requests that publish a file. Once ctx is done, the returned context blocks new
// changes but lets a request in flight complete. If that request were canceled, the outbox's recipient could pick up a
// file that the run has not recorded, and the file would be delivered twice. See TestFeedModel in package syncactor.
func (p *page) publishing(ctx context.Context) (_ context.Context, done func()) {
	if p.grace == nil || !p.rules.Outbox || ctx.Err() != nil {
		return ctx, func() {}
	}
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	unlink := context.AfterFunc(p.grace, cancel)
	mayChange := func() error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return storage.CheckPrecondition(ctx)
	}
	return storage.WithPrecondition(lasting, mayChange), func() {
		unlink()
		cancel()
	}
}

// attempt holds the additional state needed while an entry is being processed.
type attempt struct {
	// item holds the connections.
	item *filework.Item
	// listed and listedDestination are the versions from the listings. The entry's own versions may be replaced by
	// those that the server reports for the individual file.
	listed, listedDestination *content.Version
	// maybeWritten is set if an earlier attempt may have written the destination or a temporary file.
	maybeWritten bool
}

// target returns the write target for an entry's copy.
func (p *pair) target(e *plan.Entry, maybeWritten bool) filecopy.Target {
	to := p.targetIn(p.destination, e.Path)
	to.Header = p.header
	to.ExactMode = p.spec.Perms
	to.TrustServer = !maybeWritten // the listing showed that the name is free
	if e.Destination != nil {
		to.Replace = true
		to.ReplaceETag = e.Destination.ETag
	}
	return to
}

// succeed marks an entry as successful after its source was read completely.
func (p *pair) succeed(e *plan.Entry, source filetree.Digest, destination content.Version) {
	synced := p.rules.InSync(filetree.Recorded(e.Source, source.Version), destination)
	synced.CRC64 = source.CRC64
	synced.HasCRC64 = true
	e.Succeed(e.Outcome, synced)
}

// succeedUnread marks an entry as successful without reading the source. The object described by info may be a copy of
// a later version than source, because an earlier attempt could have copied any version written since the listing.
func (p *pair) succeedUnread(e *plan.Entry, source *content.Version, info backend.Info) {
	synced := p.rules.InSync(*source, p.destination.Version(info))
	synced.CRC64 = info.CRC64
	synced.HasCRC64 = info.HasCRC64
	e.Succeed(e.Outcome, synced)
}

// result returns the entry to record after its last attempt. failure is nil if that attempt succeeded.
func (p *pair) result(e plan.Entry, listed *content.Version, failure *errcode.Error) plan.Entry {
	if failure != nil {
		e.Fail(failure)
	}
	p.rules.MarkVerified(&e)
	if e.Outcome == plan.Failed && e.Source != nil && listed != nil {
		// Restore the source version from the listing. The run retries failed entries, and a retry must not use a
		// version taken from a response that was rejected.
		e.Source = listed
	}
	return e
}
