package httpupload

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// Probe detects the server's upload protocol with one OPTIONS request without content. It looks for
// tus (https://tus.io/protocols/resumable-upload) and for resumable uploads
// (draft-ietf-httpbis-resumable-upload, section 4.1.4). A server that announces neither, or refuses
// OPTIONS, gets the whole content in one request. Probe returns a Failure if the server does not
// respond or is temporarily unavailable.
func (c *Client) Probe(ctx context.Context, d *upload.Upload) (upload.Choice, *upload.Failure) {
	switch d.Method {
	case http.MethodPost:
		return upload.Choice{Protocol: outgoing.ProtocolPost, Reason: "request method is POST"}, nil
	case http.MethodPut, "":
	default:
		return upload.Choice{Protocol: outgoing.ProtocolPut, Reason: "request method is " + d.Method}, nil
	}
	if c.acceptsPut(d) {
		return oneRequest(d.Method, "folder accepted another small file"), nil
	}
	server, f := c.options(ctx, d)
	if f != nil {
		return upload.Choice{}, f
	}
	if tus := tusServerOf(server.header); slices.Contains(tus.versions, tusVersion) && tus.has("creation") {
		return upload.Choice{
			Protocol: outgoing.ProtocolTus,
			Reason:   "server supports tus " + tusVersion + " with the creation extension",
		}, nil
	}
	return server.resumes(d), nil
}

// options is a server's response to OPTIONS.
type options struct {
	url *url.URL
	// header is empty if there was no usable response, in which case refused holds the reason.
	header  http.Header
	refused string
}

func (c *Client) options(ctx context.Context, d *upload.Upload) (options, *upload.Failure) {
	r, f := c.sender.Deliver(ctx, d, Message{Method: http.MethodOptions, URL: d.URL, Header: ietfHeader()})
	switch {
	case f != nil && answeredOtherwise(f.Err.Code):
		return options{refused: "invalid response to OPTIONS"}, nil
	case f != nil:
		return options{}, f
	case r.OK():
		return options{url: r.URL, header: r.Header}, nil
	case r.Status != http.StatusInternalServerError && network.IsTemporaryStatus(r.Status):
		// Fail instead of falling back to a single request, because the server may support a
		// resumable protocol once it is available again.
		return options{}, r.Refused()
	}
	return options{refused: fmt.Sprintf("server responded to OPTIONS with %d", r.Status)}, nil
}

// answeredOtherwise reports whether code indicates an unusable redirect or a malformed response. Few servers handle
// OPTIONS properly, so such a response implies nothing about other requests.
func answeredOtherwise(code errcode.Code) bool {
	switch code {
	case errcode.RedirectMany, errcode.RedirectBad, errcode.RedirectScheme, errcode.RedirectBody,
		errcode.Downgrade, errcode.Protocol:
		return true
	}
	return false
}

// oneRequest returns a Choice that uploads the whole content in one request.
func oneRequest(method, why string) upload.Choice {
	method = cmp.Or(method, http.MethodPut)
	protocol := outgoing.ProtocolPost
	if outgoing.Idempotent(method) {
		protocol = outgoing.ProtocolPut
	}
	return upload.Choice{
		Protocol: protocol,
		Reason:   fmt.Sprintf("%s: uploading in a single %s request", why, method),
	}
}

// resumes selects the IETF resumable upload protocol if the server supports it for this upload, and a single-request
// upload otherwise.
func (o *options) resumes(d *upload.Upload) upload.Choice {
	limit, ok := limitOf(o.header)
	switch {
	case o.refused != "":
		return oneRequest(d.Method, o.refused)
	case !ok:
		return oneRequest(d.Method, "OPTIONS response lists no resumable protocol")
	case d.Size < limit.minSize:
		return oneRequest(d.Method, fmt.Sprintf("server resumes only uploads of at least %d bytes", limit.minSize))
	}
	return upload.Choice{
		Protocol: outgoing.ProtocolIETF,
		Reason:   "server advertises resumable uploads with Upload-Limit",
	}
}
