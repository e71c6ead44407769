package request

import (
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// objectHeaders are the headers that an S3 object may be stored with ("PutObject", S3 API
// reference). objectPrefixes are the name prefixes of further such headers. The headers for
// customer-provided encryption keys are omitted, because every request for the object would need
// them.
var objectPrefixes, objectHeaders = []string{"x-amz-grant-", "x-amz-meta-"}, []string{
	"cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires",
	"x-amz-acl", "x-amz-storage-class", "x-amz-tagging", "x-amz-website-redirect-location",
	"x-amz-object-lock-legal-hold", "x-amz-object-lock-mode", "x-amz-object-lock-retain-until-date",
	"x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id",
	"x-amz-server-side-encryption-bucket-key-enabled", "x-amz-server-side-encryption-context",
}

// checkObjectHeaders brings the headers of a result into canonical form.
func checkObjectHeaders(s *Spec) *errcode.Error {
	const field = "objectHeaders"
	if len(s.ObjectHeaders) > 0 && !s.Destination.Scheme().HasBuckets() {
		return errcode.Invalid(errcode.Field, field, "object headers apply only to a destination in S3")
	}
	headers, err := place.NormalizeHeaders(s.ObjectHeaders)
	if err != nil {
		err.Field = field
		return err
	}
	for _, h := range headers {
		name := strings.ToLower(h.Name)
		known := slices.Contains(objectHeaders, name) || slices.ContainsFunc(objectPrefixes, func(p string) bool {
			return strings.HasPrefix(name, p) && name != p
		})
		foreign := strings.HasPrefix(name, "x-amz-") && !s.Destination.Scheme().S3
		if !known || foreign || strings.HasPrefix(name, "x-amz-meta-godwit-") {
			return errcode.Invalid(errcode.HeaderName, field, "%s is not a header of S3 objects, such as Cache-Control, x-amz-storage-class or x-amz-meta-NAME",
				place.ShownHeaderName(h.Name))
		}
	}
	s.ObjectHeaders = headers
	return nil
}
