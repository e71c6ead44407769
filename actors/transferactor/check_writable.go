package transferactor

import (
	"context"
	"crypto/sha256"
	"encoding/hex"

	"godwit/actors/internal/copying/fetch"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// writeCheck verifies that the destination is writable before opening a source that its server may deliver only once.
type writeCheck struct {
	// to is the destination. Its Backend is nil if there is nothing to check.
	to filecopy.Target
	// failure is the reason why the destination is not writable, or nil.
	failure error
}

// writeCheck returns the check for one source request, or nil if the source needs none.
func (t *transferActor) writeCheck() *writeCheck {
	spec := &t.state.Spec
	if !t.state.SourceScheme().ReadsUnchecked() && !spec.Source.Scheme().ReadsUnchecked() {
		return nil
	}
	w := &writeCheck{}
	switch {
	case spec.Destination.Scheme().ServesFiles():
		server, err := t.cfg.Stores.Destination(spec)
		if err != nil { // the upload already reported the error
			return w
		}
		w.to = filecopy.Target{Backend: server, At: backend.LocationOf(spec, spec.Destination), InPlace: spec.Outgoing.InPlace}
		w.to.At.Place = place.Of(t.state.SendURL())
	case !spec.BetweenServers() && t.state.Gen.Upload == (transfer.UploadRef{}):
		w.to = t.target()
	}
	sum := sha256.Sum256([]byte(t.ID))
	w.to.Token = hex.EncodeToString(sum[:8])
	w.to.Replace = spec.Replaces()
	return w
}

// open checks that the destination is writable and opens the source. If it returns an error, [writeCheck.failed] tells
// whether the check was the cause.
func (w *writeCheck) open(ctx context.Context, run *fetch.Run, source backend.Opener, req backend.Request) (*backend.Response, error) {
	if w == nil || w.to.Backend == nil {
		return run.Open(ctx, source, req)
	}
	postponed := false
	req.BeforeOpen = func(info backend.Info) *errcode.Error {
		w.to.Size = info.Size
		postponed = w.to.At.Scheme().ServesFiles() // the check may need the source's connection
		if !postponed {
			w.failure = filecopy.CheckWritable(ctx, w.to)
		}
		if postponed || w.failure != nil {
			return errcode.Errorf(errcode.State, "file was not opened")
		}
		return nil
	}
	resp, err := run.Open(ctx, source, req)
	if !postponed {
		return resp, err
	}
	w.failure = filecopy.CheckWritable(ctx, w.to)
	if w.failure != nil {
		return nil, w.failure
	}
	req.BeforeOpen = nil
	return run.Open(ctx, source, req)
}

// failed returns the event to report if the destination turned out not to be writable, and nil otherwise.
func (w *writeCheck) failed() transfer.Event {
	if w == nil || w.failure == nil {
		return nil
	}
	e := backend.AsError(w.failure)
	if w.to.At.Scheme().ServesFiles() && e.Code.Class() == errcode.Transient { // only store errors are retried indefinitely
		return transfer.OpenFailed{Err: e}
	}
	return storeFailed(w.failure)
}
