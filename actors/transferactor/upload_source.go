package transferactor

import (
	"cmp"
	"context"
	"io"
	"net/http" //nolint:depguard // only for constants; no request is made here

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/send"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file implements the effects that read the source of a server-to-server copy.

// sourceRequest returns a request for the whole source, with only the source's headers and network
// settings.
func (t *transferActor) sourceRequest() backend.Request {
	spec := &t.state.Spec
	return backend.Request{
		URL:               spec.Source.URL(),
		Method:            http.MethodGet,
		Headers:           spec.Source.Headers,
		Network:           spec.Source.Network,
		Length:            content.UnknownSize,
		Size:              content.UnknownSize,
		Unprotected:       spec.SHA256 != "",
		Growing:           spec.MayGrow(spec.Source.Place),
		HasChecksum:       spec.HasChecksum(),
		AcceptUnconfirmed: true,
		KeptEncoding:      spec.KeptEncoding(),
		KnownSize:         spec.KnownSize(),
	}
}

// openSource opens the source and saves the response, so that the first reader of the content can reuse it.
func (t *transferActor) openSource(ctx actor.Context, e transfer.Open) {
	run := t.run
	source := t.cfg.Stores.Source(&t.state.Spec)
	spool := t.cfg.Spool.URLFor(&t.state)
	req := t.sourceRequest()
	page := t.pageCheck(e.URL)
	req.Whole = e.Whole
	check := t.writeCheck()
	if spec := t.state.Spec; spec.Replaces() && spec.Destination.Scheme().ServesFiles() {
		page.upload = &spec
	}
	page.spec.Destination.Place = place.Of(t.state.SendURL())
	page.spec.IfExists = request.IfExistsFail // the destination is not in a store
	t.runWork(ctx, func(c context.Context) transfer.Event {
		resp, err := check.open(c, run, source, req)
		if ev := check.failed(); ev != nil {
			return ev
		}
		if err != nil {
			return transfer.OpenFailed{Err: send.SourceError(err)}
		}
		ev := page.judge(c, resp, transfer.Opened{
			Response:  resp.Redacted,
			Validator: resp.Validator,
			Size:      resp.Size,
			Ranges:    resp.Ranges,
			Checksum:  resp.Checksum,
			Spool:     spool,
			OpenOnce:  resp.OpenOnce,
			Metadata:  resp.Metadata(),
		})
		if !run.Keep(resp) {
			return nil
		}
		return ev
	})
}

// spoolSource copies the response body saved by openSource to a temporary spool file.
func (t *transferActor) spoolSource(ctx actor.Context) {
	run := t.run
	spooled := t.cfg.Spool.CopyOf(&t.state)
	received := t.received()
	t.runWork(ctx, func(c context.Context) transfer.Event {
		resp := run.Take()
		if resp == nil {
			return nil // the run was stopped
		}
		defer func() { _ = resp.Body.Close() }()
		if spooled == nil {
			return transfer.StoreFailed{Err: errcode.Errorf(errcode.StoreInvalid, "no storage is configured for the spool folder on this node")}
		}
		pin, err := spooled.Write(c, &spoolReader{body: resp.Body, run: run, received: received})
		run.RemoveInFlight(run.InFlight())
		switch {
		case err == nil:
			return transfer.SourceSpooled{Pin: pin, ReportedSize: resp.ReportedSize, Warning: resp.Warning}
		case run.Finishing():
			return nil
		case storage.KindOf(err) != "":
			return transfer.StoreFailed{Err: backend.StoreError(err)}
		case backend.AsError(err).Code.Class() == errcode.Restart:
			return transfer.BodyLost{Err: send.SourceError(err)}
		}
		return transfer.OpenFailed{Err: send.SourceError(err)}
	})
}

// spoolReader counts and limits the bytes that are spooled.
type spoolReader struct {
	body     io.Reader
	run      *fetch.Run
	received func(n int64)
}

func (r *spoolReader) Read(p []byte) (int, error) {
	if r.run.Finishing() { // the next owner starts over from the first byte
		return 0, errcode.Errorf(errcode.ShuttingDown, "transfer is being handed off to another node")
	}
	r.run.AwaitSource(1)
	n, err := r.body.Read(p[:r.run.ChunkSize(len(p))])
	r.run.AwaitSource(-1)
	r.received(int64(n))
	return n, cmp.Or(err, r.run.Sent(n))
}

// counter returns a function that counts the transfer's bytes using the given [Meter] method.
func (t *transferActor) counter(meter func(namespace, host string, n int64)) func(n int64) {
	host := t.state.Server().Host()
	kind := t.state.Spec.Kind()
	return func(n int64) {
		meter(t.namespace(), host, n)
		t.cfg.Transferred(t.namespace(), kind, n)
	}
}

// received returns a function that counts bytes from the source.
func (t *transferActor) received() func(n int64) {
	host := t.state.Spec.Source.Host()
	return func(n int64) { t.cfg.Meter.Received(t.namespace(), host, n) }
}

// copySource returns the content for a server-to-server copy: the file on the source server if it is resumable, or the
// spooled copy otherwise.
func (t *transferActor) copySource(run *fetch.Run) send.Source {
	s := &t.state
	if !s.Gen.Resumable {
		return &send.Pinned{
			Store: t.cfg.Stores.Of(&s.Spec, s.Spool),
			URL:   s.Spool,
			Pin:   s.Gen.SpoolPin,
			What:  "the spooled source",
		}
	}
	req := t.sourceRequest()
	req.Size = s.Spec.ContentSize()
	req.Validator = s.Gen.Validator
	return &send.ServerFile{Backend: t.cfg.Stores.Source(&s.Spec), Request: req, Run: run, Received: t.received()}
}
