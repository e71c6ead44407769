package syncio

import (
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filetree"
	"godwit/storage/filework"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// entry is an entry of a page while it is executed, with the state that all its steps share.
type entry struct {
	syncs.Entry
	*pair
	// item has the connections.
	item  *filework.Item
	guard Guard
	// listed is the version of the source in the listing. Source may be replaced by what the server
	// reports for the file itself.
	listed *content.Version
	// listedDestination is the same for Destination.
	listedDestination *content.Version
	// maybeWritten is set if an earlier attempt may have written the destination or a temporary file.
	maybeWritten bool
	// alternate is [filecopy.Target.Alternate] for the next write.
	alternate bool
	// preview means that nothing may be changed.
	preview bool
}

// target returns the place of the entry's copy.
func (e *entry) target() filecopy.Target {
	to := e.targetIn(e.destination, e.Path)
	to.Header = e.header
	to.ExactMode = e.spec.Perms
	to.TrustServer = !e.maybeWritten // the listing has shown that the name is free
	if e.Destination != nil {
		to.Replace = true
		to.ReplaceETag = e.Destination.ETag
	}
	return to
}

// succeed ends the entry successfully after its source was read to the end.
func (e *entry) succeed(source filetree.Digest, destination content.Version) {
	synced := e.rules.InSync(filetree.Recorded(e.Source, source.Version), destination)
	synced.CRC64 = source.CRC64
	synced.HasCRC64 = true
	e.Succeed(e.Outcome, synced)
}

// succeedUnread ends the entry successfully without having read the source. The object that info
// describes holds this version of the source, or a later one. An earlier attempt may have copied any
// version since the listing.
func (e *entry) succeedUnread(source *content.Version, info backend.Info) {
	synced := e.rules.InSync(*source, e.destination.Version(info))
	synced.CRC64 = info.CRC64
	synced.HasCRC64 = info.HasCRC64
	e.Succeed(e.Outcome, synced)
}

// result returns the entry as it is recorded, after its last attempt has ended with failure or nil.
func (e *entry) result(failure *errcode.Error) syncs.Entry {
	if failure != nil {
		e.Fail(failure)
	}
	e.rules.MarkVerified(&e.Entry)
	if e.Outcome == syncs.Failed && e.Source != nil && e.listed != nil {
		e.Source = e.listed // the run retries the entry, and must not take a refused response for the listing
	}
	return e.Entry
}
