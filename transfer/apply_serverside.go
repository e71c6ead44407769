package transfer

import (
	"time"

	"godwit/transfer/errcode"
)

// When both ends are on one S3 server, the server copies the content: a small object with one
// request, a large object part by part. Progress is tracked in a Generation, as for a download, but
// the parts have no checksums. If the server refuses, the transfer restarts as an ordinary
// download.

const (
	// serverSidePart is the default size of the parts that a server copies.
	serverSidePart = 64 << 20
	// maxServerSideOutages is how many consecutive server-side copies may fail before the content
	// is downloaded instead.
	maxServerSideOutages = 3
)

// WantsServerSide reports whether the next request fetches only the metadata of the source, so that
// the server can copy the content.
func (s *State) WantsServerSide() bool {
	if s.Gen.Upload != (UploadRef{}) {
		return s.Gen.ServerSide
	}
	return s.allowsServerSide() && s.fallback(FallbackDownload) == nil
}

// allowsServerSide reports whether both ends are in one object store, and nothing needs the
// bytes to pass through the node.
func (s *State) allowsServerSide() bool {
	spec := &s.Spec
	return spec.Source.SharesStore(spec.Destination) &&
		!s.wantsSHA256() && !spec.RandomAccess && !spec.HasRateLimit() && spec.ContinueFrom.IsZero()
}

func (m *machine) onCopyFailed(ev CopyFailed) {
	if !m.active() {
		return
	}
	// Fall back within the retries, because a command may stop waiting after them.
	mayRepeat := ev.Err.Code.Class() == errcode.Transient && m.Outages < min(maxServerSideOutages, m.Spec.Retries)
	switch {
	case ev.Exists, ev.MaxParts > 0, m.CancelWanted, mayRepeat:
		m.onStoreFailed(ev.StoreFailed)
		return
	case ev.Err.Code == errcode.SourceChanged && m.Changes < errcode.MaxRestarts:
		m.Changes++
	default:
		m.fallBack(FallbackDownload, 0, ev.Err)
	}
	m.halt()
	m.dropGeneration()
	m.queue(time.Time{})
}
