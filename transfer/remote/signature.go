package remote

import (
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// RefuseSignature returns an error if an object store URL or NAME:PATH is followed by the query of a SAS or presigned
// URL. Such paths are literal, so the secret would become part of a name visible to anyone who can list the folder. Use
// it for user input, not for names from a listing.
func RefuseSignature(text, field string) *errcode.Error {
	before, signed := place.CutSignature(text)
	_, path, short := Cut(before)
	inRemote := short && !strings.Contains(path, "://") // a header may have a URL as its value
	refusesSignature := inRemote || place.SchemeOf(before).HasBuckets()
	if !signed || !refusesSignature {
		return nil
	}
	return errcode.Invalid(errcode.Key, field, "name contains the query string of a SAS or presigned URL; "+
		"remove it and pass the SAS in AZURE_STORAGE_SAS_TOKEN or as a remote's secret, or use the full https:// URL")
}
