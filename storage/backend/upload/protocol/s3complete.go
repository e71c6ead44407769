package protocol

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
	"godwit/transfer/remote"
)

// completion is the body of CompleteMultipartUpload.
type completion struct {
	XMLName xml.Name         `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CompleteMultipartUpload"`
	Parts   []completionPart `xml:"Part"`
}

type completionPart struct {
	PartNumber int
	ETag       string
}

// complete makes the object of the parts. Sent tells that some of them were sent
// in this try.
func (p presigned) complete(ctx context.Context, c *Client, d *upload.Upload, parts []remote.SessionPart, sent bool) (*upload.Answer, *upload.Failure) {
	var list completion
	for _, part := range parts {
		list.Parts = append(list.Parts, completionPart{part.Number, `"` + strings.Trim(part.Ref, `"`) + `"`})
	}
	body, err := xml.Marshal(list)
	if err != nil {
		return nil, &upload.Failure{Err: errcode.Errorf(errcode.Internal, "the list of parts cannot be written")}
	}
	r, f := c.sender.Deliver(ctx, d, upload.Message{
		Method: http.MethodPost, URL: d.Outgoing.Presigned.CompleteURL, Named: true, Keyless: true,
		Size: int64(len(body)), ContentType: "application/xml",
		Body: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil },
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
		// The service answers 200 before it knows.
		e := errcode.Errorf(errcode.Reset, "the server's response was cut off")
		return nil, &upload.Failure{Err: upload.SendError(e, r.URL), Unknown: true, Sent: true, Answer: r.Answer()}
	case root == "" && d.Outgoing.Presigned.ObjectURL != "":
		// Whoever says so is not the service.
		f = r.Failed(errcode.UploadProtocol, "the response to the completion of the upload is not an S3 response")
		if _, f = p.object(ctx, c, d, parts, f); f != nil {
			return nil, f
		}
	}
	return r.Answer(), nil
}

// s3Result is the name of the element that a body of S3 is, and the code of an
// error. Both are "" for anything else.
func s3Result(body []byte) (root, code string) {
	var e struct {
		XMLName xml.Name
		Code    string
	}
	if xml.Unmarshal(body, &e) != nil {
		return "", ""
	}
	// Only a known form is repeated in messages.
	if strings.Trim(e.Code, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz") != "" || len(e.Code) > 64 {
		e.Code = ""
	}
	return e.XMLName.Local, e.Code
}

// failedLate is the failure of an answer 200 whose body is an error.
func failedLate(r *upload.Reply, code string) *upload.Failure {
	f := &upload.Failure{Sent: true, Answer: r.Answer(), Err: upload.SendError(&errcode.Error{
		Code: errcode.Status, Status: r.Status, Message: "the server could not complete the upload: " + code,
	}, r.URL)}
	switch code {
	case "InternalError", "SlowDown", "ServiceUnavailable", "OperationAborted", "RequestTimeout", "":
		f.Err.Code, f.Unknown = errcode.StatusRetry, true
	}
	return f
}

// forgotten decides what it means that the server does not know the upload: an
// earlier try may have completed it. Sent tells that this one has sent parts.
func (p presigned) forgotten(ctx context.Context, c *Client, d *upload.Upload, parts []remote.SessionPart, sent bool, r *upload.Reply) (*upload.Answer, *upload.Failure) {
	e := &errcode.Error{Code: errcode.Status, Status: http.StatusNotFound, Message: "the server does not know the multipart upload"}
	gone := &upload.Failure{Err: upload.SendError(e, r.URL), Sent: true, Answer: r.Answer()}
	switch {
	case d.Outgoing.Presigned.ObjectURL != "":
		return p.object(ctx, c, d, parts, gone)
	case !sent:
		e.Code, gone.Unknown = errcode.MaybeDuplicate, true
		e.Message = "the server does not know the multipart upload any more, so it may or may not have been completed"
	}
	return nil, gone
}

// object looks whether the object is there that the parts make, and fails as is
// said otherwise.
func (presigned) object(ctx context.Context, c *Client, d *upload.Upload, parts []remote.SessionPart, otherwise *upload.Failure) (*upload.Answer, *upload.Failure) {
	object, f := c.sender.Deliver(ctx, d, upload.Message{Method: http.MethodHead, URL: d.Outgoing.Presigned.ObjectURL, Named: true})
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

// madeOf tells whether an object's ETag may be that of these parts: where all are
// of the usual form, it is the MD5 of theirs, and their number. An MD5 alone is
// that of an object which was sent in one request.
func madeOf(etag string, parts []remote.SessionPart) bool {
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
