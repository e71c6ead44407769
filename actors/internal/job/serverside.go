package job

import (
	"context"
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/fetch"
	"godwit/actors/record"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Effects of a download whose content is copied by the destination's server.

// serverCopy has the data for the requests of a server-side copy.
type serverCopy struct {
	backend.Copier
	from backend.CopySource
}

// serverCopy returns the data for a server-side copy. Its Copier is nil if the destination's
// backend is not a Copier.
func (t *job) serverCopy() serverCopy {
	spec := &t.state.Spec
	b, _ := t.cfg.Stores.Destination(spec) // without a backend nothing is copied
	c := serverCopy{from: backend.CopySource{URL: spec.Source.URL(), ETag: strings.Trim(t.state.Gen.Validator.ETag, `"`)}}
	c.Copier, _ = b.(backend.Copier)
	return c
}

// check returns an error if the server cannot be asked for the copy.
func (c serverCopy) check() error {
	if c.Copier == nil || c.from.ETag == "" {
		return &storage.Error{Op: "copy", Name: place.NameInStore(c.from.URL), Kind: storage.ErrUnsupported}
	}
	return nil
}

// describeSource is like open, for content that the server is to copy. It returns false if the
// server cannot copy it.
func (t *job) describeSource(ctx actor.Context, e transfer.Open) bool {
	if !t.state.WantsServerSide() || t.serverCopy().Copier == nil && !t.state.Gen.ServerSide {
		return false
	}
	run, source, req := t.run, t.cfg.Stores.Source(&t.state.Spec), RequestFor(&t.state, e.URL, 0, 0)
	t.runWork(ctx, func(c context.Context) transfer.Event {
		resp, err := run.Open(c, source, req)
		if err != nil {
			return transfer.OpenFailed{Err: record.AsError(err)}
		}
		if !run.Keep(resp) { // it is the whole content of an empty object, which is downloaded
			return nil
		}
		return transfer.Opened{
			Response: resp.Shown, Validator: resp.Validator, Metadata: resp.Metadata(),
			Size: resp.Size, Offset: e.Offset, Ranges: true, ServerSide: true,
		}
	})
	return true
}

// copyParts has the server copy the missing parts.
func (t *job) copyParts(ctx actor.Context) {
	run, reporter, server := t.run, t.Reporter(ctx), t.serverCopy()
	gen, connections := t.state.Gen, t.state.MaxConnections()
	gen.Ledger = gen.Ledger.Clone()
	report := func(ev transfer.Event) { reporter(&eventReported{run: run, event: ev}) }
	copyPart := func(c context.Context, part backend.Part) (string, error) {
		if err := server.check(); err != nil {
			return "", err
		}
		return server.CopyPart(c, server.from, backend.Upload(gen.Upload), part)
	}
	t.runWork(ctx, func(context.Context) transfer.Event {
		if err := fetch.CopyParts(run, gen, connections, copyPart, report); err != nil {
			return copyFailed(err)
		}
		return nil
	})
}

// copyFile has the server copy and publish the content with one request.
func (t *job) copyFile(ctx actor.Context, opts backend.CompleteOptions) {
	server, source, store := t.serverCopy(), t.cfg.Stores.Source(&t.state.Spec), t.store()
	at, req := backend.At(t.state.Spec.Destination.URL()), RequestFor(&t.state, t.state.Spec.Source.URL(), 0, 0)
	req.Validator = t.state.Gen.Validator
	// After a failure or a takeover, an earlier attempt may already have made the copy, and the
	// source may be gone.
	repeated := opts.Check
	t.runWork(ctx, func(c context.Context) transfer.Event {
		if repeated {
			if info, err := store.Put(c, at, nil, opts); err == nil {
				return published(info, opts)
			}
			resp, err := source.Open(c, req)
			if err != nil {
				return transfer.CopyFailed{StoreFailed: transfer.StoreFailed{Err: record.AsError(err)}}
			}
			_ = resp.Body.Close() // it has no bytes
			opts.Metadata = resp.Metadata()
		}
		if err := server.check(); err != nil {
			return copyFailed(err)
		}
		info, err := server.CopyFile(c, server.from, at, opts)
		if err != nil {
			// A failed precondition may concern the source instead of the destination. In that
			// case, a regular download will detect that the source has changed.
			failed := copyFailed(err)
			failed.Exists = failed.Exists && !opts.Replace
			return failed
		}
		return published(info, opts)
	})
}

func copyFailed(err error) transfer.CopyFailed {
	failed := storeFailed(err)
	if storage.KindOf(err) == storage.ErrMismatch {
		failed.Err = errcode.Errorf(errcode.SourceChanged, "the source has changed since the copy began")
	}
	return transfer.CopyFailed{StoreFailed: failed}
}

// published returns the event for a published object.
func published(info backend.Info, opts backend.CompleteOptions) transfer.Published {
	if opts.NoCRC64 {
		return transfer.Published{CRC64: info.CRC64, NoCRC64: !info.HasCRC64, ETag: info.ETag}
	}
	return transfer.Published{CRC64: opts.CRC64, ETag: info.ETag}
}
