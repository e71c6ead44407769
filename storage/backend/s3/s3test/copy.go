package s3test

import (
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/crc64nvme"
)

const headerCopySource = "X-Amz-Copy-Source"

func (f *Fake) copyObject(req *request) (answer, *failure) {
	type result struct {
		XMLName struct{} `xml:"CopyObjectResult"`
		ETag    string
	}
	if failed := f.readCopySource(req); failed != nil {
		return answer{}, failed
	}
	_, failed := f.putObject(req)
	return reply(result{ETag: quote(req.etag)}), failed
}

func (f *Fake) copyPart(req *request) (answer, *failure) {
	type result struct {
		XMLName struct{} `xml:"CopyPartResult"`
		ETag    string
	}
	if failed := f.readCopySource(req); failed != nil {
		return answer{}, failed
	}
	_, failed := f.uploadPart(req)
	return reply(result{ETag: quote(req.etag)}), failed
}

// readCopySource sets the body of a copy request to the content of its source object.
func (f *Fake) readCopySource(req *request) *failure {
	name, _ := url.PathUnescape(strings.TrimPrefix(req.Header.Get(headerCopySource), "/"))
	o := f.objects[name]
	if o == nil {
		return &failure{http.StatusNotFound, "NoSuchKey"}
	}
	if match := f.condition(req, "X-Amz-Copy-Source-If-Match"); match != "" && match != quote(o.etag) {
		return &failure{http.StatusPreconditionFailed, "PreconditionFailed"}
	}
	if req.op == "CopyObject" && req.Header.Get(headerTags+"-Directive") != "REPLACE" {
		req.Header.Set(headerTags, o.meta.Get(headerTags))
	}
	if f.DropsTags {
		req.Header.Del(headerTags)
	}
	req.body = o.body
	if wanted := req.Header.Get("X-Amz-Copy-Source-Range"); wanted != "" {
		var first, last int
		if _, err := fmt.Sscanf(wanted, "bytes=%d-%d", &first, &last); err != nil || first > last || last >= len(o.body) {
			return &failure{http.StatusBadRequest, "InvalidArgument"}
		}
		req.body = o.body[first : last+1]
	}
	if f.condition(req, headerCopySource) == "" {
		req.body = nil
	}
	sum := md5.Sum(req.body)
	req.size = int64(len(req.body))
	req.crc = crc64nvme.Checksum(req.body)
	req.etag = hex.EncodeToString(sum[:])
	return nil
}
