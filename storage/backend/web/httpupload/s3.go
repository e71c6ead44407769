package httpupload

import (
	"context"
	"fmt"
	"net/http"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

const (
	// s3Connections is the default number of parts sent at a time. s3InFlight limits their total
	// size in bytes.
	s3Connections = 3
	s3InFlight    = 64 << 20
)

// presigned performs an S3 multipart upload using URLs that were presigned by a third party, both for the parts and for
// completing the upload.
type presigned struct{ sessionless }

// find returns the offset saved in the session. It cannot ask the server, because there is no presigned URL for listing
// the uploaded parts.
func (presigned) find(_ context.Context, _ *Client, d *upload.Upload) (upload.Found, *upload.Failure) {
	return upload.Found{Offset: d.Session.Offset}, nil
}

func (presigned) discard(ctx context.Context, c *Client, d *upload.Upload, url string) *upload.Failure {
	return c.erase(ctx, d, Message{Method: http.MethodDelete, URL: url})
}

func (p presigned) send(ctx context.Context, c *Client, d *upload.Upload, _ int64, progress upload.Progress) (*upload.Answer, *upload.Failure) {
	if e := checkS3Parts(d); e != nil {
		return nil, &upload.Failure{Err: e}
	}
	s := newParts(d, s3Connections, s3InFlight, func(part *outgoing.SessionPart) *upload.Failure { return p.sendPart(ctx, c, d, part) })
	sent := len(s.missing) > 0
	have, f := s.run(ctx, progress.PartSent)
	if f != nil {
		f.Sent = true
		return nil, f
	}
	return p.complete(ctx, c, d, have, sent)
}

// checkS3Parts returns an error if some parts have no URL.
func checkS3Parts(d *upload.Upload) *errcode.Error {
	size := d.Session.PartSize
	if size <= 0 {
		return errcode.Errorf(errcode.Internal, "upload has no part size")
	}
	count := max(1, (d.Size+size-1)/size)
	urls := len(d.Outgoing.Presigned.PartURLs)
	tooFewURLs := urls > 0 && int64(urls) < count
	if tooFewURLs || count > request.MaxPresigned {
		return errcode.Errorf(errcode.Presigned, "upload needs %d parts of %d bytes, but has %d part URLs", count, size, urls)
	}
	return nil
}

// sendPart sends one part and records its ETag. The content type does not apply to a part, so no
// type is sent unless the user sets one.
func (presigned) sendPart(ctx context.Context, c *Client, d *upload.Upload, part *outgoing.SessionPart) *upload.Failure {
	r, f := c.sender.Deliver(ctx, d, Message{
		Method:           http.MethodPut,
		URL:              d.Outgoing.Presigned.PartURL(d.URL, part.Number),
		URLFromUser:      true,
		NoIdempotencyKey: true,
		Size:             part.Size,
		Body:             d.Body(ctx, part.Offset, part.Size),
	})
	if f != nil {
		return f
	}
	if !r.OK() {
		return refusedByS3(r)
	}
	part.Ref = r.Header.Get("Etag")
	if part.Ref == "" {
		return r.Failed(errcode.UploadProtocol, "part upload response has no ETag")
	}
	return nil
}

// refusedByS3 is like Reply.Refused, but also recognizes an error that S3 reports only in the body:
// the content arrived too slowly.
func refusedByS3(r *Reply) *upload.Failure {
	f := r.Refused()
	if _, code := s3Result(r.Body); code == "RequestTimeout" {
		f.Err.Code = errcode.StatusRetry
		f.Err.Message = fmt.Sprintf("%s: %s", f.Err.Message, code)
	}
	return f
}
