package s3

import (
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"golang.org/x/net/http/httpguts"

	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/content"
)

// userPrefix begins the names of the headers that hold user metadata.
const userPrefix = "x-amz-meta-"

// Names of user metadata.
const (
	// tokenKey holds BeginOptions.Token.
	tokenKey = "godwit-token"
	// modTimeKey holds the modification time as rclone writes it: decimal seconds since 1970.
	modTimeKey = objstore.ModTimeKey
)

// maxUserMetadata is the limit of AWS for the names and values of user metadata, in bytes.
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

// withoutChunking removes the coding aws-chunked, which describes the request that stored an object.
// Some servers report it as a coding of the content.
func withoutChunking(encoding string) string {
	codings := slices.DeleteFunc(strings.Split(encoding, ","), func(coding string) bool {
		return strings.TrimSpace(coding) == "aws-chunked"
	})
	return strings.TrimSpace(strings.Join(codings, ","))
}

// metadataHeaders returns the headers that store metadata and a token, which may be "", with an object.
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

// encodeName percent-encodes what the name of a header cannot have. Google allows any character in metadata.
func encodeName(name string) string {
	var out []byte
	for _, c := range []byte(name) {
		if httpguts.IsTokenRune(rune(c)) {
			out = append(out, c)
		} else {
			out = fmt.Appendf(out, "%%%02x", c)
		}
	}
	return string(out)
}

// encodeValue encodes a value that no header can have (RFC 2047).
func encodeValue(value string) string {
	if httpguts.ValidHeaderFieldValue(value) {
		return value
	}
	return mime.BEncoding.Encode("UTF-8", value)
}

// withMetadata calls send, which sends one request that creates an object, with the headers for metadata
// and a token. If the server finds them too large, what godwit has added to the user metadata gives way:
// first the modification time, and then the token.
func withMetadata(name string, m content.Metadata, token string, send func(minio.PutObjectOptions) (string, error)) (string, error) {
	m.ContentType = objstore.ContentTypeFor(name, m.ContentType)
	put := func(token string) (string, error) {
		return send(minio.PutObjectOptions{UserMetadata: metadataHeaders(m, token)}) // minio-go sends them as they are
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

func isTooLarge(err error) bool {
	answer, ok := errors.AsType[*ResponseError](err)
	return ok && answer.Code == codeMetadataTooLarge
}

// crowdsOut reports whether user metadata may leave no room for a token. Some servers count the prefix
// of each name.
func crowdsOut(user map[string]string, token string) bool {
	size := len(userPrefix + tokenKey + token)
	for key, value := range user {
		size += len(userPrefix) + len(key) + len(value)
	}
	return size > maxUserMetadata
}

// isOwn reports whether an object is the result of a write with opts. An object without room for the token
// is recognized by its user metadata, together with the server's confirmation or the checksum.
func isOwn(info backend.Info, opts backend.CompleteOptions, confirmed bool) bool {
	if info.Token != "" || !crowdsOut(opts.Metadata.User, opts.Token) {
		return info.Token == opts.Token
	}
	for key, value := range opts.Metadata.User {
		if info.Metadata.User[key] != value && opts.Header.Get(userPrefix+key) == "" {
			return false
		}
	}
	return confirmed || (info.HasCRC64 && !opts.NoCRC64 && info.CRC64 == opts.CRC64)
}

// hasOpaqueETag reports whether an object is encrypted in a way that makes its ETag no MD5.
func hasOpaqueETag(header http.Header) bool {
	withKMS := strings.HasPrefix(header.Get("X-Amz-Server-Side-Encryption"), "aws:kms")
	return withKMS || header.Get("X-Amz-Server-Side-Encryption-Customer-Algorithm") != ""
}
