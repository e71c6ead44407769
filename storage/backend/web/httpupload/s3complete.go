package httpupload

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/hex"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"strings"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
)

// partList is the body of CompleteMultipartUpload.
type partList struct {
	XMLName xml.Name     `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CompleteMultipartUpload"`
	Parts   []listedPart `xml:"Part"`
}

type listedPart struct {
	PartNumber int
	ETag       string
}

// complete assembles the object from the parts. sent reports whether some parts were sent in this
// attempt.
func (p presigned) complete(ctx context.Context, c *Client, d *upload.Upload, parts []outgoing.SessionPart, sent bool) (*upload.Answer, *upload.Failure) {
	var list partList
	for _, part := range parts {
		list.Parts = append(list.Parts, listedPart{part.Number, `"` + strings.Trim(part.Ref, `"`) + `"`})
	}
	body, err := xml.Marshal(list)
	if err != nil {
		return nil, &upload.Failure{Err: errcode.Errorf(errcode.Internal, "failed to encode the part list")}
	}
	r, f := c.sender.Deliver(ctx, d, Message{
		Method:           http.MethodPost,
		URL:              d.Outgoing.Presigned.CompleteURL,
		URLFromUser:      true,
		NoIdempotencyKey: true,
		Size:             int64(len(body)),
		ContentType:      "application/xml",
		Body:             func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil },
	})
	if f != nil {
		return nil, f
	}
	root, code := s3Result(r.Body)
	switch {
	case r.Status == http.StatusNotFound || code == "NoSuchUpload":
		return p.forgotten(ctx, c, d, parts, sent, r)
	case !r.OK():
		return nil, refusedByS3(r)
	case root == "Error":
		return nil, failedLate(r, code)
	case r.Broken:
		// The outcome is unknown, because S3 sends status 200 before it knows the result and reports that only in the
		// body.
		e := errcode.Errorf(errcode.Reset, "server response was truncated")
		return nil, &upload.Failure{Err: upload.SendError(e, r.URL), Unknown: true, Sent: true, Answer: r.Answer()}
	case root == "" && d.Outgoing.Presigned.ObjectURL != "":
		// The response does not look like it came from S3, so check that the object exists.
		f = r.Failed(errcode.UploadProtocol, "invalid S3 response to the complete upload request")
		if _, f = p.object(ctx, c, d, parts, f); f != nil {
			return nil, f
		}
	}
	return r.Answer(), nil
}

// s3Result returns the name of the root element of an S3 response body, and the code if the body is
// an error. Both are "" for any other body.
func s3Result(body []byte) (root, code string) {
	var e struct {
		XMLName xml.Name
		Code    string
	}
	if xml.Unmarshal(body, &e) != nil {
		return "", ""
	}
	// Drop a code with an unexpected format, because codes are included in error messages.
	if strings.Trim(e.Code, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz") != "" || len(e.Code) > 64 {
		e.Code = ""
	}
	return e.XMLName.Local, e.Code
}

// failedLate returns the failure for a 200 response whose body is an error.
func failedLate(r *Reply, code string) *upload.Failure {
	f := &upload.Failure{
		Sent:   true,
		Answer: r.Answer(),
		Err: upload.SendError(&errcode.Error{
			Code:    errcode.Status,
			Status:  r.Status,
			Message: "server failed to complete the upload: " + code,
		}, r.URL),
	}
	switch code {
	case "InternalError", "SlowDown", "ServiceUnavailable", "OperationAborted", "RequestTimeout", "":
		f.Err.Code = errcode.StatusRetry
		f.Unknown = true
	}
	return f
}

// forgotten handles a response saying that the multipart upload does not exist, which may mean that an earlier attempt
// has already completed it. sent is true if this attempt uploaded any parts, which rules that out.
func (p presigned) forgotten(ctx context.Context, c *Client, d *upload.Upload, parts []outgoing.SessionPart, sent bool, r *Reply) (*upload.Answer, *upload.Failure) {
	e := &errcode.Error{
		Code:    errcode.Status,
		Status:  http.StatusNotFound,
		Message: "multipart upload not found on the server",
	}
	gone := &upload.Failure{Err: upload.SendError(e, r.URL), Sent: true, Answer: r.Answer()}
	switch {
	case d.Outgoing.Presigned.ObjectURL != "":
		return p.object(ctx, c, d, parts, gone)
	case !sent:
		e.Code = errcode.MaybeDuplicate
		gone.Unknown = true
		e.Message = "multipart upload no longer exists on the server and may or may not have completed"
	}
	return nil, gone
}

// object checks whether the upload has completed, by looking for an object with the expected size and ETag. If there is
// none, it returns the failure given as otherwise.
func (presigned) object(ctx context.Context, c *Client, d *upload.Upload, parts []outgoing.SessionPart, otherwise *upload.Failure) (*upload.Answer, *upload.Failure) {
	object, f := c.sender.Deliver(ctx, d, Message{
		Method:      http.MethodHead,
		URL:         d.Outgoing.Presigned.ObjectURL,
		URLFromUser: true,
	})
	switch {
	case f != nil:
		return nil, f
	case object.Status >= http.StatusInternalServerError, object.Status == http.StatusTooManyRequests:
		return nil, object.Refused()
	}
	if n, ok := lengthOf(object); !ok || n != d.Size || !madeOf(object.Header.Get("Etag"), parts) {
		return nil, otherwise
	}
	return object.Answer(), nil
}

// madeOf reports whether an object's ETag is consistent with the object having been assembled from these parts. If all
// ETags have the usual form, the object's ETag is the MD5 of the parts' MD5s, followed by the number of parts. A plain
// MD5 indicates an object that was uploaded in a single request.
func madeOf(etag string, parts []outgoing.SessionPart) bool {
	sum, _, _ := strings.Cut(strings.Trim(etag, `"`), "-")
	if _, ok := md5Of(sum); !ok {
		return true
	}
	all := md5.New()
	for _, part := range parts {
		one, ok := md5Of(strings.Trim(part.Ref, `"`))
		if !ok {
			return true
		}
		all.Write(one) //nolint:errcheck // a hash never fails
	}
	return strings.EqualFold(strings.Trim(etag, `"`), fmt.Sprintf("%x-%d", all.Sum(nil), len(parts)))
}

func md5Of(s string) ([]byte, bool) {
	sum, err := hex.DecodeString(s)
	return sum, err == nil && len(sum) == md5.Size
}
