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

// A download may have written more to its destination than its record shows. This happens if the state store was rolled
// back, or if a server applied a crashed node's last write after a delay.

// resultSearch looks for a destination file that a download completed but that its record does not show as complete.
type resultSearch struct {
	store  backend.PartWriter
	at     backend.Location
	tokens transfer.Tokens
	// publishing holds the parts from which the final file is being assembled, or nil if the download has not reached
	// that stage.
	publishing []parts.Part
}

// resultSearch returns a search for an unrecorded result, or nil unless the transfer is a download that another process
// may have run before. Moves do not need it, because they compare an existing destination with the source.
func (t *transferActor) resultSearch() *resultSearch {
	mayHaveRun := t.stored.epoch > 1 || t.cfg.MayRollBack
	if !mayHaveRun || t.uploads() || t.state.Spec.RemoveSource {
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

// differs reports whether the existing destination file cannot be this download's result, because its size or checksum
// does not match the downloaded parts.
func (s *resultSearch) differs(info *backend.Info) bool {
	var size int64
	var crc uint64
	for _, p := range s.publishing {
		size += p.Size
		crc = backend.CombineCRC64(crc, p.CRC64, p.Size)
	}
	otherSum := info.HasCRC64 && info.CRC64 != crc
	otherContent := info.Size != size || otherSum
	return len(s.publishing) > 0 && otherContent
}

// review replaces a failure event with ResultFound if the failure occurred because this transfer had already written
// the destination file. It returns other events unchanged. s may be nil.
func (s *resultSearch) review(ctx context.Context, ev transfer.Event) transfer.Event {
	failed, _ := ev.(transfer.StoreFailed)
	mayBePublished := failed.Exists || failed.UploadLost
	if s == nil || !mayBePublished {
		return ev
	}
	info, err := s.store.Stat(ctx, s.at)
	if err != nil || !s.tokens.Contain(info.Token) || s.differs(&info) {
		return ev
	}
	return transfer.ResultFound{Size: info.Size, ETag: info.ETag, Token: info.Token, CRC64: info.CRC64, HasCRC64: info.HasCRC64}
}

// withoutParts aborts and restarts a multipart upload if it contains parts that were never recorded, because they may
// come from a different version of the source. If the store does not allow listing parts, any such parts are harmless
// and the upload is kept.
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
