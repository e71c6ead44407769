package azure

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/objstore"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// userPrefix is the header name prefix for user metadata.
const userPrefix = "x-ms-meta-"

// User metadata keys.
const (
	// tokenKey holds CompleteOptions.Token.
	tokenKey = "godwit_token"
	// folderKey is set to "true" on an empty blob that represents a folder.
	folderKey = "hdi_isfolder"
)

// timeLayout is the format in which rclone stores the modification time.
const timeLayout = "2006-01-02T15:04:05.000000000Z07:00"

// properties holds the headers, metadata and settings stored with a new blob.
type properties struct {
	headers  *blob.HTTPHeaders
	metadata map[string]*string
	tier     *blob.AccessTier
	tags     map[string]string
	scope    *blob.CPKScopeInfo
}

// propertiesOf converts write options to blob properties. md5Sum may be nil.
func propertiesOf(name string, opts backend.CompleteOptions, md5Sum []byte) properties {
	m, tier := objstore.ApplyHeader(opts.Metadata, opts.Header)
	user := map[string]*string{}
	for key, text := range m.User {
		user[encodeKey(key)] = new(mime.BEncoding.Encode("UTF-8", strings.TrimSpace(text)))
	}
	delete(user, folderKey)
	user[tokenKey] = &opts.Token
	if !m.ModTime.IsZero() {
		user[objstore.ModTimeKey] = new(m.ModTime.UTC().Format(timeLayout))
	}
	headers := &blob.HTTPHeaders{
		BlobContentType:        headerValue(objstore.ContentTypeFor(name, m.ContentType)),
		BlobContentEncoding:    headerValue(m.ContentEncoding),
		BlobContentDisposition: headerValue(m.ContentDisposition),
		BlobContentLanguage:    headerValue(m.ContentLanguage),
		BlobCacheControl:       headerValue(m.CacheControl),
		BlobContentMD5:         md5Sum,
	}
	return properties{
		headers:  headers,
		metadata: user,
		tier:     optional(blob.AccessTier(cmp.Or(tier, opts.Inherited.Class))),
		tags:     opts.Inherited.Tags,
		scope:    scopeNamed(opts.Inherited.Key),
	}
}

// headerValue percent-encodes bytes that are not printable ASCII, because Azure rejects them.
func headerValue(text string) *string {
	isUnprintable := func(_ int, c byte) bool { return c < ' ' || c > '~' }
	return optional(chars.EscapeBytes(strings.TrimSpace(text), "%%%02X", isUnprintable))
}

// encodeKey converts a user metadata key to a C# identifier, as Azure requires: a-b becomes a_x2d_b.
func encodeKey(key string) string {
	return chars.EscapeBytes(key, "_x%02x_", func(i int, c byte) bool {
		isLeadingDigit := i == 0 && unicode.IsDigit(rune(c))
		isAllowed := c == '_' || chars.IsAlphanumeric(rune(c))
		return isLeadingDigit || !isAllowed
	})
}

// decodeKey reverses encodeKey for keys that are valid header names. It returns other keys unchanged.
func decodeKey(stored string) string {
	var out []byte
	for rest := stored; rest != ""; rest = rest[1:] {
		c := rest[0]
		if len(rest) >= len("_x2d_") && rest[:2] == "_x" && rest[4] == '_' {
			code, err := hex.DecodeString(rest[2:4])
			if err == nil && bytes.ContainsAny(code, "0123456789!#$%&'*+-.^`|~") {
				c = code[0]
				rest = rest[4:]
			}
		}
		out = append(out, c)
	}
	if encodeKey(string(out)) != stored {
		return stored
	}
	return string(out)
}

// storedMetadata returns the user metadata in the response to a HEAD or GET.
func storedMetadata(header http.Header) map[string]*string {
	stored := map[string]*string{}
	for name, values := range header {
		if key, found := strings.CutPrefix(strings.ToLower(name), userPrefix); found {
			stored[key] = &values[0]
		}
	}
	return stored
}

// isFolder reports whether a blob is a folder in a hierarchical namespace or a folder marker.
func isFolder(size int64, stored map[string]*string) bool {
	return size == 0 && strings.EqualFold(value(stored[folderKey]), "true")
}

// etagOf returns the ETag of a response, without quotes.
func etagOf(header http.Header) string { return content.BareTag(header.Get("Etag")) }

// parseInfo converts a HEAD or GET response to an Info whose size is the response's Content-Length. It returns
// ErrNotFound for a folder.
func parseInfo(name string, header http.Header) (backend.Info, error) {
	size, err := strconv.ParseInt(header.Get("Content-Length"), 10, 64)
	if err != nil {
		size = content.UnknownSize
	}
	stored := storedMetadata(header)
	modified, err := http.ParseTime(header.Get("Last-Modified"))
	switch {
	case isFolder(size, stored):
		return backend.Info{}, &storage.Error{Op: "stat", Name: name, Kind: storage.ErrNotFound, Err: backend.ErrFolder}
	case err != nil, etagOf(header) == "":
		return backend.Info{}, &storage.Error{Op: "stat", Name: name, Kind: storage.ErrInvalid, Err: errNotAzure}
	}
	info := backend.Info{
		Size:       size,
		ModTime:    modified,
		Changed:    modified,
		Precision:  time.Second,
		ETag:       etagOf(header),
		OpaqueETag: true,
		Tagged:     cmp.Or(header.Get("X-Ms-Tag-Count"), "0") != "0",
		Token:      value(stored[tokenKey]),
	}
	delete(stored, tokenKey)
	m := &info.Metadata
	for name, field := range objstore.StandardHeaders(m) {
		*field = header.Get(name)
	}
	m.User = map[string]string{}
	for key, text := range stored {
		m.User[decodeKey(key)] = *text
	}
	m.ModTime = cmp.Or(objstore.NotedModTime(m.User), modified)
	delete(m.User, objstore.ModTimeKey) // each store has its own format
	if sum := storedMD5(header); sum != nil {
		info.Checksum = md5Checksum(sum)
	}
	return info, nil
}

// storedMD5 returns the MD5 of a whole block blob, or nil. It ignores other blob types, because their MD5 is not
// updated when they are modified.
func storedMD5(header http.Header) []byte {
	name := "Content-Md5"
	if header.Get("Content-Range") != "" {
		name = "X-Ms-Blob-Content-Md5"
	}
	sum, err := base64.StdEncoding.DecodeString(header.Get(name))
	if err != nil || len(sum) != md5.Size || header.Get("X-Ms-Blob-Type") != string(blob.BlobTypeBlockBlob) {
		return nil
	}
	return sum
}

func md5Checksum(sum []byte) content.Checksum {
	return content.Checksum{Algorithm: "md5", Digits: hex.EncodeToString(sum)}
}

// SetModTime implements [backend.TimeSetter].
func (b *Backend) SetModTime(ctx context.Context, at backend.Location, change backend.TimeChange) (etag string, err error) {
	defer backend.Convert(&err)
	ctx, o, err := b.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return "", err
	}
	header, err := o.head(ctx)
	if err != nil {
		return "", err
	}
	m, _ := objstore.ApplyHeader(content.Metadata{ModTime: change.ModTime}, change.Header)
	stored := storedMetadata(header)
	if !m.ModTime.IsZero() {
		stored[objstore.ModTimeKey] = new(m.ModTime.UTC().Format(timeLayout))
	}
	opts := &blob.SetMetadataOptions{AccessConditions: ifMatch(cmp.Or(change.ETag, etagOf(header)))}
	header, err = once(ctx, "set time", o.name, requestTimeout, func(ctx context.Context) error {
		return errorOf(o.api.SetMetadata(ctx, stored, opts))
	})
	if errors.Is(err, storage.ErrMismatch) {
		return "", errcode.Errorf(errcode.DestExists, "object was replaced by another writer")
	}
	return etagOf(header), err
}
