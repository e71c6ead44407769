package transferactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// This file implements the effects for a server-side copy.

// copier returns the destination's backend if it supports server-side copies, or nil.
func (t *transferActor) copier() backend.Copier {
	b, _ := t.cfg.Stores.Destination(&t.state.Spec) // on error, there is no server-side copy
	copier, _ := b.(backend.Copier)
	return copier
}

// describeSource is the equivalent of open for a server-side copy. It returns false if the server cannot copy the
// content.
func (t *transferActor) describeSource(ctx actor.Context, e transfer.Open) bool {
	if !t.state.WantsServerSide() || (t.copier() == nil && !t.state.Gen.ServerSide) {
		return false
	}
	run := t.run
	source := t.cfg.Stores.Source(&t.state.Spec)
	req := RequestFor(&t.state, e.URL, 0, 0)
	t.runWork(ctx, func(c context.Context) transfer.Event {
		resp, err := run.Open(c, source, req)
		if err != nil {
			return transfer.OpenFailed{Err: backend.AsError(err)}
		}
		if !run.Keep(resp) { // an empty object is downloaded from this response
			return nil
		}
		return transfer.Opened{
			Response:   resp.Redacted,
			Validator:  resp.Validator,
			Metadata:   resp.Metadata(),
			Size:       resp.Size,
			Offset:     e.Offset,
			Ranges:     true,
			ServerSide: true,
		}
	})
	return true
}

// copyParts makes the server copy the missing parts.
func (t *transferActor) copyParts(ctx actor.Context) {
	run := t.run
	reporter := t.Reporter(ctx)
	server := t.copier()
	from := backend.CopySource{URL: t.state.Spec.Source.URL(), ETag: content.BareTag(t.state.Gen.Validator.ETag)}
	gen := t.state.Gen
	connections := t.state.MaxConnections()
	gen.Ledger = gen.Ledger.Clone()
	report := func(ev transfer.Event) { reporter(&eventReported{run: run, event: ev}) }
	copyPart := func(c context.Context, part backend.Part) (string, error) {
		if server == nil || from.ETag == "" {
			return "", &storage.Error{Op: "copy", Name: place.NameInStore(from.URL), Kind: storage.ErrUnsupported}
		}
		return server.CopyPart(c, from, backend.Upload(gen.Upload), part)
	}
	t.runWork(ctx, func(context.Context) transfer.Event {
		if err := fetch.CopyParts(run, gen, connections, copyPart, report); err != nil {
			return copyFailed(err)
		}
		return nil
	})
}

// copyFile makes the server copy and publish the content in one request.
func (t *transferActor) copyFile(ctx actor.Context, to filecopy.Target) {
	from := t.original()
	inherit := t.inheritance()
	to.NoMetadata = t.state.Spec.NoMetadata
	newer := t.newerCheck()
	t.runWork(ctx, func(c context.Context) transfer.Event {
		c, ev := newer.beforePublishing(c, &to)
		if ev != nil {
			return ev
		}
		if err := inherit(c, &to); err != nil {
			return storeFailed(err)
		}
		info, err := filecopy.OnServer(c, from, to)
		switch {
		case err == nil:
			return published(info, to.CompleteOptions)
		case storage.KindOf(err) == storage.ErrMismatch && hasOtherVersion(c, &to):
			return overtaken()
		}
		// A failed precondition may concern the source instead of the destination. In that
		// case, a regular download will detect that the source has changed.
		failed := copyFailed(err)
		failed.Exists = failed.Exists && !to.Replace
		return failed
	})
}

// hasOtherVersion reports whether the destination is known to differ from the version that the transfer expects to
// replace.
func hasOtherVersion(ctx context.Context, to *filecopy.Target) bool {
	if to.ReplaceETag == "" {
		return false
	}
	there, err := to.Backend.Stat(ctx, to.At)
	replaced := err == nil && there.ETag != to.ReplaceETag
	return errcode.IsMissing(err) || replaced
}

func copyFailed(err error) transfer.CopyFailed {
	failed := storeFailed(err)
	if storage.KindOf(err) == storage.ErrMismatch {
		failed.Err = errcode.Errorf(errcode.SourceChanged, "source changed during the copy")
	}
	return transfer.CopyFailed{StoreFailed: failed}
}

// published returns the event that tells the state machine that the destination file is complete, with its ETag and
// checksum.
func published(info backend.Info, opts backend.CompleteOptions) transfer.Published {
	if opts.NoCRC64 {
		return transfer.Published{CRC64: info.CRC64, NoCRC64: !info.HasCRC64, ETag: info.ETag}
	}
	return transfer.Published{CRC64: opts.CRC64, ETag: info.ETag, Verified: info.Verified}
}
