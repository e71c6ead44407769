package s3

import (
	"net/netip"
	"strings"
	"unicode/utf8"

	"godwit/storage"
	"godwit/storage/backend/objstore"
	"godwit/transfer/chars"
)

// MaxKey is the maximum length in bytes of an S3 object key.
const MaxKey = 1024

// maxPrefix limits a prefix so that a record key of 900 bytes still fits within [MaxKey].
const maxPrefix = 120

// ValidateBucket checks that a bucket name consists of 3 to 63 letters, digits, dots, hyphens and underscores, starts
// and ends with a letter or digit, has no consecutive dots and is not an IPv4 address. Google Cloud Storage allows
// underscores, and old AWS buckets may contain uppercase letters.
func ValidateBucket(bucket string) error {
	if len(bucket) < 3 || len(bucket) > 63 {
		return objstore.Invalid("validate", "bucket", "must be 3 to 63 characters long")
	}
	for i := range len(bucket) {
		c := bucket[i]
		if chars.IsAlphanumeric(rune(c)) {
			continue
		}
		if !strings.ContainsRune("-._", rune(c)) {
			return objstore.Invalid("validate", "bucket", "must contain only letters, digits, dots, hyphens and underscores")
		}
		if i == 0 || i == len(bucket)-1 {
			return objstore.Invalid("validate", "bucket", "must begin and end with a letter or digit")
		}
	}
	if strings.Contains(bucket, "..") {
		return objstore.Invalid("validate", "bucket", "must not contain consecutive dots")
	}
	if a, err := netip.ParseAddr(bucket); err == nil && a.Is4() {
		return objstore.Invalid("validate", "bucket", "must not be formatted as an IP address")
	}
	return nil
}

// validateKey checks an object key: 1 to [MaxKey] bytes of UTF-8 without a zero byte.
// Everything else is literal: "/x", "a//b" and "../x" are ordinary keys, which the server may or
// may not accept.
func validateKey(key string) error {
	switch {
	case strings.TrimSpace(key) == "":
		return objstore.Invalid("validate", "key", "is empty")
	case len(key) > MaxKey:
		return objstore.Invalid("validate", "key", "is longer than 1024 bytes")
	case !utf8.ValidString(key):
		return objstore.Invalid("validate", "key", "is not valid UTF-8")
	case strings.Contains(key, "\x00"):
		return objstore.Invalid("validate", "key", "contains a NUL byte")
	}
	return nil
}

// splitName splits an object name "bucket/key" and validates both halves.
func splitName(name string) (bucket, key string, err error) {
	bucket, key, ok := strings.Cut(name, "/")
	if !ok {
		return "", "", objstore.Invalid("validate", "object", "must be bucket/key")
	}
	if err := ValidateBucket(bucket); err != nil {
		return "", "", err
	}
	return bucket, key, validateKey(key)
}

// validatePrefix validates the key prefix under which records are stored. It must follow the same rules as record keys
// and leave room for a 900-byte key.
func validatePrefix(prefix string) error {
	if prefix == "" {
		return nil
	}
	if !storage.ValidKey(prefix) || len(prefix) > maxPrefix {
		return objstore.Invalid("validate", "prefix", "must be segments of [A-Za-z0-9._-], at most 120 bytes in total")
	}
	return nil
}
