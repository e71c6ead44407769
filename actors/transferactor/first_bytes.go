package transferactor

import (
	"context"
	"log/slog"

	"godwit/actors/internal/copying/fetch"
	"godwit/storage/backend"
	"godwit/storage/hedge"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// firstBytes is a prefix of the content that another program already downloaded.
type firstBytes struct {
	*fetch.Prefixed
	log *slog.Logger
}

// firstBytes sets up t.io.source, the source for subsequent requests. If the transfer continues a partial download made
// by another program, the source serves the bytes that already exist from that file, and the result describes them.
// Otherwise the result is zero.
func (t *transferActor) firstBytes() firstBytes {
	spec := &t.state.Spec
	run := t.run
	most := t.state.MaxConnections()
	t.io.hedged = &hedge.Source{Opener: t.cfg.Stores.Source(spec), HasRoom: func(n int) bool { return run.HasRoom(n, most) }}
	t.io.source = t.io.hedged
	if spec.Piped() {
		t.io.source = backend.OpenFunc(t.cfg.Spool.OpenPipe)
	}
	if !t.state.UsesFirstBytes() {
		return firstBytes{}
	}
	store := t.cfg.Stores.Of(spec, spec.ContinueFrom.URL())
	if store == nil {
		return firstBytes{}
	}
	p := &fetch.Prefixed{
		Source:      t.io.source,
		Store:       store,
		URL:         spec.ContinueFrom.URL(),
		HasChecksum: spec.HasChecksum(),
		Owned:       spec.ContinuesDestination(),
	}
	t.io.source = p
	return firstBytes{Prefixed: p, log: t.cfg.Logger.With(slog.String("transfer", t.ID))}
}

// confirm checks that the existing partial file is a prefix of the source. It returns a failure event if req must not
// be sent, and nil otherwise.
func (f firstBytes) confirm(ctx context.Context, req *backend.Request) transfer.Event {
	if f.Prefixed == nil {
		return nil
	}
	confirmed, err := f.Confirm(ctx, *req)
	if err != nil {
		failed := backend.AsError(err)
		if !req.Whole || failed.Code.Class() != errcode.Permanent {
			return transfer.OpenFailed{Err: failed}
		}
	}
	switch {
	case confirmed:
		req.Whole = false
	case f.Owned:
		return transfer.StoreFailed{
			Exists: true,
			Err: errcode.Errorf(errcode.DestExists,
				"destination already exists and could not be verified as a partial download of this file"),
		}
	default:
		f.log.InfoContext(ctx, "cannot verify the existing partial file, downloading from the start")
	}
	return nil
}
