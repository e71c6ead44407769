package place

import (
	"fmt"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// Account selects the server and credentials for a transfer's source or destination. It holds no secrets. The zero
// value selects the service's or command's settings.
type Account struct {
	// Remote is the name of the remote that holds the credentials, or "" for none.
	Remote string `record:"remote"`
	// S3 holds the object store settings. With a remote, it is a copy of the remote's settings when the transfer was
	// created.
	S3 S3 `record:",inline"`
}

// S3 holds object store settings that override those of the service or command. Despite its name, which matches the API
// field, it applies to all object stores; only Region, Addressing and Profile are specific to S3.
type S3 struct {
	// Endpoint is the URL of the server. Addressing is "path", "virtual" or "".
	Endpoint   string `option:"endpoint"`
	Region     string `option:"region"`
	Addressing string `option:"addressing"`
	// Profile names a profile in the command's AWS configuration files.
	Profile string `option:"profile"`
	// Unsigned sends requests without credentials.
	Unsigned bool `option:"unsigned"`
	// RequesterPays accepts the charges of a Requester Pays bucket.
	RequesterPays bool `option:"requester_pays"`
}

// HasOwnServer reports whether the account selects a specific server, which an object's URL does not identify.
func (a Account) HasOwnServer() bool { return a.S3.Endpoint != "" || a.S3.Profile != "" }

// Qualify returns a string that identifies the file at url across all servers. It is the URL, followed by the account's
// endpoint or profile, if any, on a second line.
func (a Account) Qualify(url string) string {
	switch {
	case a.S3.Endpoint != "":
		return url + "\n" + a.S3.Endpoint
	case a.S3.Profile != "":
		return url + "\nprofile " + a.S3.Profile
	}
	return url
}

// SameServer reports whether a and other use the same server, so that a URL refers to the same file for both.
func (a Account) SameServer(other Account) bool { return a.Qualify("") == other.Qualify("") }

// IsZero reports whether a is the zero Account.
func (a Account) IsZero() bool { return a == Account{} }

// Identity returns a string that distinguishes accounts for which the same URL may name different
// content. It is "" for the default server and credentials.
func (a Account) Identity() string {
	if a.Remote+a.S3.Endpoint+a.S3.Profile == "" {
		return ""
	}
	return fmt.Sprintf("%q", []string{a.Remote, a.S3.Endpoint, a.S3.Profile})
}

// Normalize validates the account for a canonical URL and returns its canonical form. field is used in errors.
func (a Account) Normalize(url, field string) (Account, *errcode.Error) {
	if a == (Account{}) {
		return a, nil
	}
	if a.Remote != "" {
		if e := CheckRemoteName(a.Remote); e != nil {
			e.Field = field + ".remote"
			return a, e
		}
	}
	var e *errcode.Error
	a.S3, e = a.S3.Normalize(url, field+".s3")
	return a, e
}

// maxSetting is the length limit of a region or a profile name in bytes.
const maxSetting = 64

// Normalize validates the settings for a canonical URL and returns their canonical form. field is used in errors.
func (s S3) Normalize(url, field string) (S3, *errcode.Error) {
	if s.Addressing == "auto" {
		s.Addressing = ""
	}
	switch scheme := SchemeOf(url); {
	case s == S3{}:
		return s, nil
	case !scheme.HasBuckets():
		return s, errcode.Invalid(errcode.Field, field, "S3 settings apply to object stores only")
	case !scheme.S3 && s.Region+s.Addressing+s.Profile != "":
		return s, errcode.Invalid(errcode.Field, field, "region, addressing style and profile apply only to s3:// URLs")
	case s.RequesterPays && !scheme.RequesterPays:
		return s, errcode.Invalid(errcode.Field, field+".requesterPays", "%s does not support Requester Pays", scheme.Prefix())
	case len(s.Region) > maxSetting || !chars.Only(s.Region, "-_"):
		return s, errcode.Invalid(errcode.Field, field+".region", "region must be at most %d letters, digits, hyphens or underscores", maxSetting)
	case s.Addressing != "" && s.Addressing != "path" && s.Addressing != "virtual":
		return s, errcode.Invalid(errcode.Enum, field+".addressing", "addressing style must be auto, path or virtual")
	case len(s.Profile) > 4*maxSetting || strings.ContainsFunc(s.Profile, chars.Unprintable):
		return s, errcode.Invalid(errcode.Field, field+".profile", "profile name must be at most %d bytes and contain no control characters", 4*maxSetting)
	case s.Unsigned && s.RequesterPays:
		return s, errcode.Invalid(errcode.Field, field+".requesterPays", "Requester Pays requires signed requests")
	case s.Endpoint == "":
		return s, nil
	}
	var e *errcode.Error
	s.Endpoint, e = NormalizeEndpoint(s.Endpoint, field+".endpoint")
	return s, e
}

// NormalizeEndpoint returns the canonical URL of an object store endpoint. field is used in errors.
func NormalizeEndpoint(url, field string) (string, *errcode.Error) {
	endpoint, e := NormalizeURL(url, field)
	if e == nil && (strings.ContainsAny(endpoint, "?%") || HasDotSegment(endpoint)) {
		e = errcode.Invalid(errcode.URLInvalid, field, "endpoint must contain only a scheme, host, port and plain path")
	}
	return strings.TrimRight(endpoint, "/"), e
}

// NoProfiles returns the error for a request that names an AWS profile, which a service does not
// allow.
func NoProfiles(field string) *errcode.Error {
	return errcode.Invalid(errcode.Field, field, "AWS profiles are not supported by a service; create a remote with an access key")
}

// NoIdentity returns the error for a request to use the service's own credentials outside the default namespace.
func NoIdentity(field string) *errcode.Error {
	return errcode.Invalid(errcode.Field, field, "service credentials are available only in the default namespace; use a remote with a secret, or unsigned requests")
}

// maxRemoteName is the maximum length of a remote's name in bytes.
const maxRemoteName = 64

// CheckRemoteName returns an error if name is not a valid remote name.
func CheckRemoteName(name string) *errcode.Error {
	if name == "" || len(name) > maxRemoteName || !chars.Only(name, "_-") || !chars.Only(name[:1], "") {
		return errcode.Invalid(errcode.RemoteInvalid, "name", "remote name must be 1 to %d letters, digits, hyphens or underscores and start with a letter or digit", maxRemoteName)
	}
	return nil
}

// HasDotSegment reports whether path contains a ".." segment, or would on a server that decodes escapes, treats
// backslashes as slashes or ignores path parameters.
func HasDotSegment(path string) bool {
	for {
		for segment := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' || r == '\\' }) {
			if segment == ".." || strings.HasPrefix(segment, "..;") {
				return true
			}
		}
		decoded := DecodeEscapes(path)
		if decoded == path {
			return false
		}
		path = decoded
	}
}
