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

// page is what all steps share while the entries of a page are executed. No step changes it.
type page struct {
	*pair
	guard Guard
	// grace is [Hooks.Grace].
	grace context.Context
	// preview means that nothing may be changed.
	preview bool
}

// publishing returns the context for the requests that publish a file. If such a request were cut off, the recipient of
// an outbox could collect a file that the run has not recorded, and the file would be delivered again. So when ctx
// ends, no further change begins, but one that has begun gets its answer. TestFeedModel in package syncactor shows this.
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

// attempt is what an attempt at an entry has, besides the entry.
type attempt struct {
	// item has the connections.
	item *filework.Item
	// listed and listedDestination are the versions in the listings. Those of the entry may be replaced by what
	// the server reports for the file itself.
	listed, listedDestination *content.Version
	// maybeWritten is set if an earlier attempt may have written the destination or a temporary file.
	maybeWritten bool
}

// target returns the place of an entry's copy.
func (p *pair) target(e *plan.Entry, maybeWritten bool) filecopy.Target {
	to := p.targetIn(p.destination, e.Path)
	to.Header = p.header
	to.ExactMode = p.spec.Perms
	to.TrustServer = !maybeWritten // the listing has shown that the name is free
	if e.Destination != nil {
		to.Replace = true
		to.ReplaceETag = e.Destination.ETag
	}
	return to
}

// succeed ends an entry successfully after its source was read to the end.
func (p *pair) succeed(e *plan.Entry, source filetree.Digest, destination content.Version) {
	synced := p.rules.InSync(filetree.Recorded(e.Source, source.Version), destination)
	synced.CRC64 = source.CRC64
	synced.HasCRC64 = true
	e.Succeed(e.Outcome, synced)
}

// succeedUnread ends an entry successfully without having read the source. The object that info
// describes holds this version of the source, or a later one. An earlier attempt may have copied any
// version since the listing.
func (p *pair) succeedUnread(e *plan.Entry, source *content.Version, info backend.Info) {
	synced := p.rules.InSync(*source, p.destination.Version(info))
	synced.CRC64 = info.CRC64
	synced.HasCRC64 = info.HasCRC64
	e.Succeed(e.Outcome, synced)
}

// result returns an entry as it is recorded, after its last attempt has ended with failure or nil.
func (p *pair) result(e plan.Entry, listed *content.Version, failure *errcode.Error) plan.Entry {
	if failure != nil {
		e.Fail(failure)
	}
	p.rules.MarkVerified(&e)
	if e.Outcome == plan.Failed && e.Source != nil && listed != nil {
		// The run retries a failed entry. The retry must start from the listed version, and not from that of
		// a response that was rejected.
		e.Source = listed
	}
	return e
}
