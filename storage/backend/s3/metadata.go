package s3

import (
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"golang.org/x/net/http/httpguts"

	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/chars"
	"godwit/transfer/content"
)

// userPrefix is the header name prefix for user metadata.
const userPrefix = "x-amz-meta-"

// User metadata keys.
const (
	// tokenKey holds BeginOptions.Token.
	tokenKey = "godwit-token"
	// modTimeKey holds the modification time as rclone writes it: decimal seconds since 1970.
	modTimeKey = objstore.ModTimeKey
)

// maxUserMetadata is AWS's limit on the total size of user metadata keys and values, in bytes.
const maxUserMetadata = 2 << 10

// parseMetadata returns the metadata and the token in the response to a HEAD or GET.
func parseMetadata(header http.Header) (m content.Metadata, token string) {
	for name, field := range objstore.StandardHeaders(&m) {
		*field = strings.Join(header.Values(name), ", ")
	}
	m.ContentEncoding = withoutChunking(m.ContentEncoding)
	for name, values := range header {
		if len(name) < len(userPrefix) || !strings.EqualFold(name[:len(userPrefix)], userPrefix) {
			continue
		}
		key := strings.ToLower(name[len(userPrefix):])
		value := strings.Join(values, ",")
		if key == tokenKey {
			token = value
			continue
		}
		if m.User == nil {
			m.User = map[string]string{}
		}
		m.User[key] = value
	}
	m.ModTime = objstore.NotedModTime(m.User)
	return m, token
}

// withoutChunking removes "aws-chunked" from a Content-Encoding value. It only describes how the object was uploaded,
// but some servers report it as if it applied to the content.
func withoutChunking(encoding string) string {
	codings := slices.DeleteFunc(strings.Split(encoding, ","), func(coding string) bool {
		return strings.TrimSpace(coding) == "aws-chunked"
	})
	return strings.TrimSpace(strings.Join(codings, ","))
}

// metadataHeaders returns the headers that store m and token with an object. token may be empty.
func metadataHeaders(m content.Metadata, token string) map[string]string {
	headers := map[string]string{}
	for name, field := range objstore.StandardHeaders(&m) {
		if *field != "" {
			headers[name] = *field
		}
	}
	if modified := objstore.FormatModTime(m.ModTime); modified != "" {
		headers[userPrefix+modTimeKey] = modified
	}
	for key, value := range m.User {
		headers[userPrefix+encodeName(key)] = encodeValue(value)
	}
	if token != "" {
		headers[userPrefix+tokenKey] = token
	}
	return headers
}

// encodeName percent-encodes the bytes that are not valid in a header name. Google Cloud Storage allows any character
// in metadata keys.
func encodeName(name string) string {
	return chars.EscapeBytes(name, "%%%02x", func(_ int, c byte) bool { return !httpguts.IsTokenRune(rune(c)) })
}

// encodeValue applies RFC 2047 encoding to a value that is not valid in a header.
func encodeValue(value string) string {
	if httpguts.ValidHeaderFieldValue(value) {
		return value
	}
	return mime.BEncoding.Encode("UTF-8", value)
}

// withMetadata calls send, which sends one request to create an object, with headers for m and token. If the server
// rejects the metadata as too large, it retries without the entries that godwit added, dropping first the modification
// time and then the token.
func withMetadata(name string, m content.Metadata, token string, send func(minio.PutObjectOptions) (string, error)) (string, error) {
	m.ContentType = objstore.ContentTypeFor(name, m.ContentType)
	put := func(token string) (string, error) {
		return send(minio.PutObjectOptions{UserMetadata: metadataHeaders(m, token)}) // minio-go sends these headers unchanged
	}
	result, err := put(token)
	if isTooLarge(err) && !m.ModTime.IsZero() {
		m.ModTime = time.Time{}
		result, err = put(token)
	}
	if isTooLarge(err) && crowdsOut(m.User, token) {
		return put("")
	}
	return result, err
}

func isTooLarge(err error) bool { return hasCode(err, codeMetadataTooLarge) }

// crowdsOut reports whether the user's metadata leaves no room for the upload token within the size limit. It counts
// each key's header prefix toward the total, because some servers do.
func crowdsOut(user map[string]string, token string) bool {
	size := len(userPrefix + tokenKey + token)
	for key, value := range user {
		size += len(userPrefix) + len(key) + len(value)
	}
	return size > maxUserMetadata
}

// isOwn reports whether the object was created by a write that used opts. It normally compares tokens. If the token was
// too large to store, it instead requires matching user metadata and either a confirmation from the server or a
// matching checksum.
func isOwn(info backend.Info, opts backend.CompleteOptions, confirmed bool) bool {
	if info.Token != "" || !crowdsOut(opts.Metadata.User, opts.Token) {
		return info.Token == opts.Token
	}
	for key, value := range opts.Metadata.User {
		if info.Metadata.User[key] != value && opts.Header.Get(userPrefix+key) == "" {
			return false
		}
	}
	crcMatches := info.HasCRC64 && !opts.NoCRC64 && info.CRC64 == opts.CRC64
	return confirmed || crcMatches
}

// hasOpaqueETag reports whether an object is encrypted with SSE-KMS or SSE-C, in which case its ETag is not an MD5.
func hasOpaqueETag(header http.Header) bool {
	withKMS := strings.HasPrefix(header.Get("X-Amz-Server-Side-Encryption"), "aws:kms")
	return withKMS || header.Get("X-Amz-Server-Side-Encryption-Customer-Algorithm") != ""
}
