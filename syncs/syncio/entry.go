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

// page holds the read-only state shared by all steps while a page's entries are executed.
type page struct {
	*pair
	guard Guard
	// grace is [Hooks.Grace].
	grace context.Context
	// preview is true if nothing may be changed.
	preview bool
}

// publishing returns the context for the requests that publish a file. If such a request were canceled, an outbox's
// recipient could collect a file that the run has not recorded, and the file would be delivered again. So once ctx is
// done, no new change starts, but a request in flight may still complete. See TestFeedModel in package syncactor.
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

// attempt holds the state of an attempt at an entry, other than the entry itself.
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

// succeedUnread marks an entry as successful without reading the source. The object described by info holds this
// version of the source or a later one, because an earlier attempt may have copied any version since the listing.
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
		// The run retries failed entries. The retry must start from the listed version, not from the version in a
		// rejected response.
		e.Source = listed
	}
	return e
}
