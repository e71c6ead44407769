package locator

import (
	"encoding/hex"
	"net/netip"
	"path"
	"strings"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// The schemes of destinations.
const (
	fileScheme = "file://"
	s3Scheme   = "s3://"
)

// MaxKey is the longest object key in bytes.
const MaxKey = 1024

// ReservedPrefix is where records lie in a bucket unless configured otherwise.
const ReservedPrefix = "_godwit/"

// Location is a parsed destination.
type Location struct {
	// Bucket is empty for a file.
	Bucket string
	// Key is the object's key, or the absolute path of the file.
	Key string
}

// Name returns the object's name within its store.
func (l Location) Name() string {
	if l.Bucket == "" {
		return l.Key
	}
	return l.Bucket + "/" + l.Key
}

// String returns the canonical destination.
func (l Location) String() string {
	if l.Bucket == "" {
		return fileScheme + l.Key
	}
	return s3Scheme + l.Name()
}

// ParseLocation reads file:///absolute/path or s3://bucket/key. What follows
// the two slashes is taken literally: no escapes, no wildcards, no variables.
// A path comes back clean. Errors name the field and carry dest.invalid or one
// of path.escape, path.invalid, bucket.invalid, key.invalid and key.reserved.
func ParseLocation(raw, field string) (Location, *errcode.Error) {
	scheme, rest, found := strings.Cut(raw, "://")
	switch {
	case found && strings.EqualFold(scheme, "file"):
		p, err := cleanPath(rest, field)
		return Location{Key: p}, err
	case found && strings.EqualFold(scheme, "s3"):
		return parseS3(rest, field)
	}
	return Location{}, errcode.Invalid(errcode.DestInvalid, field, "it must be file:///absolute/path or s3://bucket/key")
}

func parseS3(rest, field string) (Location, *errcode.Error) {
	bucket, key, _ := strings.Cut(rest, "/")
	if !validBucket(bucket) {
		return Location{}, errcode.Invalid(errcode.Bucket, field,
			"a bucket name is 3 to 63 lower-case letters, digits, dots and hyphens, and no IP address")
	}
	if key == "" || len(key) > MaxKey {
		return Location{}, errcode.Invalid(errcode.Key, field, "an object key is 1 to %d bytes", MaxKey)
	}
	if !utf8.ValidString(key) || strings.ContainsFunc(key, chars.Unprintable) {
		return Location{}, errcode.Invalid(errcode.Key, field, "an object key is UTF-8 without control characters")
	}
	if KeyUnder(key, ReservedPrefix) {
		return Location{}, errcode.Invalid(errcode.KeyReserved, field, "keys under %s are godwit's own", ReservedPrefix)
	}
	return Location{Bucket: bucket, Key: key}, nil
}

// validBucket follows the general purpose bucket naming rules of Amazon S3.
func validBucket(b string) bool {
	if len(b) < 3 || len(b) > 63 || !chars.Only(b, ".-") || b != strings.ToLower(b) {
		return false
	}
	if !chars.Only(b[:1]+b[len(b)-1:], "") || strings.Contains(b, "..") ||
		strings.Contains(b, ".-") || strings.Contains(b, "-.") {
		return false
	}
	_, err := netip.ParseAddr(b)
	return err != nil
}

// KeyUnder reports whether a key lies under a prefix, or might for a store or a proxy that decodes
// escapes, takes backslashes for slashes, cleans paths or ignores case.
func KeyUnder(key, prefix string) bool {
	prefix = strings.ToLower(strings.Trim(prefix, "/"))
	if prefix == "" {
		return false
	}
	for {
		slashed := strings.ReplaceAll(key, `\`, "/")
		for _, form := range []string{key, path.Clean("/" + key)[1:], path.Clean("/" + slashed)[1:]} {
			if strings.HasPrefix(strings.ToLower(form)+"/", prefix+"/") {
				return true
			}
		}
		decoded := decodeEscapes(key)
		if decoded == key {
			return false
		}
		key = decoded
	}
}

// ObjectUnder is [KeyUnder] for names of the form "bucket/key" and "bucket/prefix"; the prefix may
// be empty. In a path-style request, ".." can also lead from one bucket into another.
func ObjectUnder(name, folder string) bool {
	bucket, key, _ := strings.Cut(name, "/")
	folderBucket, prefix, _ := strings.Cut(folder, "/")
	return KeyUnder(name, folder) || strings.EqualFold(bucket, folderBucket) && KeyUnder(key, prefix)
}

// decodeEscapes decodes the valid percent escapes of s and leaves other percent signs as they are.
func decodeEscapes(s string) string {
	var out strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			if b, err := hex.DecodeString(s[i+1 : i+3]); err == nil {
				out.Write(b)
				i += 2
				continue
			}
		}
		out.WriteByte(s[i])
	}
	return out.String()
}
