package transferactor

import (
	"context"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/parts"
	"godwit/transfer/syncid"
)

// A download's destination can be further along than its record shows, if the state store was rolled back or a server
// executed a crashed node's last write late.

// resultSearch looks for a file that a download published without its record showing it.
type resultSearch struct {
	store  backend.PartWriter
	at     backend.Location
	tokens transfer.Tokens
	// publishing holds the parts that are being published, or nil.
	publishing []parts.Part
}

// resultSearch returns the search, or nil unless the transfer is a download that may have had another owner. A move
// compares an existing destination with its source instead.
func (t *transferActor) resultSearch() *resultSearch {
	if (t.stored.epoch <= 1 && !t.cfg.MayRollBack) || t.uploads() || t.state.Spec.RemoveSource {
		return nil
	}
	if _, ofSync := syncid.SyncOf(t.ID); ofSync { // a sync's index needs the source version that was copied
		return nil
	}
	s := &resultSearch{store: t.store(), at: backend.At(t.state.Spec.Destination.URL()), tokens: t.state.ResultTokens()}
	if t.state.Phase == transfer.PhaseCompleting {
		s.publishing = t.state.Gen.Ledger.Parts()
	}
	return s
}

// differs reports whether a destination is known to differ from the parts that are being published.
func (s *resultSearch) differs(info *backend.Info) bool {
	var size int64
	var crc uint64
	for _, p := range s.publishing {
		size += p.Size
		crc = backend.CombineCRC64(crc, p.CRC64, p.Size)
	}
	return len(s.publishing) > 0 && (info.Size != size || (info.HasCRC64 && info.CRC64 != crc))
}

// review replaces a failure event with ResultFound if the transfer's own published file caused the failure. It returns
// other events unchanged. s may be nil.
func (s *resultSearch) review(ctx context.Context, ev transfer.Event) transfer.Event {
	failed, _ := ev.(transfer.StoreFailed)
	if s == nil || (!failed.Exists && !failed.UploadLost) {
		return ev
	}
	info, err := s.store.Stat(ctx, s.at)
	if err != nil || !s.tokens.Contain(info.Token) || s.differs(&info) {
		return ev
	}
	return transfer.ResultFound{Size: info.Size, ETag: info.ETag, Token: info.Token, CRC64: info.CRC64, HasCRC64: info.HasCRC64}
}

// withoutParts restarts an unrecorded multipart upload that already has parts, because it is unknown which source
// version they came from. Parts that can never be listed are harmless.
func withoutParts(
	ctx context.Context, store backend.PartWriter, up backend.Upload, at backend.Location, opts backend.BeginOptions,
) (backend.Upload, error) {
	found, err := store.ListParts(ctx, up)
	if errors.Is(err, backend.ErrNotPermitted) || errors.Is(err, storage.ErrUnsupported) {
		return up, nil
	}
	if err != nil || len(found) == 0 {
		return up, err
	}
	if err := store.Abort(ctx, up); err != nil {
		return up, err
	}
	opts.Retry = false
	return store.Begin(ctx, at, opts)
}
