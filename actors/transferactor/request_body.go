package transferactor

import (
	"context"
	"io"

	"godwit/actors/internal/copying/send"
	"godwit/storage/backend"
	"godwit/transfer"
)

// storedBody is a request body that is read from a store.
type storedBody struct{ *send.Pinned }

// storedBody returns the transfer's stored request body, or the zero value if there is none.
func (t *transferActor) storedBody() storedBody {
	source := t.state.Spec.BodySource.URL()
	if source == "" {
		return storedBody{}
	}
	return storedBody{&send.Pinned{
		Store: t.cfg.Stores.Of(&t.state.Spec, source),
		URL:   source,
		Pin:   t.state.Spec.BodyPin,
		What:  "the request body",
	}}
}

// sendWith adds the body to a request.
func (b storedBody) sendWith(ctx context.Context, req *backend.Request) {
	if b.Pinned == nil {
		return
	}
	req.BodySize = b.Pin.Size
	req.OpenBody = func() (io.ReadCloser, error) { return b.OpenRange(ctx, 0, b.Pin.Size) }
}

// failed returns the event for a failed request. If the stored request body has changed, the event prevents a retry.
func (b storedBody) failed(err error) transfer.Event {
	if b.Pinned != nil && b.Lost() != nil {
		return transfer.BodyLost{Err: b.Lost()}
	}
	return transfer.OpenFailed{Err: backend.AsError(err)}
}
