package transfer

import (
	"time"

	"godwit/transfer/errcode"
)

// When the source and destination are on the same S3 server, the server copies the content: a small object in one
// request, a large object part by part. Progress is tracked in a Generation, as for a download, but the parts have no
// checksums. If the server rejects the copy, the transfer restarts as an ordinary download.

const (
	// serverSidePart is the default part size for server-side copies.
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

// allowsServerSide reports whether the source and destination are in the same object store and no option requires the
// data to pass through the node.
func (s *State) allowsServerSide() bool {
	spec := &s.Spec
	switch {
	case s.wantsSHA256(), spec.RandomAccess, spec.HasRateLimit(), !spec.ContinueFrom.IsZero():
		return false
	}
	return spec.Source.SharesStore(spec.Destination)
}

func (m *machine) onCopyFailed(ev CopyFailed) {
	if !m.active() {
		return
	}
	// Fall back to downloading before the retries run out, because the command that started the copy may give up at
	// that point.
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
