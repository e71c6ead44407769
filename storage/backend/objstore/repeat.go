package objstore

import (
	"context"
	"io"
	"net/http"

	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/storage/backend"
)

// RoundTrip is like [network.RoundTrip], but repeats a GET or HEAD request whose response is late. The caller must
// cancel the request's context when it is done with the response.
func RoundTrip(pass *hostgate.Pass, transport http.RoundTripper, r *http.Request) (*http.Response, error) {
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	if !pass.MayRepeat() || !isRead {
		return network.RoundTrip(pass, transport, r)
	}
	ctx, abort := context.WithCancelCause(r.Context())
	race := hostgate.StartRace(r.Context(), pass, hostgate.Repeater[*http.Response]{
		Send:    func(ctx context.Context) (*http.Response, bool) { return sendAgain(transport, r.Clone(ctx)) },
		Discard: discard,
		Abort:   abort,
	})
	resp, err := network.RoundTrip(pass, transport, r.Clone(ctx))
	faster, won := race.Finish(err == nil)
	if !won {
		return resp, err
	}
	if err == nil {
		discard(resp)
	}
	return faster, nil
}

func sendAgain(transport http.RoundTripper, r *http.Request) (_ *http.Response, ok bool) {
	pass, err := hostgate.Enter(r.Context(), hostgate.Request{Subject: r.URL.RequestURI()})
	if err != nil {
		return nil, false
	}
	resp, err := network.RoundTrip(pass, transport, r)
	if err != nil {
		return nil, false
	}
	if resp.StatusCode/100 != 2 && resp.StatusCode != http.StatusNotFound {
		discard(resp)
		return nil, false
	}
	return resp, true
}

func discard(resp *http.Response) { _ = resp.Body.Close() } // the body is not needed

// Response is like [backend.StoredResponse], for a [Stream] that was opened with ctx.
func Response(ctx context.Context, req backend.Request, info backend.Info, stream io.ReadCloser) (*backend.Response, error) {
	r, err := backend.StoredResponse(req, info, stream)
	if _, isStream := stream.(*Stream); err == nil && isStream {
		r.Pass = hostgate.Latest(ctx)
	}
	return r, err
}
