package httpupload

import (
	"net/http"
	"slices"
	"strings"

	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

const (
	blobTypeHeader = "X-Ms-Blob-Type"
	// maxBlob is the maximum number of bytes that Azure accepts in one request.
	maxBlob = 5000 << 20
)

// prepareBlob adds the header that Azure requires for a PUT to a SAS URL. It ignores other uploads.
func prepareBlob(d *upload.Upload, header http.Header) *upload.Failure {
	signed, ok := sasurl.Parse(d.URL)
	if !ok || d.Method != http.MethodPut {
		return nil
	}
	if problem := sasurl.NameProblem(signed.Path); problem != "" {
		return &upload.Failure{Err: errcode.Errorf(errcode.PathInvalid, "%s", problem)}
	}
	if d.Size > maxBlob {
		return &upload.Failure{Err: errcode.Errorf(errcode.UploadTooLarge, "Azure accepts at most 5000 MiB per request; %s", signed.Advice())}
	}
	if !slices.ContainsFunc(d.Headers, func(h place.Header) bool { return strings.EqualFold(h.Name, blobTypeHeader) }) {
		header.Set(blobTypeHeader, "BlockBlob")
	}
	return nil
}

// explainBlob adds Azure's error code and a hint to the error for a rejected upload to a SAS URL.
func explainBlob(d *upload.Upload, reply *Reply, e *errcode.Error) {
	signed, ok := sasurl.Parse(d.URL)
	if !ok || e.Code.Retryable() {
		return
	}
	if _, code := s3Result(reply.Body); code != "" { // Azure and S3 use the same error format
		e.Message += ": " + code
	}
	switch {
	case signed.Path == "":
		e.Message += "; the URL has no blob name: end its path with CONTAINER/ or CONTAINER/NAME, before the query string"
	case reply.Status == http.StatusForbidden:
		e.Message += "; check that the SAS is unmodified, has not expired, covers this name, and has write permission (w)"
	case reply.Status == http.StatusBadRequest, reply.Status == http.StatusRequestEntityTooLarge:
		e.Message += "; " + signed.Advice()
	}
}
