package protocol

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"godwit/internal/network/answers"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/remote"
)

// Probe finds out which protocol the server of an upload speaks, by one request
// without content: what OPTIONS says of tus
// (https://tus.io/protocols/resumable-upload) and of resumable uploads
// (draft-ietf-httpbis-resumable-upload, section 4.1.4). A server that says
// nothing of either, or answers with a refusal, gets everything in one request;
// one that does not answer, or only cannot do so now, is a Failure.
func (c *Client) Probe(ctx context.Context, d *upload.Upload) (upload.Choice, *upload.Failure) {
	switch d.Method {
	case http.MethodPost:
		return upload.Choice{Protocol: remote.ProtocolPost, Reason: "the method is POST"}, nil
	case http.MethodPut, "":
	default:
		return upload.Choice{Protocol: remote.ProtocolPut, Reason: "the method is " + d.Method}, nil
	}
	server, f := c.options(ctx, d)
	if f != nil {
		return upload.Choice{}, f
	}
	if tus := tusServerOf(server.header); slices.Contains(tus.versions, tusVersion) && tus.has("creation") {
		return upload.Choice{Protocol: remote.ProtocolTus, Reason: "the server offers tus " + tusVersion + " with creation"}, nil
	}
	return server.resumes(d), nil
}

// options is what a server answers to OPTIONS.
type options struct {
	url *url.URL
	// header is empty where refused says why there is none of use.
	header  http.Header
	refused string
}

func (c *Client) options(ctx context.Context, d *upload.Upload) (options, *upload.Failure) {
	r, f := c.sender.Deliver(ctx, d, upload.Message{Method: http.MethodOptions, URL: d.URL, Header: ietfHeader()})
	switch {
	case f != nil && answeredOtherwise(f.Err.Code):
		return options{refused: "OPTIONS was answered with something else than what it asks for"}, nil
	case f != nil:
		return options{}, f
	case r.OK():
		return options{url: r.URL, header: r.Header}, nil
	case r.Status != http.StatusInternalServerError && answers.Temporary(r.Status):
		// It may speak a protocol that resumes once it is there again.
		return options{}, r.Refused()
	}
	return options{refused: fmt.Sprintf("OPTIONS answered %d", r.Status)}, nil
}

// answeredOtherwise tells that there was an answer, which is no use: to a request
// that few servers are made for that says nothing of others.
func answeredOtherwise(code errcode.Code) bool {
	switch code {
	case errcode.RedirectMany, errcode.RedirectBad, errcode.RedirectScheme, errcode.RedirectBody,
		errcode.Downgrade, errcode.Protocol:
		return true
	}
	return false
}

// oneRequest chooses to send everything in one request.
func oneRequest(method, why string) upload.Choice {
	if method == "" {
		method = http.MethodPut
	}
	protocol := remote.ProtocolPost
	if remote.Idempotent(method) {
		protocol = remote.ProtocolPut
	}
	return upload.Choice{Protocol: protocol, Reason: fmt.Sprintf("%s: the content is sent in one %s request", why, method)}
}

// resumes tells whether resumable uploads are offered for the content.
func (o *options) resumes(d *upload.Upload) upload.Choice {
	limit, ok := limitOf(o.header)
	switch {
	case o.refused != "":
		return oneRequest(d.Method, o.refused)
	case !ok:
		return oneRequest(d.Method, "OPTIONS offers no protocol that resumes")
	case d.Size < limit.minSize:
		return oneRequest(d.Method, fmt.Sprintf("the server resumes uploads of at least %d bytes", limit.minSize))
	}
	return upload.Choice{Protocol: remote.ProtocolIETF, Reason: "the server offers resumable uploads with an Upload-Limit"}
}
