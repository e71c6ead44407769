package httpupload

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

const (
	// gcsChunk is the default size of one request in bytes. The size of every request but the last
	// is a multiple of gcsUnit.
	gcsChunk = 32 << 20
	gcsUnit  = 256 << 10
	// gcsLife is the lifetime of an upload session.
	gcsLife = 7 * 24 * time.Hour
	// statusCanceled is the status that the service returns for a deleted session.
	statusCanceled = 499
)

// gcs implements Google Cloud Storage resumable uploads. The upload's URL is used to create the session, and is either
// a JSON API URL or a signed XML API URL.
type gcs struct{}

func (gcs) open(ctx context.Context, c *Client, d *upload.Upload) (upload.Opened, *upload.Failure) {
	header := http.Header{
		"X-Goog-Resumable":        {"start"}, // signed URLs include this header in the signature
		"X-Upload-Content-Length": {strconv.FormatInt(d.Size, 10)},
	}
	if kind := mediaType(d); kind != "" {
		header.Set("X-Upload-Content-Type", kind)
	}
	r, f := c.sender.Deliver(ctx, d, Message{
		Method:           http.MethodPost,
		URL:              d.URL,
		Header:           header,
		NoIdempotencyKey: true,
		Body:             d.Body(ctx, 0, 0), // makes the request send Content-Type, which may be signed
	})
	if f != nil {
		return upload.Opened{}, f
	}
	if !r.OK() {
		return upload.Opened{}, r.Refused()
	}
	at, e := resourceURL(d, r.URL, r.Header["Location"], nil)
	if e != nil {
		return upload.Opened{}, &upload.Failure{Err: upload.SendError(e, r.URL), Answer: r.Answer()}
	}
	return upload.Opened{Session: outgoing.Session{URL: at, Expires: time.Now().Add(gcsLife)}}, nil
}

// status asks the server how many bytes it has received. If it has all of them, the request also completes the upload.
func (gcs) status(ctx context.Context, c *Client, d *upload.Upload) (*Reply, *upload.Failure) {
	return c.sender.Deliver(ctx, d, Message{
		Method:  http.MethodPut,
		URL:     d.Session.URL,
		Partial: true,
		Header:  http.Header{"Content-Range": {fmt.Sprintf("bytes */%d", d.Size)}},
	})
}

func (p gcs) find(ctx context.Context, c *Client, d *upload.Upload) (upload.Found, *upload.Failure) {
	r, f := p.status(ctx, c, d)
	if f != nil {
		return upload.Found{}, f
	}
	if f = p.refused(r); f != nil {
		return upload.Found{}, f
	}
	if r.OK() {
		return upload.Found{Offset: d.Size, Answer: r.Answer()}, nil
	}
	n, _ := Received(r.Header)
	return upload.Found{Offset: n}, nil
}

// refused converts an error response to a Failure. It returns nil if the response reports progress or completion.
func (gcs) refused(r *Reply) *upload.Failure {
	switch r.Status {
	case http.StatusPermanentRedirect:
		return nil
	case http.StatusNotFound, http.StatusGone, statusCanceled:
		return r.Forgotten()
	}
	if r.OK() {
		return nil
	}
	return r.Refused()
}

func (p gcs) send(ctx context.Context, c *Client, d *upload.Upload, from int64, progress upload.Progress) (*upload.Answer, *upload.Failure) {
	size := max(chunkSize(d, gcsChunk)/gcsUnit*gcsUnit, gcsUnit)
	for at := from; ; {
		var r *Reply
		var f *upload.Failure
		if at >= d.Size {
			r, f = p.status(ctx, c, d)
		} else {
			r, f = c.chunk(ctx, d, d.Session.URL, at, min(at+size, d.Size))
		}
		if f != nil {
			return nil, f
		}
		if f = p.refused(r); f != nil {
			return nil, f
		}
		if r.OK() {
			if at+size < d.Size {
				return nil, r.Failed(errcode.UploadProtocol, "server completed the upload after only %d of %d bytes", at+size, d.Size)
			}
			return r.Answer(), nil
		}
		has, _ := Received(r.Header)
		if has > at+size {
			return nil, r.Failed(errcode.UploadProtocol, "server has %d bytes, but only %d were sent", has, at+size)
		}
		if f = misplaced(r, at, has, d.Size); f != nil {
			return nil, f
		}
		progress.Confirmed(has, d.Session.Expires)
		at = has
	}
}

func (gcs) discard(ctx context.Context, c *Client, d *upload.Upload, url string) *upload.Failure {
	return c.erase(ctx, d, Message{Method: http.MethodDelete, URL: url})
}

// abandon deletes the upload at url, if that upload is still waiting for content.
func (c *Client) abandon(ctx context.Context, d *upload.Upload, url string, header http.Header, waits func(http.Header) bool) *upload.Failure {
	r, f := c.sender.Deliver(ctx, d, Message{Method: http.MethodHead, URL: url, Header: header, URLFromUser: true})
	switch {
	case f != nil:
		return f
	case !r.OK():
		return unerased(r)
	case !waits(r.Header):
		return nil
	}
	return c.erase(ctx, d, Message{Method: http.MethodDelete, URL: url, Header: header})
}

// erase sends a request to delete a resource, and treats a missing resource as success. If the user has changed the
// upload's URL, the resource may be at the previous origin, in which case the user's headers are not sent.
func (c *Client) erase(ctx context.Context, d *upload.Upload, m Message) *upload.Failure {
	m.URLFromUser = true
	r, f := c.sender.Deliver(ctx, d, m)
	if f != nil {
		return f
	}
	return unerased(r)
}

// unerased returns a Failure unless the response to a delete request shows that the resource is gone or that the server
// does not support deletion.
func unerased(r *Reply) *upload.Failure {
	switch r.Status {
	case http.StatusNotFound, http.StatusGone, http.StatusMethodNotAllowed, http.StatusNotImplemented, statusCanceled:
		return nil
	}
	if r.OK() {
		return nil
	}
	return r.Refused()
}
