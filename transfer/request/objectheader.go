package request

import (
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// These object headers apply to every object store. They have the names that S3 uses.
const (
	StorageClassHeader = "x-amz-storage-class"
	UserMetadataPrefix = "x-amz-meta-"
)

// objectHeaders lists the headers that can be stored with an S3 object ("PutObject", S3 API reference), and
// objectPrefixes lists the allowed header name prefixes. The headers for customer-provided encryption keys are omitted,
// because every request for the object would need them.
var objectPrefixes, objectHeaders = []string{"x-amz-grant-", UserMetadataPrefix}, []string{
	"cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires",
	"x-amz-acl", StorageClassHeader, "x-amz-tagging", "x-amz-website-redirect-location",
	"x-amz-object-lock-legal-hold", "x-amz-object-lock-mode", "x-amz-object-lock-retain-until-date",
	"x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id",
	"x-amz-server-side-encryption-bucket-key-enabled", "x-amz-server-side-encryption-context",
}

// checkObjectHeaders validates and normalizes s.ObjectHeaders.
func checkObjectHeaders(s *Spec) *errcode.Error {
	const field = "objectHeaders"
	if len(s.ObjectHeaders) > 0 && !s.Destination.Scheme().HasBuckets() {
		return errcode.Invalid(errcode.Field, field, "object headers require an object store destination")
	}
	headers, err := place.NormalizeHeaders(s.ObjectHeaders)
	if err != nil {
		err.Field = field
		return err
	}
	scheme := s.Destination.Scheme()
	for i, h := range headers {
		name := strings.ToLower(h.Name)
		known := slices.Contains(objectHeaders, name) || slices.ContainsFunc(objectPrefixes, func(p string) bool {
			return strings.HasPrefix(name, p) && name != p
		})
		switch {
		case !known || strings.HasPrefix(name, UserMetadataPrefix+"godwit-"):
			return errcode.Invalid(errcode.HeaderName, field, "unsupported object header %s: expected an S3 header such as Cache-Control, x-amz-storage-class or x-amz-meta-NAME",
				place.ShownHeaderName(h.Name))
		case scheme.S3 || strings.HasPrefix(name, UserMetadataPrefix):
		case name == StorageClassHeader:
			if headers[i].Value, err = storageClass(scheme, h.Value, field); err != nil {
				return err
			}
		case strings.HasPrefix(name, "x-amz-") || name == "expires":
			return errcode.Invalid(errcode.HeaderName, field, "%s requires an S3 destination", place.ShownHeaderName(h.Name))
		}
	}
	s.ObjectHeaders = headers
	return nil
}

// storageClass returns the name of a storage class as the store spells it.
func storageClass(scheme place.Scheme, name, field string) (string, *errcode.Error) {
	classes := strings.Fields(scheme.StorageClasses)
	if len(classes) == 0 {
		return name, nil
	}
	for _, class := range classes {
		if strings.EqualFold(class, name) {
			return class, nil
		}
	}
	return "", errcode.Invalid(errcode.Enum, field, "storage class for %s must be one of %s", scheme.Prefix(), strings.Join(classes, ", "))
}
