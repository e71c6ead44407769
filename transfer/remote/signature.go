package remote

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// RefuseSignature returns an error if the query of a SAS or of a presigned URL follows the URL of an object store, or
// NAME:PATH. Those are literal, so the secret would become part of a name that everyone who may list the folder can
// read. It is for what a user gives, and not for the names in a listing.
func RefuseSignature(text, field string) *errcode.Error {
	before, signed := place.CutSignature(text)
	_, path, short := Cut(before)
	inRemote := short && !strings.Contains(path, "://") // a header may have a URL as its value
	if !signed || !(inRemote || place.SchemeOf(before).HasBuckets()) {
		return nil
	}
	return errcode.Invalid(errcode.Key, field, "name contains the query string of a SAS or presigned URL; "+
		"remove it and pass the SAS in AZURE_STORAGE_SAS_TOKEN or as a remote's secret, or use the full https:// URL")
}
