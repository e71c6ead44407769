package spool

import (
	"context"
	"io"
	"log/slog"

	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/request"
)

// KeepStream stores a stream's content and returns the command that supplies it to the transfer. Each call uses a
// unique name, so that concurrent requests cannot interleave. It returns the same errors as [Spool.Keep].
func (s *Spool) KeepStream(ctx context.Context, spec *request.Spec, r io.Reader) (transfer.Supply, error) {
	store, e := s.store(ctx)
	if e != nil {
		return transfer.Supply{}, e
	}
	url := s.Folder + record.IDOfKey(spec.Source.URL()) + "-" + newName()
	if _, err := s.write(ctx, store, url, record.NewNonce()+record.NewNonce(), r); err != nil {
		return transfer.Supply{}, spoolError(err)
	}
	version, e := pin(ctx, store, url, "")
	if e != nil {
		s.Discard(ctx, url)
		return transfer.Supply{}, e
	}
	return transfer.Supply{Source: url, Pin: version}, nil
}

// Discard removes spooled content that no transfer claimed, even if ctx is done.
func (s *Spool) Discard(ctx context.Context, url string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), s.DropTimeout)
	defer cancel()
	store := s.Stores.For(ctx).At(url)
	if err := store.Remove(ctx, backend.At(url)); err != nil {
		s.Logger.WarnContext(ctx, "failed to remove spooled content", slog.String("name", url), slog.Any("error", err))
	}
}
