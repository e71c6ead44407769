package backend

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"net/url"
	"slices"
	"strings"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// CheckVersion returns an error unless the validator of a response, got, identifies the same
// content as the requested validator, want.
func CheckVersion(want, got content.Validator) *errcode.Error {
	switch want.Change(got) {
	case "":
		return nil
	case errcode.OtherCopy:
		if want.OtherResource(got) {
			return &errcode.Error{Code: errcode.OtherCopy, Message: "redirect target changed"}
		}
		return errcode.Errorf(errcode.OtherCopy, "ETag or encoding differs from the first response")
	}
	return Changed("ETag or modification time differs")
}

// LacksVersion reports whether a response lacks the validator that an earlier response had, so that
// its version is unknown.
func LacksVersion(want, got content.Validator) bool {
	if want.ETag != "" {
		return got.ETag == ""
	}
	return want.LastModified != "" && got.LastModified == ""
}

// Changed returns the error for content that is not the requested version.
func Changed(how string) *errcode.Error {
	return errcode.Errorf(errcode.SourceChanged, "file changed since the transfer started: %s", how)
}

// selectors lists the query parameters that commonly identify a file. All other parameters are assumed to be part of a
// URL signature, which changes with each redirect.
var selectors = []string{"id", "file", "fileid", "file_id", "filename", "name", "path", "version", "versionid", "generation"}

// Identify returns an identifier that is equal for two URLs of the same resource, regardless of
// their signatures. It contains no secret.
func Identify(rawURL string) string {
	u, err := url.Parse(rawURL)
	if err != nil || !place.SchemeOf(rawURL).TakesHTTPOptions() {
		return place.RedactLocation(rawURL)
	}
	return IdentifyURL(u)
}

// IdentifyURL is like [Identify], but takes a parsed HTTP URL.
func IdentifyURL(u *url.URL) string {
	query := u.Query()
	maps.DeleteFunc(query, func(name string, _ []string) bool { return !slices.Contains(selectors, strings.ToLower(name)) })
	resource := place.RedactURL(u.String())
	if len(query) == 0 {
		return resource
	}
	sum := sha256.Sum256([]byte(query.Encode()))
	return resource + "?" + hex.EncodeToString(sum[:8])
}
