package httpupload

import (
	"context"
	"net/http"

	"godwit/internal/network"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// whole is the upload protocol that sends all of the content in a single request, such as a PUT or POST. It cannot
// query the server for progress.
type whole struct{ sessionless }

func (whole) find(context.Context, *Client, *upload.Upload) (upload.Found, *upload.Failure) {
	return upload.Found{}, nil
}

func (whole) send(ctx context.Context, c *Client, d *upload.Upload, _ int64, _ upload.Progress) (*upload.Answer, *upload.Failure) {
	if d.Ending() {
		return nil, upload.Stopping()
	}
	header := http.Header{}
	setDigests(d, header)
	if f := prepareBlob(d, header); f != nil {
		return nil, f
	}
	m := Message{
		Method:      d.Method,
		URL:         d.URL,
		Header:      header,
		Expect:      d.Outgoing.Expect,
		ContentType: d.ContentType,
		Body:        d.Body(ctx, 0, d.Size),
		Size:        d.Size,
		Fresh:       !c.acceptsPut(d),
		Once:        !repeatable(d),
	}
	reply, f := c.sender.Deliver(ctx, d, m)
	if f != nil && !m.Fresh && f.Err.Code == errcode.Reset { // a closed idle connection must not cost a retry
		m.Fresh = true
		first := f
		if reply, f = c.sender.Deliver(ctx, d, m); f != nil {
			f.Sent = f.Sent || first.Sent
			f.Unknown = f.Unknown || first.Unknown
		}
	}
	switch {
	case f != nil:
		return nil, f
	case reply.Accepted():
		c.notePut(d)
		return reply.Located(), nil
	case network.IsRedirect(reply.Status):
		f = reply.Failed(errcode.RedirectBad, "server redirected a non-idempotent request and may have processed it")
		f.Unknown = true
		return nil, f
	}
	f = refusedByS3(reply)
	explainBlob(d, reply, f.Err)
	if _, code := s3Result(reply.Body); code == "SignatureDoesNotMatch" && mediaType(d) != "" {
		f.Err.Message += ": " + code + "; if the URL was signed without a Content-Type, omit the header with -H 'Content-Type:'"
	}
	return nil, f
}

// repeatable reports whether the request may be sent twice.
func repeatable(d *upload.Upload) bool {
	return outgoing.Idempotent(d.Method) || d.Outgoing.IdempotencyKey != "" || d.Outgoing.RepeatUnsafe
}
