package place

import (
	"encoding/hex"
	"net/netip"
	"path"
	"strings"
	"unicode/utf8"

	"godwit/internal/lazyregexp"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// fileScheme is the prefix of local file URLs.
const fileScheme = "file://"

// MaxKey is the maximum length of an object key in bytes.
const MaxKey = 1024

// ReservedPrefix is the default key prefix under which godwit stores its own records in a bucket.
const ReservedPrefix = "_godwit/"

// FileURL returns the URL of an absolute path.
func FileURL(path string) string { return fileScheme + escapeLocal(path) }

// FilePath returns the path of a file:// URL, and false for any other URL.
func FilePath(url string) (string, bool) {
	if !SchemeOf(url).IsLocal() {
		return "", false
	}
	return NameInStore(url), true
}

// NameInStore returns the name that a URL has within its store: the path of a local file, or
// "bucket/key".
func NameInStore(url string) string {
	scheme, name, _ := strings.Cut(url, "://")
	if SchemeNamed(scheme).IsLocal() {
		return DecodeEscapes(name)
	}
	return name
}

// escapeLocal escapes only control characters, bytes that are not UTF-8, and the percent signs that would
// be mistaken for escapes. Nearly every path therefore appears unchanged in its URL, and decoding the URL
// always returns the path.
func escapeLocal(path string) string {
	if !strings.Contains(path, "%") {
		return chars.Escape(path)
	}
	var out strings.Builder
	for i := range len(path) {
		out.WriteByte(path[i])
		if isEscape(path[i:]) {
			out.WriteString("25")
		}
	}
	return chars.Escape(out.String())
}

// isEscape reports whether s begins with a percent escape.
func isEscape(s string) bool { return len(s) >= 3 && s[0] == '%' && isHex(s[1]) && isHex(s[2]) }

// Literal returns a file:// URL without escapes, and any other URL unchanged. Records use this form. The result must
// not be parsed again.
func Literal(url string) string {
	if path, isFile := FilePath(url); isFile && strings.Contains(url, "%") {
		return fileScheme + path
	}
	return url
}

// FromLiteral is the inverse of [Literal].
func FromLiteral(url string) string {
	if SchemeOf(url).IsLocal() {
		return escapeLocal(url)
	}
	return url
}

// S3Name returns "bucket/key" for an S3 URL, and false for any other URL.
func S3Name(url string) (string, bool) {
	if p := Of(url); p.Scheme().S3 {
		return p.Name(), true
	}
	return "", false
}

// ParseStored is like [Parse], but accepts only a local file or an object, such as file:///absolute/path or
// s3://bucket/key. It fails with dest.invalid, path.escape, path.invalid, bucket.invalid, key.invalid or key.reserved.
func ParseStored(raw, field string) (Place, *errcode.Error) {
	if !SchemeOf(raw).IsStore() {
		return Place{}, errcode.Invalid(errcode.DestInvalid, field, "location must be file:///absolute/path or an object URL such as s3://bucket/key")
	}
	l, err := Parse(raw, field)
	switch {
	case err != nil || !l.IsFolder():
		return l, err
	case l.scheme.IsLocal():
		return Place{}, errcode.Invalid(errcode.PathInvalid, field, "path refers to a folder; add a file name")
	case l.path == "":
		return Place{}, keyLength(field)
	}
	return l, nil // a key may end in a slash
}

func keyLength(field string) *errcode.Error {
	return errcode.Invalid(errcode.Key, field, "object key must be 1 to %d bytes long", MaxKey)
}

// lowerEscape matches a percent-encoded non-ASCII byte that has a lowercase hex digit. If decoding it yields invalid
// UTF-8, the percent sign is probably literal, as in "100%effort".
var lowerEscape = lazyregexp.New(`%([a-f][[:xdigit:]]|[89A-F][a-f])`)

// normalizeLocal returns the canonical URL of a local file or folder. The path is percent-decoded. A
// percent sign that does not start an escape is kept, and "?" and "#" belong to the name.
func normalizeLocal(raw, field string) (string, *errcode.Error) {
	_, rest, _ := strings.Cut(raw, "://")
	decoded := DecodeEscapes(rest)
	path, err := cleanPath(decoded, field)
	switch {
	case err != nil:
	case !chars.Plain(rest):
		return "", errcode.Invalid(errcode.PathInvalid, field,
			"URL contains a control character or invalid UTF-8; percent-encode it, as in %%0D")
	case !utf8.ValidString(decoded) && lowerEscape().MatchString(rest):
		err = errcode.Invalid(errcode.PathInvalid, field, "path is not valid UTF-8")
	}
	if err != nil && err.Code == errcode.PathInvalid && decoded != rest {
		err.Message += " after percent-decoding; use %25 for a percent sign"
	}
	if err != nil {
		return "", err
	}
	return concat(raw, fileScheme, escapeLocal(path)), nil
}

// normalizeObject returns the canonical URL of an object or a prefix. The key is literal: it has no
// escapes, wildcards or variables.
func normalizeObject(raw, field string) (string, *errcode.Error) {
	p := Of(raw)
	bucket := p.host
	key := p.path
	if !p.scheme.S3 && !validContainer(bucket) {
		return "", errcode.Invalid(errcode.Bucket, field,
			"bucket name must be 1 to %d letters, digits, dots, hyphens or underscores and start with a letter or digit", maxName)
	}
	if p.scheme.S3 && !validBucket(bucket) {
		return "", errcode.Invalid(errcode.Bucket, field,
			"bucket name must be 3 to 63 letters, digits, dots, hyphens or underscores and must not be an IP address")
	}
	if len(key) > MaxKey {
		return "", keyLength(field)
	}
	if why := p.scheme.RefusesName(key); why != "" {
		return "", errcode.Invalid(errcode.Key, field, "%s", why)
	}
	if KeyUnder(key, ReservedPrefix) {
		return "", errcode.Invalid(errcode.KeyReserved, field, "keys under %s are reserved for godwit's records", ReservedPrefix)
	}
	return p.scheme.Prefix() + bucket + "/" + key, nil
}

// validContainer reports whether name is a valid bucket name in a store other than S3.
func validContainer(name string) bool {
	plain := strings.TrimPrefix(name, "$") // as in the containers that Azure creates, such as $web
	if plain == "" || len(name) > maxName {
		return false
	}
	return chars.Only(plain, "._-") && chars.Only(plain[:1], "")
}

// validBucket reports whether b is a valid bucket name. It follows the Amazon S3 rules, but allows uppercase letters
// and underscores, which occur in legacy buckets and on other servers.
func validBucket(b string) bool {
	if len(b) < 3 || len(b) > 63 || !chars.Only(b, "._-") {
		return false
	}
	validEnds := chars.Only(b[:1]+b[len(b)-1:], "")
	badDot := strings.Contains(b, "..") || strings.Contains(b, ".-") || strings.Contains(b, "-.")
	if !validEnds || badDot {
		return false
	}
	_, err := netip.ParseAddr(b)
	return err != nil
}

// KeyUnder reports whether a key is under a prefix. It also returns true if a store or proxy could
// treat the key as being under the prefix, by decoding escapes, treating backslashes as slashes,
// cleaning paths or ignoring case.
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
		decoded := DecodeEscapes(key)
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
	return KeyUnder(name, folder) || (strings.EqualFold(bucket, folderBucket) && KeyUnder(key, prefix))
}

// DecodeEscapes decodes the valid percent escapes of s and leaves other percent signs as they are.
func DecodeEscapes(s string) string {
	if !strings.Contains(s, "%") {
		return s
	}
	var out strings.Builder
	for i := 0; i < len(s); i++ {
		if isEscape(s[i:]) {
			b, _ := hex.DecodeString(s[i+1 : i+3])
			out.Write(b)
			i += 2
			continue
		}
		out.WriteByte(s[i])
	}
	return out.String()
}
